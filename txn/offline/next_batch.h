// Finds the batch at which a scan for display continues after invalid bytes.
#pragma once

#include <cstdint>

#include "oncelog/result.h"

#include "recovery/plan/tail_probe.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

/// The position of the first valid batch from `invalid` on whose base offset is at least
/// `offset_min`, or the segment's size. A record's value can contain a whole batch. Such a batch is
/// skipped unless corruption hides that it is part of a record. Errors: I/O errors.
Result<std::int64_t> find_next_batch(const OpenSegment& segment, const InvalidBatch& invalid,
                                     Offset offset_min);

}  // namespace oncelog
