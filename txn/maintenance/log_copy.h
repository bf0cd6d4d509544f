// Copies a partition's files while the log is being appended to.
//
// Files are reflinked where possible and copied otherwise. The destination keeps its clean-shutdown
// marker, so that a broker need not recover its other logs.
//
// INVARIANTS  A crash leaves no half copy under the partition's name: it is made in a directory
// that every loader removes, and gets its name when all of it is durable.
// THREADS  none kept; blocks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log_state.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/leader_epoch_cache.h"

namespace oncelog {

struct CopySource {
  struct Segment {
    Offset base_offset = 0;
    std::int64_t bytes = 0;
  };
  TopicPartition name;
  std::string directory;
  std::vector<Segment> segments;  ///< ascending; empty for an empty log
  bool last_is_active = false;    ///< it may grow: its first `bytes` are copied
  Offset log_start = 0;
  Offset log_end = 0;
  /// Derived files of segments below it are complete; others are left to the next opening.
  Offset recovery_point = 0;
  std::optional<Offset> high_watermark;  ///< where somebody else moves it
  LeaderEpochCache epochs;
  bool hard_links = false;      ///< share sealed segments with the source
  FileSystem* files = nullptr;  ///< for reading the source; null: that of the destination
};

/// What of a log of ours is below `end`, the base of its active segment. `is_moved`: somebody else
/// moves the high watermark.
CopySource copy_source_of(const TopicPartition& name, const std::string& directory,
                          const LogState& state, Offset end, bool is_moved);

/// Copies the first `bytes` of `from` to a new file with the same modification time, and syncs it.
/// kBusy if `from` is shorter.
Status copy_to_new_file(File& from, std::int64_t bytes, FileSystem& files, const std::string& path);

/// Copies to `data_dir`/<topic>-<partition>, making the data directory when it is missing.
/// `is_unchanged` is asked at the end: what was removed from the source meanwhile may be missing
/// from the copy, which is then given up with kBusy. kAlreadyExists when the partition is there;
/// kLocked when the data directory is in use.
Status copy_partition(Io& io, const CopySource& source, const std::string& data_dir,
                      const std::function<Result<bool>()>& is_unchanged);

}  // namespace oncelog
