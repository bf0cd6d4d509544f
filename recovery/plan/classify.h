// Classifies the files of a partition directory, and decides which are removed or renamed first.
//
// This is more cautious than Kafka: a replacement removes only the segments that it covers itself,
// and never a snapshot. A corrupt replacement is set aside if its original still exists.
// THREADS  any; there is no shared state, and no I/O except through the arguments.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/segment/file_names.h"

namespace oncelog {

/// The current file names of one segment; empty if the file is missing. After the planned renames
/// they are the names that `file_name` returns.
struct SegmentFiles {
  Offset base_offset = 0;
  std::string log;
  std::string offset_index;
  std::string time_index;
  std::string txn_index;

  /// Whether the file with the final .txnindex name may still belong to a replaced segment.
  bool is_mid_swap() const { return log.ends_with(".swap") || txn_index.ends_with(".swap"); }
};

struct FileRename {
  std::string from;
  std::string to;
};

struct DirectoryPlan {
  std::vector<SegmentFiles> segments;  ///< ascending by base offset
  std::vector<Offset> snapshots;       ///< ascending
  std::vector<std::string> removals;   ///< applied first, followed by a directory sync
  std::set<std::string> set_aside;     ///< removals that may hold the only copy of a batch
  std::vector<FileRename> renames;     ///< applied next, followed by a directory sync
  std::vector<std::string> foreign;    ///< unrecognized entries, which are not changed
  std::vector<std::string> notes;
  /// The sidecar has only its temporary name, as during a truncation. That file is not a leftover:
  /// saving the next sidecar renames it.
  bool awaits_sidecar = false;
};

/// Returns the offset after the last batch of a ".log.swap" file, or nothing if any part of the
/// file is invalid.
using SwapScan = std::function<Result<std::optional<Offset>>(const PartitionFileName& name)>;

/// Classifies a directory's entries. Errors: only those of `scan`.
Result<DirectoryPlan> classify(std::span<const DirEntry> entries, const SwapScan& scan);

/// Takes the segments below `base_offset` out of the log. REQUIRES: none of them is to be renamed.
void set_aside_segments_below(Offset base_offset, DirectoryPlan& plan);

}  // namespace oncelog
