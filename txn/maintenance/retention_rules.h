// Which sealed segments a retention pass may delete: the decision alone (RETENTION_COMPACTION.md
// 1).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

struct RetentionSegment {
  Offset next_base = 0;  ///< base offset of the segment behind it
  std::int64_t bytes = 0;
};

struct RetentionLimits {
  Offset log_start = 0;
  /// Nothing at or above it goes: the least of the high watermark and the recovery point (H-046).
  Offset safe_end = 0;
  std::int64_t bytes_max = -1;  ///< of the whole log; -1: any size
};

/// How many of the oldest segments go: each lies below the log start, or is more than `bytes_max`
/// without it still holds, or is expired; the first that stays ends the pass. `segments` are the
/// sealed ones in offset order; `active_bytes` counts, but the active segment never goes.
std::size_t count_deletable(const std::vector<RetentionSegment>& segments,
                            std::int64_t active_bytes, const RetentionLimits& limits,
                            const std::function<bool(std::size_t)>& is_expired);

}  // namespace oncelog
