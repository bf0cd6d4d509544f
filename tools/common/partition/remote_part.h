// The part of a tiered partition that is in the bucket, which the offline commands cannot read.
#pragma once

#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/inspect.h"
#include "oncelog/remote.h"
#include "oncelog/verify.h"

#include "tools/common/json.h"

namespace oncelog::tools {

struct RemotePart {
  /// `local_start` is the first offset in the partition's files.
  static RemotePart read(FileSystem& files, const std::string& directory, Offset local_start);
  static RemotePart read(FileSystem& files, const PartitionInspector& log);

  /// The start of the whole log.
  Offset log_start() const;
  /// Whether the files lack the start of the log, or may lack it.
  bool has_history() const { return !status.ok() || log_start() < local_start; }
  /// An error if the manifest ends below the local start.
  std::optional<VerifyFinding> gap() const;
  /// The uploaded segment that has the batches which a finding reports as corrupt or missing.
  const RemoteSegment* copy_for(const VerifyFinding& finding) const;
  /// Names the offsets that the files lack, or why they are unknown. REQUIRES: `has_history`.
  std::string note() const;
  /// Prints `note` to stderr if there is one.
  void warn() const;
  /// Null unless the partition is tiered.
  Json json() const;
  /// Sets the member "remote" if the partition is tiered.
  void add_to(Json& report) const;

  std::string directory;
  Offset local_start = 0;
  std::optional<RemoteManifest> manifest = {};  ///< the partition's copy
  Status status = {};                           ///< why a tiered partition has no `manifest`
};

}  // namespace oncelog::tools
