// Builds a page in the memory of a reader's FetchBuffer.
//
// Batches are read into `memory` and stay where they are: the page's views point at them. What a
// view cannot show, batches of older formats, is made anew beside it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/fetch.h"

#include "storage/segment/segment_scanner.h"

namespace oncelog {

class FetchPageBuilder {
 public:
  static constexpr std::size_t kMemoryAlignment = 64;
  /// Each file range holds a descriptor that the segment cache cannot reclaim.
  static constexpr std::size_t kFileRangesMax = 8;

  /// Ends the buffer's last page.
  FetchPageBuilder(FetchBuffer& buffer, const FetchRequest& request);

  std::size_t count() const { return count_; }
  std::int64_t stored_bytes() const { return stored_bytes_; }
  bool has_room_for_file() const { return ranges_.size() < kFileRangesMax; }
  /// Behind the last batch taken. REQUIRES: count() > 0.
  Offset next_offset() const { return next_offset_; }
  /// REQUIRES: i < count(), and the request asks for verdicts when it wants file ranges only.
  const BatchHeader& header(std::size_t i) const;

  /// The buffer's memory, `bytes` of it at least, from an address that is a multiple of
  /// kMemoryAlignment. When it has to grow it grows to `bytes_wanted` if that is not much; views of
  /// batches taken move with their bytes.
  std::span<std::byte> memory(std::size_t bytes, std::size_t bytes_wanted);
  /// Behind the last batch in `memory`.
  std::size_t memory_used() const { return memory_used_; }
  /// Takes a batch that lies in `memory` behind the ones before.
  void add(const RecordBatchView& batch);

  /// Takes a batch that a scanner shows, as a copy or, with `file_ranges_only`, as a range of
  /// `file`. A legacy one is rebuilt as v2: kInvalidRecord, kCorruptBatch when its records cannot
  /// be read.
  Status add(const ScannedBatch& batch, const std::shared_ptr<File>& file);

  std::vector<AbortedRange>& aborted() { return buffer_.aborted_; }
  std::vector<BatchVerdict>& verdicts() { return buffer_.verdicts_; }

  /// The position in a segment's file behind which `offset` is found, if the last page into this
  /// buffer ended there and nothing was removed since.
  using Place = FetchBuffer::Place;
  std::optional<std::int64_t> position_of(const Place& wanted) const;
  void set_end(const Place& end) { buffer_.end_ = end; }

  FetchPage finish();

 private:
  void count_in(const BatchHeader& header);

  FetchBuffer& buffer_;
  const FetchRequest& request_;
  std::size_t memory_used_ = 0;
  std::size_t count_ = 0;
  std::int64_t stored_bytes_ = 0;
  Offset next_offset_ = kNoOffset;
  std::vector<BatchHeader> headers_;  // with file ranges, for verdicts
  std::vector<FileRange> ranges_;
};

}  // namespace oncelog
