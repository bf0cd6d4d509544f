// Describes a log to be copied, whether it is open in this process or only a directory.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/leader_epoch_cache.h"
#include "index/producer_copy.h"
#include "recovery/plan/recover.h"
#include "storage/base/xxh3.h"
#include "txn/log/segment/log_segment.h"

namespace oncelog {

struct SourceSegment {
  Offset base_offset = 0;
  std::int64_t bytes = 0;  ///< the prefix to copy
  /// Segments with the same base offset, `bytes` and fingerprint have the same contents.
  Hash128 fingerprint;
  /// What the `bytes` must match, if that is known.
  std::optional<SidecarSegment> summary;
  /// Set for an open log. The written bytes of one object never change, and `fingerprint` is the
  /// hash of its batch headers.
  std::shared_ptr<const LogSegment> object;
  /// Fails with kNotFound if the segment was deleted or replaced. Not called if `bytes` is 0.
  std::function<Result<std::shared_ptr<File>>()> open;
  /// If set, called with the copy once its bytes were read. False discards the copy: a concurrent
  /// truncation may have left zeros in it, even if the same batches have been appended again.
  std::function<Result<bool>(File& copy)> accepts_copy;
  bool may_hard_link = false;
  /// Its last bytes may be only in the journal, so its modification time can precede their append.
  bool has_journaled_bytes = false;
  bool has_index_files = false;                   ///< it is sealed, and they are complete
  std::shared_ptr<const SegmentIndexes> indexes;  ///< of a sealed segment that has not saved them
};

/// The files of a log at one moment.
struct SourceFiles {
  FileSystem* file_system = nullptr;
  std::string directory;
  std::vector<SourceSegment> segments;  ///< ascending, at least one; the last is active
  /// Names of files to copy whole, such as snapshots. One that disappears is skipped.
  std::vector<std::string> other_files;
  /// Changes whenever one of those names may have different contents.
  std::uint64_t other_files_version = 0;
};

/// A log at one moment, with all that is needed to derive its other files from the segments.
struct SourceLog {
  SourceFiles files;
  Offset log_start = 0;
  std::optional<Offset> stored_log_start;  ///< see DataDir::stored_log_start
  Offset log_end = 0;
  /// The log is known to end at `log_end`, even if an offset gap precedes its empty last segment.
  /// Otherwise recovery drops such a segment.
  bool is_end_certain = false;
  Offset durable_end = 0;     ///< the source is corrupt if its batches end below this offset
  Offset recovery_point = 0;  ///< for a corrupt copy, whose derived files cannot be built
  std::optional<Offset> high_watermark;  ///< unless the log advances it itself
  LeaderEpochCache epochs;               ///< may be incomplete
  RecoverOptions options;
  /// Those that the source knew at `log_end` or later. Null for a directory without a sidecar.
  std::shared_ptr<const ProducerCopy> producers;
  Offset producers_end = 0;          ///< they cover the offsets below this one
  Status known_corruption;           ///< shown by files that are not copied, such as the sidecar
  bool has_corrupt_journal = false;  ///< so any number of its last records may be missing
  std::vector<DamageFinding> known_losses;  ///< the offsets that those files show to be missing
  /// Unless a sidecar accounts for the segments: offsets below it that the copy lacks are lost.
  std::optional<Offset> committed_end;
};

/// A log that may change while it is copied.
class CopySource {
 public:
  CopySource() = default;
  CopySource(const CopySource&) = delete;
  CopySource& operator=(const CopySource&) = delete;
  virtual ~CopySource() = default;

  /// Errors kBusy and kNotFound mean that another attempt may succeed.
  virtual Result<SourceLog> describe() = 0;
  /// Checks that the segments of the last description are unchanged, except that retention may
  /// have deleted the oldest. Returns the base offset of the source's first segment, or kBusy.
  virtual Result<Offset> confirm(const SourceFiles& described) = 0;
  /// An error ends the copy, without another attempt. Called often, so it must not block.
  virtual Status check_wanted() const { return {}; }
  /// Receives corruption that the copy has found in a confirmed segment.
  virtual void on_corruption(const SegmentFault& /*fault*/) {}
};

/// The kBusy error for a source that changed at `path`.
Error source_changed(const std::string& path);

/// The other files that a backup includes: the topic id, and the snapshots up to `log_end`.
Result<std::vector<std::string>> list_backup_files(FileSystem& files, const std::string& directory,
                                                   Offset log_end);

}  // namespace oncelog
