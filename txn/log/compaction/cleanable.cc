// Computes the cleanable range. Sizes are summed in 64 bits, because a log can exceed 2 GiB.
#include "txn/log/compaction/cleanable.h"

#include <algorithm>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

/// The base offset of the segment that holds `offset`, or of the first segment if it is below all.
Offset base_of(std::span<const CleanableSegment> segments, Offset offset) {
  const auto above = std::upper_bound(
      segments.begin(), segments.end(), offset,
      [](Offset value, const CleanableSegment& segment) { return value < segment.base_offset; });
  return above == segments.begin() ? segments.front().base_offset : std::prev(above)->base_offset;
}

}  // namespace

double Cleanable::dirty_ratio() const {
  const std::int64_t all = clean_bytes + dirty_bytes;
  return all == 0 ? 0 : static_cast<double>(dirty_bytes) / static_cast<double>(all);
}

Cleanable find_cleanable(std::span<const CleanableSegment> segments, const CleaningLimits& limits) {
  ONCELOG_ASSERT(!segments.empty());
  const std::span<const CleanableSegment> sealed = segments.first(segments.size() - 1);
  Cleanable out;
  // Ignore a cleaner checkpoint that is outside the log's offset range.
  const Offset checkpoint = limits.cleaned_to.value_or(limits.log_start);
  const bool possible = checkpoint >= limits.log_start && checkpoint <= limits.log_end;
  out.first_dirty = possible ? checkpoint : limits.log_start;
  out.end = std::min(limits.safe_end, segments.back().base_offset);
  const auto is_dirty = [&](std::size_t i) {
    return segments[i + 1].base_offset > out.first_dirty;
  };
  for (std::size_t i = 0; i < sealed.size() && limits.lag_min_ms > 0; ++i) {
    if (!is_dirty(i) || sealed[i].largest_timestamp <= limits.now_ms - limits.lag_min_ms) continue;
    out.end = std::min(out.end, sealed[i].base_offset);
    break;
  }
  out.end = base_of(segments, out.end);
  TimestampMs oldest = limits.now_ms;
  for (std::size_t i = 0; i < sealed.size(); ++i) {
    const CleanableSegment& segment = sealed[i];
    if (segment.base_offset < out.first_dirty) out.clean_bytes += segment.bytes;
    if (!is_dirty(i) || segment.base_offset >= out.end) continue;
    out.dirty_bytes += segment.bytes;
    if (segment.first_timestamp > 0) oldest = std::min(oldest, segment.first_timestamp);
  }
  out.overdue = out.dirty_bytes > 0 && limits.now_ms - oldest > limits.lag_max_ms;
  return out;
}

}  // namespace oncelog
