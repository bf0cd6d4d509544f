// Searches the segments of a log for a record by timestamp.
//
// THREADS  any thread; blocks.
#pragma once

#include "oncelog/log.h"
#include "oncelog/result.h"

#include "storage/format/legacy_batch.h"
#include "txn/log/segment/read_view.h"

namespace oncelog {

/// The first record from `log_start` on with at least this timestamp; kNoOffset if there is none.
Result<TimestampOffset> find_at_or_after(const SegmentList& list, TimestampMs timestamp,
                                         Offset log_start, const DecompressLimits& limits);
/// The first record from `log_start` on with the largest timestamp; kNoOffset if there is none.
Result<TimestampOffset> find_maximum(const SegmentList& list, Offset log_start,
                                     const DecompressLimits& limits);

}  // namespace oncelog
