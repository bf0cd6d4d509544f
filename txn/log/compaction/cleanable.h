// Computes the range that a compaction pass cleans, and its dirty ratio. Performs no I/O.
//
//   .. first_dirty      clean: rewritten again, but its keys are not read into the offset map
//   first_dirty .. end  dirty: its keys are mapped, and older records with those keys are removed
//   end ..              uncleanable: whole segments, which the pass does not change
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "oncelog/types.h"

namespace oncelog {

struct CleanableSegment {
  Offset base_offset = 0;
  std::int64_t bytes = 0;
  TimestampMs largest_timestamp = kNoTimestamp;
  TimestampMs first_timestamp = kNoTimestamp;  ///< of its first batch
};

struct CleaningLimits {
  Offset log_start = 0;
  Offset log_end = 0;
  std::optional<Offset> cleaned_to;  ///< the cleaner checkpoint; empty if never cleaned
  /// Nothing at or above it is cleaned: the minimum of the last stable offset, the high watermark
  /// and the recovery point.
  Offset safe_end = 0;
  TimestampMs now_ms = 0;
  std::int64_t lag_min_ms = 0;  ///< min.compaction.lag.ms
  std::int64_t lag_max_ms = 0;  ///< max.compaction.lag.ms
};

struct Cleanable {
  Offset first_dirty = 0;
  Offset end = 0;  ///< a segment's base offset; at or below `first_dirty` if nothing is dirty
  std::int64_t clean_bytes = 0;
  std::int64_t dirty_bytes = 0;
  bool overdue = false;  ///< a dirty segment is older than max.compaction.lag.ms

  /// Between 0 and 1; compared with min.cleanable.dirty.ratio.
  double dirty_ratio() const;
};

/// `segments` lists the whole log in ascending order. The last one is active and never cleaned.
Cleanable find_cleanable(std::span<const CleanableSegment> segments, const CleaningLimits& limits);

}  // namespace oncelog
