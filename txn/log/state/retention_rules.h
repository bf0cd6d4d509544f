// Decides which sealed segments a retention pass may delete. Performs no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/types.h"

namespace oncelog {

/// -1 is unlimited.
struct RetentionSettings {
  std::int64_t age_ms = -1;
  std::int64_t bytes = -1;
};

RetentionSettings total_retention_of(const LogOptions& options);
/// Differs only for a log that uploads its segments.
RetentionSettings local_retention_of(const LogOptions& options);

struct RetentionSegment {
  Offset next_base = 0;  ///< base offset of the next segment
  std::int64_t bytes = 0;
};

struct RetentionLimits {
  Offset log_start = 0;
  /// Nothing at or above it is deleted: the minimum of the high watermark and the recovery point.
  Offset safe_end = 0;
  std::int64_t bytes_max = -1;  ///< of the whole log; -1: unlimited
};

/// Returns how many of the oldest segments to delete. A segment is deleted if it is below the log
/// start, if the log holds at least `bytes_max` without it, or if it has expired. The first
/// retained segment ends the search. `segments` lists the sealed segments in offset order.
/// `active_bytes` counts towards the size, but the active segment is never deleted.
std::size_t count_deletable(const std::vector<RetentionSegment>& segments,
                            std::int64_t active_bytes, const RetentionLimits& limits,
                            const std::function<bool(std::size_t)>& is_expired);

}  // namespace oncelog
