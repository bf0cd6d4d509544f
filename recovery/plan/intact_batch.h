// Decides whether the bytes of a torn tail must be preserved before they are truncated.
#pragma once

#include <cstdint>
#include <span>

#include "oncelog/result.h"

#include "recovery/plan/tail_probe.h"

namespace oncelog {

/// Whether a batch of any magic with a valid CRC starts at or after `position` in the first
/// segment, or anywhere in a later one. Offsets and leader epochs are ignored, because the CRC does
/// not cover them. True also if the search exceeds its limits.
Result<bool> may_hold_intact_batch(std::span<const OpenSegment> segments, std::int64_t position);

}  // namespace oncelog
