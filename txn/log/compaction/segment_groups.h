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
  /// It begins at or below the log start offset, and above the end of the previous segment.
  bool follows_deleted_gap = false;
};

struct GroupLimits {
  std::int64_t segment_bytes = 0;  ///< segment.bytes
  std::int64_t index_bytes = 0;    ///< segment.index.bytes, for each index
};

/// Returns how many leading segments to merge: as many as fit the size limits and the offset range
/// of one segment, and at least one. The offset range of an empty segment is ignored, so that empty
/// segments are eventually removed. REQUIRES: segments is not empty.
///
/// A crash during a deletion can bring a segment back without the next one, which had the markers
/// of its transactions. Recovery recognises that by the gap between two segments, and ignores those
/// transactions. Inside one segment they would look open for good, so no group spans such a gap.
std::size_t group_size(std::span<const SegmentExtent> segments, const GroupLimits& limits);

}  // namespace oncelog
