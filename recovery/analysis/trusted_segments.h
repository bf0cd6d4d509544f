// Lets a reader skip the segments that Kafka does not scan at its own start.
//
// Kafka syncs a segment and its indexes before it moves the recovery point past it, and writes a
// producer snapshot at each roll. A run of such segments is skipped if a valid snapshot follows it.
// A segment with aborted transactions is still scanned, because its transaction index has no
// checksum and decides which records are visible. So is one whose last batches contradict its
// indexes, the leader epoch file or the next segment's base offset. A reader that finds a fault
// repeats the load as a full scan.
// THREADS  any; calls block.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "recovery/plan/plan.h"

namespace oncelog {

/// Whether the options allow it, and no sidecar describes the log's segments.
bool may_trust_segments(const RecoveryPlan& plan);

/// The summaries of the consecutive segments from `first` on that need no scan. They lack the
/// fields that only a writer uses. Errors: I/O errors.
Result<std::vector<SidecarSegment>> summarize_trusted_segments(FileSystem& files,
                                                               const RecoveryPlan& plan,
                                                               std::size_t first);

/// See RebuiltLog::find_first_batches.
Status find_first_batches(FileSystem& files, const RecoveryPlan& plan, std::span<OngoingTxn> txns);

/// Whether segments were skipped, and the load found a fault that only a full scan can judge.
bool needs_full_scan(const LoadedLog& log);

}  // namespace oncelog
