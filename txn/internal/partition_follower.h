// Inspects a partition repeatedly, and reads only the batches that were appended in between.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "oncelog/file_system.h"
#include "oncelog/inspect.h"
#include "oncelog/result.h"

namespace oncelog {

struct KnownEntries;
class SidecarWatch;

/// LIFETIME  the file system must outlive it. THREADS  one at a time. Calls block.
class PartitionFollower {
 public:
  PartitionFollower(FileSystem& files, std::string path, const InspectOptions& options)
      : files_(files), path_(std::move(path)), options_(options) {}

  /// As `PartitionInspector::open`. It loads the partition again after any change of the log other
  /// than an append or a roll, and also if the previous inspector still exists.
  Result<PartitionInspector> poll();
  /// Makes the next `poll` load the partition again.
  void reset() { loaded_.reset(); }
  /// Whether the last `poll` loaded the partition, so that earlier batches may have changed.
  bool has_reloaded() const { return has_reloaded_; }
  /// Whether a control batch has this offset. Errors: those of `PartitionInspector::read`.
  /// REQUIRES: the last `poll` succeeded.
  Result<bool> has_marker_at(Offset offset) const;
  /// The log of the last `poll`. Null if that failed.
  const OfflineLog* loaded() const { return loaded_.get(); }

 private:
  Result<bool> update_directory(PartitionDirectory& directory);
  Result<bool> load_appends(OfflineLog& loaded);

  FileSystem& files_;
  const std::string path_;
  const InspectOptions options_;
  std::shared_ptr<OfflineLog> loaded_;
  std::shared_ptr<KnownEntries> known_;    // set while `loaded_` is
  std::shared_ptr<SidecarWatch> sidecar_;  // likewise
  bool has_reloaded_ = false;
};

}  // namespace oncelog
