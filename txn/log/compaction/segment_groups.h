// Decides which consecutive segments a compaction pass merges into one. Performs no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/types.h"

namespace oncelog {

struct SegmentExtent {
  Offset base_offset = 0;
  Offset next_base = 0;  ///< base offset of the next segment
  std::int64_t bytes = 0;
  std::int64_t offset_index_bytes = 0;
  std::int64_t time_index_bytes = 0;
};

struct GroupLimits {
  std::int64_t segment_bytes = 0;  ///< segment.bytes
  std::int64_t index_bytes = 0;    ///< segment.index.bytes, for each index
  Offset boundary = kNoOffset;     ///< a segment with this base offset begins a group
};

/// Returns how many leading segments to merge: as many as fit the size limits and the offset range
/// of one segment, and at least one. The offset range of an empty segment is ignored, so that empty
/// segments are eventually removed. REQUIRES: segments is not empty.
std::size_t group_size(std::span<const SegmentExtent> segments, const GroupLimits& limits);

}  // namespace oncelog
