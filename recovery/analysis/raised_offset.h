// Tells a corrupt base offset from a legal offset gap, by the batch that follows.
//
// No CRC covers a base offset. If one is too high, its batch is still valid, and the intact batches
// after it appear to be out of order. Recovery would take those for a torn write.
#pragma once

#include <cstdint>
#include <optional>

#include "oncelog/result.h"

#include "recovery/plan/tail_probe.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

struct RaisedOffset {
  InvalidBatch invalid;            ///< the batch after the gap
  std::int64_t next_position = 0;  ///< of the intact batch that contradicts it
};

/// `scanner` has just returned `batch`, whose base offset is above `expected`. Nothing if the next
/// batch agrees with that gap, or if a crash can explain it. Errors: I/O errors.
Result<std::optional<RaisedOffset>> find_raised_offset(const OpenSegment& segment,
                                                       const SegmentScanner& scanner,
                                                       const ScannedBatch& batch, Offset expected);

}  // namespace oncelog
