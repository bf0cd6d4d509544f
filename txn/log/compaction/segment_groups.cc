// Grouping segments.
#include "txn/log/compaction/segment_groups.h"

#include "storage/base/assert.h"

namespace oncelog {

std::size_t group_size(std::span<const SegmentExtent> segments, const GroupLimits& limits) {
  ONCELOG_ASSERT(!segments.empty());
  const Offset base = segments.front().base_offset;
  SegmentExtent sum;
  std::size_t count = 0;
  for (const SegmentExtent& segment : segments) {
    sum.bytes += segment.bytes;
    sum.offset_index_bytes += segment.offset_index_bytes;
    sum.time_index_bytes += segment.time_index_bytes;
    const bool fits = sum.bytes <= limits.segment_bytes &&
                      sum.offset_index_bytes <= limits.index_bytes &&
                      sum.time_index_bytes <= limits.index_bytes;
    const bool in_range = segment.bytes == 0 || segment.next_base - 1 - base <= kRelativeOffsetMax;
    if (count > 0 && (!fits || !in_range || segment.base_offset == limits.boundary)) break;
    ++count;
  }
  return count;
}

}  // namespace oncelog
