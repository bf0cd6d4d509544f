// Putting a cleaned segment in the place of others, so that a crash at any step leaves the old or
// the new ones, for a broker too.
//
//   1  commit_swap   .cleaned becomes .swap, durably: from here on recovery finishes what is left
//   2  finish_swap   the old files become .deleted, durably; then .swap goes
//
// Both loaders drop every .swap file at or above a .cleaned one, and otherwise finish the swap:
// they remove the old segments up to the last batch of the new one. Of those behind it nothing
// stayed. They go one by one, the oldest first and each durably, so that a record never comes back
// without the later one that deleted it. THREADS  any; one call per directory at a time; blocks.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/segment/log_segment.h"

namespace oncelog {

/// The steps that are complete. After an error, a call with the same value continues from there.
/// Starting over would take the new segment for an old one and delete it.
struct SwapProgress {
  std::size_t committed =
      0;  ///< files renamed to .swap; if any, only recovery can end a failed swap
  bool old_deleted = false;
  std::size_t live = 0;              ///< files that have their final name
  std::vector<std::string> deleted;  ///< the new paths of the old files
};

Status commit_swap(FileSystem& files, const std::string& directory, Offset base_offset,
                   SwapProgress& progress);

/// `old_segments` ascending, the first with the new one's base; `next_offset`: behind the last
/// batch of the new one.
Status finish_swap(FileSystem& files, const std::string& directory,
                   const std::vector<std::shared_ptr<LogSegment>>& old_segments, Offset next_offset,
                   SwapProgress& progress);

}  // namespace oncelog
