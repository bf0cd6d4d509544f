// Reads the batches of one segment into a page.
//
// On the fast path, the offset index gives a start position, one read fills the reader's buffer
// with as much as the page can hold, and the batches are parsed in place, each header once. Legacy
// batches, wrong index entries and corruption are handled by BatchLocator and SegmentScanner.
//
// File ranges always take that second path. It reads their headers in pieces of up to 64 KiB, and
// `extend_range` passes over the ordinary ones in each piece.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>

#include "oncelog/fetch.h"

#include "txn/log/read/batch_locator.h"
#include "txn/log/read/fetch_page_builder.h"
#include "txn/log/segment/log_segment.h"

namespace oncelog {

/// The outcome of reading a segment. If neither flag is set, the read reached the segment's end.
struct SegmentRead {
  bool full = false;                  ///< the page has no room for the next batch
  bool stopped = false;               ///< at the stop offset, or at corruption after a batch
  std::int64_t bytes_needed = 0;      ///< size of a first batch that does not fit
  std::int64_t position = -1;         ///< file position after the last added batch, or -1
  Offset withheld_from = kNoOffset;   ///< base offset of the batch at the stop or end offset
  std::optional<SegmentFault> fault;  ///< corruption that did not make the read fail
};

/// Performs a single `read`. LIFETIME  borrows its arguments.
class SegmentReader {
 public:
  /// Batches that end at or after `stop` are not added, nor those past the request's end offset.
  SegmentReader(const LogSegment& segment, const FetchRequest& request, Offset stop,
                FetchPageBuilder& page);

  /// Adds batches, starting with the first that ends at or after the requested offset. `begin` is
  /// the position of that batch, if it starts at or after the offset; without it the index is
  /// searched. Errors: I/O errors; kDamaged for corruption while the page is still empty.
  Result<SegmentRead> read(std::optional<std::int64_t> begin);

 private:
  enum class Action : std::uint8_t { kAdd, kSkip, kStop, kFull, kFallBack };
  struct ByteSpan {
    std::int64_t position = 0;
    std::int64_t bytes = 0;
  };

  Result<bool> walk(std::int64_t begin, std::int64_t near, bool is_hint);
  Result<std::span<const std::byte>> next_bytes();
  Result<bool> fill(std::int64_t bytes);
  Action classify(const BatchHeader& header) const;
  bool verifies() const { return verifies_; }
  std::int64_t first_position(std::optional<std::int64_t> begin) const;
  ByteSpan expected_reads(std::optional<std::int64_t> begin) const;
  bool checks_residency(std::optional<std::int64_t> begin) const;
  Status decide_range_check(std::int64_t first, std::int64_t bytes);
  Result<SegmentRead> read_batches(std::optional<std::int64_t> begin);
  bool needs_previous_batch(const BatchHeader& header) const;
  bool has_gap_from(std::size_t first) const;
  Status confirm_offsets();
  bool is_intact(const RecordBatchView& batch) const;
  bool checks_offsets() const {
    return request_.verify_epochs || request_.range_check != RangeCheck::kNever;
  }
  BatchLocator locator() const { return {segment_, *file_, size_, verifies(), checks_offsets()}; }
  void advance_past(const BatchHeader& header);
  void restart_buffer();
  std::int64_t room() const { return request_.bytes_max - page_.stored_bytes(); }
  bool is_withheld(const BatchHeader& header) const {
    return header.last_offset() >= stop_ || header.base_offset >= end_offset_;
  }
  void limit_read_ahead();
  /// How many bytes from `position` on the page will probably need.
  std::int64_t wanted_from(std::int64_t position) const {
    return std::min(room(), std::max<std::int64_t>(read_ahead_end_ - position, 0));
  }
  std::int64_t skip_to_tail(std::int64_t position) const;
  Status choose_range_file(const ScannedBatch& batch);
  SegmentScanner scanner_at(std::int64_t begin) const;
  Status extend_range(SegmentScanner& scanner);
  Result<SegmentRead> scan(std::int64_t begin);

  const LogSegment& segment_;
  const FetchRequest& request_;
  const Offset stop_;
  const Offset end_offset_;
  FetchPageBuilder& page_;
  const std::int64_t size_;
  std::int64_t read_ahead_end_ = std::numeric_limits<std::int64_t>::max();  // only a hint
  ReadableSegmentPtr open_;
  std::optional<ResidentFile> resident_;
  File* file_ = nullptr;  // `resident_`, or else that of `open_`
  bool verifies_ = false;
  std::int64_t decided_end_ = 0;      // of the file ranges that `verifies_` was decided for
  std::int64_t first_position_ = -1;  // of the first batch that `scan` added
  std::shared_ptr<File> range_file_;  // has the batches that end at or before the next field
  std::int64_t range_file_end_ = 0;
  Offset unfitting_offset_ = kNoOffset;  // base offset of the batch for which the page had no room
  // The end of the batch before the first one, if the search passed it.
  Offset previous_end_ = std::numeric_limits<Offset>::max();
  SegmentRead result_;
  // The state of `walk`: the current batch, and the bytes buffered from there on.
  std::int64_t position_ = 0;  // in the file
  std::int64_t near_ = 0;      // the wanted batch starts at or before this position
  Offset expected_;            // the lowest valid base offset of the next batch
  std::span<std::byte> memory_;
  std::size_t memory_at_ = 0;
  std::size_t memory_end_ = 0;
};

}  // namespace oncelog
