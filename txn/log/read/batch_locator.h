// Finds the batch that holds an offset, even if the index is wrong or nearby batches are corrupt.
//
// This is the slow path of a fetch. An index entry is only a hint: one that does not lead to a
// batch costs a longer scan and never changes the result.
#pragma once

#include <cstdint>
#include <optional>

#include "oncelog/result.h"

#include "index/offset_index.h"
#include "storage/segment/segment_scanner.h"
#include "txn/log/segment/log_segment.h"

namespace oncelog {

/// Detects a corrupt base offset, which the CRC does not cover: the batch leaves a gap after
/// `expected` and overlaps the batch that starts at offset `successor`, yet would fit between them.
inline bool is_displaced(const BatchHeader& header, Offset expected, Offset successor) {
  return successor < header.next_offset() && successor > expected + header.last_offset_delta;
}

/// LIFETIME  borrows its arguments. THREADS  one at a time.
class BatchLocator {
 public:
  struct Location {
    std::int64_t position = -1;  ///< -1: no batch of this segment reaches the offset
    Offset base_offset = 0;
    Offset previous_end = 0;  ///< of the batch before it; `base_offset` if that was not read
  };

  /// Considers the first `size` bytes. Without `verify`, reads only the headers.
  BatchLocator(const LogSegment& segment, File& file, std::int64_t size, bool verify,
               bool checks_offsets = false)
      : segment_(segment),
        file_(file),
        size_(size),
        verify_(verify),
        checks_offsets_(verify || checks_offsets) {}

  /// The entry at which `find` begins to read.
  static OffsetIndexEntry first_hint(const OffsetIndex& index, Offset offset, bool checks_offsets);
  /// The first batch that reaches `offset`. kDamaged if the offset may be in a corrupt batch.
  Result<Location> find(const OffsetIndex& index, Offset offset) const;
  /// The base offset stored at a batch boundary, or the segment's next offset at its end.
  Result<Offset> offset_at(std::int64_t position) const;

  /// A batch, the corruption found in its place, or neither at the end of the segment.
  struct Step {
    std::optional<ScannedBatch> batch;
    std::optional<InvalidBatch> corruption;
  };
  /// Advances a scanner of this segment. With either check, a displaced batch counts as corruption.
  Result<Step> next(SegmentScanner& scanner) const;
  Error error_of(const InvalidBatch& corruption) const;

 private:
  struct Found {
    Location location;
    std::optional<InvalidBatch> corruption;
  };

  Result<Found> scan(std::int64_t begin, Offset offset) const;
  Result<Location> skip_corruption(const OffsetIndex& index, Found found, Offset offset) const;
  Result<std::int64_t> end_of_corrupt_batch(std::int64_t position, std::int64_t limit) const;

  const LogSegment& segment_;
  File& file_;
  const std::int64_t size_;
  const bool verify_;
  const bool checks_offsets_;
};

}  // namespace oncelog
