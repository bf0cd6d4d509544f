// Replaces segments with a cleaned one. After a crash at any step, both oncelog and Kafka recover
// either the old segments or the new one.
//
//   1  commit_swap   rename .cleaned to .swap, durably; from here on recovery completes the swap
//   2  finish_swap   rename the old files to .deleted, durably; then remove the .swap suffix
//
// Both loaders drop every .swap file at or above a .cleaned one. Otherwise they complete the swap
// by removing the old segments up to the last batch of the new one. Later old segments have no
// retained records. They are removed oldest first, each durably, so that a record never reappears
// without the later record that superseded it.
//
// THREADS  any; one call per directory at a time; blocks.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/log/segment/log_segment.h"

namespace oncelog {

/// The steps that are complete. After an error, a call with the same value continues from there.
/// Starting over would take the new segment for an old one and delete it.
struct SwapProgress {
  /// Files renamed to .swap. If there are any, only recovery can complete or undo a failed swap.
  std::size_t committed = 0;
  bool old_deleted = false;
  std::size_t live = 0;              ///< files that have their final name
  std::vector<std::string> deleted;  ///< the new paths of the old files
};

Status commit_swap(FileSystem& files, const std::string& directory, Offset base_offset,
                   SwapProgress& progress);

/// `old_segments` is ascending, and the first has the new segment's base offset. `next_offset` is
/// the offset after the new segment's last batch.
Status finish_swap(FileSystem& files, const std::string& directory,
                   const std::vector<std::shared_ptr<LogSegment>>& old_segments, Offset next_offset,
                   SwapProgress& progress);

}  // namespace oncelog
