// Finds segments that span more than 2^31-1 offsets, as older Kafka cleaners wrote them, and plans
// to split them.
#pragma once

#include <cstddef>
#include <optional>

#include "recovery/plan/plan.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

/// The start of a new segment, if the scan of segment `i` stopped at an offset overflow. Nothing if
/// the batch is invalid or its base offset, which the CRC does not cover, looks corrupt.
Result<std::optional<SplitPiece>> find_offset_overflow(const RecoveryPlan& plan, std::size_t i,
                                                       const std::optional<InvalidBatch>& invalid);

/// Ends segment `i` at `piece` and inserts the rest as segment `i + 1`. Changes no file.
void plan_split(FileSystem& files, RecoveryPlan& plan, std::size_t i, const SplitPiece& piece);

}  // namespace oncelog
