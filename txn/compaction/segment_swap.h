// Putting a cleaned segment in the place of others, so that a crash at any step leaves the old or
// the new ones, for a broker too (RETENTION_COMPACTION.md 6).
//
//   1  commit_swap   .cleaned becomes .swap, durably: from here on recovery finishes what is left
//   2  finish_swap   the old files become .deleted, durably; then .swap goes
//
// Both loaders drop every .swap file at or above a .cleaned one, and otherwise finish the swap:
// they remove the old segments up to the last batch of the new one. Of those behind it nothing
// stayed. They go one by one, the oldest first and each durably, so that a record never comes back
// without the later one that deleted it. THREADS  any; one call per directory at a time; blocks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/segment/log_segment.h"

namespace oncelog {

struct SwapOutcome {
  Status status;
  /// It failed, and the files are neither here nor there: only a recovery tells what holds.
  bool half_done = false;
};

SwapOutcome commit_swap(FileSystem& files, const std::string& directory, Offset base_offset);

/// `old_segments` ascending, the first with the new one's base; `next_offset`: behind the last
/// batch of the new one. Adds the names of the old files to `deleted`.
Status finish_swap(FileSystem& files, const std::string& directory,
                   const std::vector<std::shared_ptr<LogSegment>>& old_segments, Offset next_offset,
                   std::vector<std::string>& deleted);

}  // namespace oncelog
