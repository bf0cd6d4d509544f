// Skips an invalid batch by its records or its length, and otherwise searches for a valid CRC.
#include "txn/offline/next_batch.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "storage/base/endian.h"
#include "storage/base/varint.h"
#include "storage/format/batch_header.h"
#include "storage/segment/batch_probe.h"

namespace oncelog {
namespace {

/// Reads the numbers of a record from a file, and skips its keys and values. Unlike `parse_record`,
/// it needs no memory for a length that may be corrupt. Zeros follow the end of the file.
class RecordWalk {
 public:
  RecordWalk(File& file, std::int64_t position) : file_(file), position_(position) {}

  std::int64_t position() const { return position_; }
  bool is_valid() const { return is_valid_; }
  const Status& status() const { return status_; }

  std::int64_t number() {
    constexpr std::int64_t kNumberBytesMax = 10;
    if (!is_valid_) return 0;
    if (position_ + kNumberBytesMax > buffer_end_) {
      buffer_.fill(std::byte{0});
      status_ = file_.read_at(position_, buffer_).status();
      buffer_end_ = position_ + std::ssize(buffer_);
    }
    const auto unread = static_cast<std::size_t>(buffer_end_ - position_);
    ByteCursor cursor{std::span(buffer_).last(unread)};
    const std::optional<std::int64_t> value = cursor.varlong();
    is_valid_ = status_.ok() && value.has_value();
    position_ = buffer_end_ - std::ssize(cursor.rest());
    return value.value_or(0);
  }

  /// Skips a length and that many bytes, which must end by `end`. Returns the length, or -1 for
  /// null.
  std::int64_t skip_bytes(std::int64_t end) {
    const std::int64_t length = number();
    is_valid_ = is_valid_ && length >= -1 && position_ <= end && length <= end - position_;
    if (is_valid_) position_ += std::max<std::int64_t>(length, 0);
    return length;
  }

 private:
  File& file_;
  std::int64_t position_;
  bool is_valid_ = true;
  Status status_;
  std::array<std::byte, 4096> buffer_{};
  std::int64_t buffer_end_ = 0;  // in the file
};

struct RecordEnds {
  std::int64_t value = 0;
  std::int64_t record = 0;
  bool is_filled = false;  ///< its fields add up to its length
};

/// Nothing unless a record follows whose key and value fit into its length.
Result<std::optional<RecordEnds>> measure_record(RecordWalk& walk) {
  const std::int64_t length = std::clamp<std::int64_t>(walk.number(), 0, INT32_MAX);
  const std::int64_t end = walk.position() + length;
  const bool has_attributes = walk.number() != 0;  // no version of Kafka sets any
  walk.number();                                   // timestamp delta
  walk.number();                                   // offset delta
  walk.skip_bytes(end);
  walk.skip_bytes(end);
  ONCELOG_TRY(walk.status());
  if (has_attributes || !walk.is_valid()) return std::optional<RecordEnds>();
  const std::int64_t value_end = walk.position();
  // An empty header key ends the walk, because zero-fill would pass for millions of such headers.
  std::int64_t headers = walk.number();
  for (; headers > 0 && walk.skip_bytes(end) > 0; --headers)
    walk.skip_bytes(end);
  ONCELOG_TRY(walk.status());
  const bool is_filled = walk.is_valid() && headers == 0 && walk.position() == end;
  return std::optional(RecordEnds{value_end, end, is_filled});
}

class NextBatchSearch {
 public:
  NextBatchSearch(const OpenSegment& segment, Offset offset_min)
      : file_(*segment.log),
        size_(segment.size),
        segment_base_(segment.base_offset),
        offset_min_(offset_min) {}

  Result<std::int64_t> from(const InvalidBatch& invalid) const {
    if (invalid.kind == InvalidReason::kZeros) return size_;
    std::int64_t position = invalid.position;
    // A batch that is out of order may be intact, because earlier base offsets were raised.
    ONCELOG_TRY_ASSIGN(const Claim claim, read_claim(position));
    const bool fits_in =
        claim.base_offset >= invalid.expected_offset || claim.base_offset == offset_min_;
    if (invalid.kind != InvalidReason::kOffsetOrder || !fits_in) {
      ONCELOG_TRY_ASSIGN(position, skip_invalid_batch(position));
    }
    while (position < size_) {
      ONCELOG_TRY_ASSIGN(const std::optional<InvalidReason> fault, fault_at(position));
      if (!fault) return position;
      if (fault == InvalidReason::kZeros) break;
      ONCELOG_TRY_ASSIGN(position, skip_invalid_batch(position));
    }
    return size_;
  }

 private:
  /// The fields of an invalid batch's header that the search uses. Any of them may be corrupt.
  struct Claim {
    std::int64_t begin = 0;
    std::int64_t end = 0;
    Offset base_offset = 0;
    bool is_v2 = false;
  };

  /// The start of a later batch, which may be invalid too, or the segment's size.
  Result<std::int64_t> skip_invalid_batch(std::int64_t position) const {
    ONCELOG_TRY_ASSIGN(const Claim claim, read_claim(position));
    ONCELOG_TRY_ASSIGN(const RecordEnds last, find_last_record(claim));
    ONCELOG_TRY_ASSIGN(const std::int64_t end, find_likely_end(claim, last));
    // The log's batches lie before that end if a length was raised or bytes are missing. They then
    // lead up to it, whereas the rest of a record follows a batch in a value.
    ONCELOG_TRY_ASSIGN(const ProbeResult found, probe(position, end - position, end));
    const std::optional<std::int64_t> first = first_of(found);
    if (!first) return end;
    const bool may_have_zero_fill = end == size_ && end != claim.end;
    const bool reaches_end =
        found.outcome == ProbeOutcome::kFound && (found.chain_end == end || may_have_zero_fill);
    if (reaches_end && found.chain_end != last.value) return *first;
    ONCELOG_TRY_ASSIGN(const bool ends_at_first, has_valid_crc(position, *first));
    return ends_at_first ? *first : end;
  }

