// Distinguishes a corrupt base offset from a legal offset gap, by the batch that follows.
//
// No CRC covers a base offset. If one is too high, its batch is still valid, and the intact batches
// after it appear to be out of order. Recovery would take those for a torn write.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "oncelog/result.h"

#include "recovery/plan/plan.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

struct RaisedOffset {
  InvalidBatch invalid;              ///< the batch after the gap
  std::int64_t resume_position = 0;  ///< after the next batch, which may be the corrupt one
};

/// `scanner` has just returned `batch` of segment `i`, with a base offset above `expected`. Nothing
/// if the next batch agrees with that gap, or if a crash can explain it. Errors: I/O errors.
Result<std::optional<RaisedOffset>> find_raised_offset(const RecoveryPlan& plan, std::size_t i,
                                                       const SegmentScanner& scanner,
                                                       const ScannedBatch& batch, Offset expected);

}  // namespace oncelog
