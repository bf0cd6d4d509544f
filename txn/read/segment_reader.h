// Reads the batches of one segment into a page.
//
// What is normal goes the short way: the offset index says near which byte to begin, one read
// brings what the page has room for into the reader's memory, and the batches are told apart there,
// each header looked at once. Whatever else is met (a batch of an older format, an index that leads
// astray, damage) is left to the scanner that every reader of log files uses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "oncelog/fetch.h"

#include "txn/read/batch_locator.h"
#include "txn/read/fetch_page_builder.h"
#include "txn/segment/log_segment.h"

namespace oncelog {

/// How the reading of a segment ended: at its end, unless one of the flags is set.
struct SegmentRead {
  bool full = false;                 ///< the page has no room for the next batch
  bool stopped = false;              ///< at the stop offset, or at damage behind what was taken
  std::int64_t bytes_needed = 0;     ///< size of a first batch that does not fit
  std::int64_t position = -1;        ///< in the file, behind the last batch taken; -1: none was
  Offset withheld_from = kNoOffset;  ///< base offset of the batch that reached the stop offset
};

/// For one `read`. LIFETIME  borrows what it is given.
class SegmentReader {
 public:
  /// Batches that reach `stop` are not taken.
  SegmentReader(const LogSegment& segment, const FetchRequest& request, Offset stop,
                FetchPageBuilder& page);

  /// Takes batches from the first on that reaches the request's offset. `begin` is the position
  /// of that batch, if it starts at or after the offset; without one the index is asked. kDamaged
  /// when bytes are bad and the page holds nothing from before them; I/O errors.
  Result<SegmentRead> read(std::optional<std::int64_t> begin);

 private:
  enum class Judgement : std::uint8_t { kTake, kSkip, kStop, kFull, kUnusual };

  Result<bool> walk(std::int64_t begin, std::int64_t near, bool is_hint);
  Result<std::span<const std::byte>> next_bytes();
  Result<bool> fill(std::int64_t bytes);
  Judgement judge(const BatchHeader& header) const;
  bool verifies() const { return request_.verify_crc && !request_.file_ranges_only; }
  bool is_intact(const RecordBatchView& batch) const;
  BatchLocator locator() const { return {segment_, *open_->file, size_, verifies()}; }
  void pass(const BatchHeader& header);
  void take_memory();
  std::int64_t room() const { return request_.bytes_max - page_.stored_bytes(); }
  Result<SegmentRead> scan(std::int64_t begin);

  const LogSegment& segment_;
  const FetchRequest& request_;
  const Offset stop_;
  FetchPageBuilder& page_;
  const std::int64_t size_;
  ReadableSegmentPtr open_;
  SegmentRead result_;
  // Of the walk: the batch that is looked at, and what was read from there on.
  std::int64_t position_ = 0;  // in the file
  std::int64_t near_ = 0;      // the wanted batch begins there at the latest
  Offset expected_;            // the smallest that may come next
  std::span<std::byte> memory_;
  std::size_t memory_at_ = 0;
  std::size_t memory_end_ = 0;
};

}  // namespace oncelog