  /// Where a batch follows the records or the claimed length, or else the next valid batch.
  Result<std::int64_t> find_likely_end(const Claim& claim, const RecordEnds& last) const {
    for (const std::int64_t end : {last.record, claim.end}) {
      if (end <= claim.begin) continue;
      ONCELOG_TRY_ASSIGN(const bool ends_there, is_boundary(end));
      if (ends_there) return end;
    }
    // A corrupt record may seem to reach into the next batch, so search its last bytes too.
    // No batch fits into them.
    const std::int64_t passed = last.is_filled ? last.record : last.value;
    return find_valid_crc_after(std::max(claim.begin, passed - std::int64_t{kBatchHeaderBytes}));
  }

  /// Nothing if a valid batch starts at `position`, or the segment ends there.
  Result<std::optional<InvalidReason>> fault_at(std::int64_t position) const {
    SegmentScanner scanner(file_, {.begin = position,
                                   .end = size_,
                                   .segment_base = segment_base_,
                                   .expected_offset = offset_min_,
                                   .chunk_bytes = kBatchHeaderBytes});
    ONCELOG_TRY(scanner.next());
    return scanner.invalid_batch().transform([](const InvalidBatch& bad) { return bad.kind; });
  }

  /// Whether the segment ends at `position`, or a batch with a valid header starts there.
  Result<bool> is_boundary(std::int64_t position) const {
    if (position >= size_) return position == size_;
    ONCELOG_TRY_ASSIGN(const std::optional<InvalidReason> fault, fault_at(position));
    return !fault || fault == InvalidReason::kCrc;
  }

  Result<Claim> read_claim(std::int64_t position) const {
    std::array<std::byte, kBatchHeaderBytes> head{};
    ONCELOG_TRY(file_.read_at(position, head));
    const auto length = load_be<std::int32_t>(head, batch_field::kBatchLength.offset);
    return Claim{position,
                 length > 0 ? position + std::int64_t{kBatchLogOverheadBytes} + length : 0,
                 load_be<std::int64_t>(head, batch_field::kBaseOffset.offset),
                 load_be<std::int8_t>(head, batch_field::kMagic.offset) == 2};
  }

  /// The last of the records that follow the header, or zeros if there is none, as in a compressed
  /// batch. A record whose fields add up needs no valid header.
  Result<RecordEnds> find_last_record(const Claim& claim) const {
    RecordWalk walk(file_, claim.begin + std::int64_t{kBatchHeaderBytes});
    RecordEnds last;
    while (walk.position() < size_) {
      ONCELOG_TRY_ASSIGN(const std::optional<RecordEnds> record, measure_record(walk));
      if (!record) break;
      // After a torn write, the record's headers are missing, but its value is still its own.
      if (!record->is_filled) return claim.is_v2 && record->record <= claim.end ? *record : last;
      last = *record;
    }
    return last;
  }

  /// Whether the batch at `begin` has a valid CRC if it ends at `end`, whatever its length field.
  Result<bool> has_valid_crc(std::int64_t begin, std::int64_t end) const {
    if (end - begin < std::int64_t{kBatchHeaderBytes}) return false;
    std::vector<std::byte> bytes(static_cast<std::size_t>(end - begin));
    ONCELOG_TRY_ASSIGN(const std::size_t got, file_.read_at(begin, bytes));
    return got == bytes.size() &&
           batch_crc(bytes) == load_be<std::uint32_t>(bytes, batch_field::kCrc.offset);
  }

  /// The segment's size if there is none. A probe reads all batches that it finds, so its range
  /// grows; otherwise many invalid batches take quadratic time.
  Result<std::int64_t> find_valid_crc_after(std::int64_t position) const {
    for (std::int64_t bytes = 4096;; bytes *= 16) {
      ONCELOG_TRY_ASSIGN(const ProbeResult found, probe(position, bytes, size_));
      if (const std::optional<std::int64_t> first = first_of(found)) return *first;
      if (position + bytes >= size_) return size_;
    }
  }

  /// Searches the batches that start within `bytes` after `position`, and end by `end`.
  Result<ProbeResult> probe(std::int64_t position, std::int64_t bytes, std::int64_t end) const {
    return find_valid_batch_after(file_, position,
                                  {.search_bytes_max = bytes,
                                   .expected_offset_min = offset_min_,
                                   .segment_base = segment_base_,
                                   .end = end});
  }

  static std::optional<std::int64_t> first_of(const ProbeResult& found) {
    if (found.unchained_batches > 0) return found.unchained_position;
    return found.outcome == ProbeOutcome::kFound ? std::optional(found.position) : std::nullopt;
  }

  File& file_;
  std::int64_t size_;
  Offset segment_base_;
  Offset offset_min_;
};

}  // namespace

Result<std::int64_t> find_next_batch(const OpenSegment& segment, const InvalidBatch& invalid,
                                     Offset offset_min) {
  return NextBatchSearch(segment, offset_min).from(invalid);
}

}  // namespace oncelog
