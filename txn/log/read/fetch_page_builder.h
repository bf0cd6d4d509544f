// Builds a page in the memory of a reader's FetchBuffer.
//
// Batches are read directly into `memory`, and the page's views point there. Batches from the
// scanner are copied into separate buffers, and legacy ones are converted to v2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/fetch.h"

#include "index/ongoing_txns.h"
#include "storage/base/assert.h"
#include "storage/segment/segment_scanner.h"
#include "txn/log/read/resident_file.h"

namespace oncelog {

/// No batch of the page starts at or after this offset.
inline Offset end_offset_of(const FetchRequest& request) {
  return request.end_offset.value_or(std::numeric_limits<Offset>::max());
}

class FetchPageBuilder {
 public:
  static constexpr std::size_t kMemoryAlignment = 64;
  /// Each file range holds a descriptor that the segment cache cannot reclaim.
  static constexpr std::size_t kFileRangesMax = 8;

  /// Invalidates the buffer's previous page.
  FetchPageBuilder(FetchBuffer& buffer, const FetchRequest& request, DiskAccess& access);

  DiskAccess& access() const { return access_; }
  /// `LogSegment::open`, unless that would wait and must not.
  Result<ReadableSegmentPtr> open(const LogSegment& segment, bool with_indexes) const;

  std::size_t count() const { return count_; }
  std::int64_t stored_bytes() const { return stored_bytes_; }
  bool has_room_for_file() const { return ranges_.size() < kFileRangesMax; }
  /// The offset after the last added batch. REQUIRES: count() > 0.
  Offset next_offset() const {
    ONCELOG_ASSERT(count_ > 0);
    return next_offset_;
  }
  /// REQUIRES: i < count(), and a request for file ranges has `verdicts` or `verify_epochs`.
  const BatchHeader& header(std::size_t i) const;

  /// Returns at least `bytes` of the buffer's memory, aligned to kMemoryAlignment. If the buffer
  /// must grow, it grows towards `bytes_wanted` by a bounded step, and the views of added batches
  /// are updated.
  std::span<std::byte> memory(std::size_t bytes, std::size_t bytes_wanted);
  /// The position after the last added batch in `memory`.
  std::size_t memory_used() const { return memory_used_; }
  /// Adds a batch that is stored in `memory` after the previous ones.
  void add(const RecordBatchView& batch);

  /// Adds a scanned batch, as a copy or, with `file_ranges_only`, as a range of `file`. A copied
  /// legacy batch is converted to v2: kInvalidRecord or kCorruptBatch if its records cannot be
  /// read, and kUnsupportedFormat if the request forbids that.
  Status add(const ScannedBatch& batch, const std::shared_ptr<File>& file);
  /// Adds consecutive batches of `file` as a range: first each header, and then all their bytes.
  void add_to_range(const BatchHeader& header) {
    count_batch(header);
    if (request_.verdicts || request_.verify_epochs) headers_.push_back(header);
  }
  void add_range(const std::shared_ptr<File>& file, std::int64_t position, std::int64_t bytes);

  std::vector<AbortedRange>& aborted() { return buffer_.aborted_; }
  std::vector<BatchVerdict>& verdicts() { return buffer_.verdicts_; }
  /// Gives each batch its verdict in one pass. REQUIRES: `aborted` is complete and sorted.
  void assign_verdicts(const std::vector<OngoingTxn>& undecided);

  using Place = FetchBuffer::Place;
  /// Returns the file position at which to read `wanted.offset`, if the buffer's previous page
  /// ended there and the generation is unchanged.
  std::optional<std::int64_t> position_of(const Place& wanted) const;
  void set_end(const Place& end) { buffer_.end_ = end; }

  FetchPage finish();

 private:
  void count_batch(const BatchHeader& header) {
    ++count_;
    stored_bytes_ += header.size_bytes();
    next_offset_ = header.next_offset();
  }

  FetchBuffer& buffer_;
  const FetchRequest& request_;
  DiskAccess& access_;
  std::size_t memory_used_ = 0;
  std::size_t count_ = 0;
  std::int64_t stored_bytes_ = 0;
  Offset next_offset_ = kNoOffset;
  std::vector<BatchHeader> headers_;  // with file ranges, for `header`
  std::vector<FileRange> ranges_;
};

}  // namespace oncelog
