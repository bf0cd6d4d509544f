// Reads and validates the batches of a segment file.
#include "storage/segment/segment_scanner.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/format/legacy_batch.h"

namespace oncelog {
namespace {

// The bytes needed to read the magic and size of any batch.
constexpr std::int64_t kSizeAndMagicBytes = batch_field::kMagic.end();
constexpr std::int64_t kHeaderBytes = kBatchHeaderBytes;
constexpr std::int64_t kOverheadBytes = kBatchLogOverheadBytes;

/// The kernel's copy takes a third less time if source and destination have the same alignment.
constexpr std::size_t kCopyAlignment = 64;

/// The first index in `memory` whose address has the same alignment as the file `position`.
std::size_t aligned_like(std::int64_t position, std::span<const std::byte> memory) {
  const auto address = reinterpret_cast<std::uintptr_t>(memory.data());
  return (static_cast<std::uintptr_t>(position) - address) % kCopyAlignment;
}

bool all_zero(std::span<const std::byte> bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](std::byte b) { return b == std::byte{0}; });
}

std::int32_t length_min(int magic) {
  if (magic == 0) return kLegacySizeMinV0;
  return magic == 1 ? kLegacySizeMinV1 : kBatchLengthMin;
}

}  // namespace

std::string_view to_string(InvalidReason kind) noexcept {
  switch (kind) {
    case InvalidReason::kTruncated:
      return "truncated";
    case InvalidReason::kZeros:
      return "zeros";
    case InvalidReason::kLength:
      return "length";
    case InvalidReason::kMagic:
      return "magic";
    case InvalidReason::kCrc:
      return "crc";
    case InvalidReason::kOffsetOrder:
      return "offset-order";
    case InvalidReason::kHeader:
      return "header";
  }
  return "unknown";
}

SegmentScanner::SegmentScanner(File& file, const ScanOptions& options)
    : file_(file),
      options_(options),
      position_(options.begin),
      end_(options.end),
      next_offset_(options.expected_offset < 0 ? options.segment_base : options.expected_offset),
      buffer_position_(options.begin) {
  ONCELOG_ASSERT(options.begin >= 0 && options.segment_base >= 0);
}

Result<std::optional<ScannedBatch>> SegmentScanner::next() {
  // The result is built in place, because copying it costs as much as checking a small batch.
  Result<std::optional<ScannedBatch>> out{std::optional<ScannedBatch>()};
  std::optional<ScannedBatch>& batch = *out;
  advance_in_buffer([&](const BatchHeader& header, std::span<const std::byte> bytes) {
    const std::int64_t count = options_.headers_only ? kHeaderBytes : header.size_bytes();
    batch = ScannedBatch{position_, header, bytes.first(static_cast<std::size_t>(count))};
    return false;  // or the next batch would be checked twice
  });
  if (batch) {
    position_ = batch->end();
    next_offset_ = batch->header.next_offset();
  } else {
    out = inspect();
  }
  return out;
}

std::span<const std::byte> SegmentScanner::buffered() const {
  const auto skip = std::min(static_cast<std::size_t>(position_ - buffer_position_), buffered_);
  return buffer_.subspan(buffer_begin_ + skip, buffered_ - skip);
}

/// Makes room for `bytes` from the current position on, of which `kept` are the first.
void SegmentScanner::restart_buffer(std::size_t bytes, std::span<const std::byte> kept) {
  decltype(memory_) previous;
  if (buffer_.size() < bytes + kCopyAlignment) {
    // NOLINTNEXTLINE(modernize-avoid-c-arrays)
    auto larger = std::make_unique_for_overwrite<std::byte[]>(bytes + kCopyAlignment);
    previous = std::exchange(memory_, std::move(larger));
    buffer_ = {memory_.get(), bytes + kCopyAlignment};
  }
  buffer_begin_ = aligned_like(position_, buffer_);
  if (!kept.empty()) std::memmove(buffer_.data() + buffer_begin_, kept.data(), kept.size());
  buffer_position_ = position_;
  buffered_ = kept.size();
}

/// Returns `count` buffered bytes at the current position, reading a chunk if needed. Returns fewer
/// only if the file is shorter than expected, and then lowers `end_` to match.
/// REQUIRES: position_ + count <= end_.
Result<std::span<const std::byte>> SegmentScanner::bytes_at_position(std::int64_t count) {
  ONCELOG_ASSERT(count >= 0 && count <= end_ - position_);
  const auto wanted = static_cast<std::size_t>(count);
  const std::span<const std::byte> have = buffered();
  if (have.size() >= wanted) return have.first(wanted);
  const std::int64_t remaining = end_ - position_;
  const auto target = static_cast<std::size_t>(
      std::min(remaining, std::max(count, static_cast<std::int64_t>(options_.chunk_bytes))));
  restart_buffer(target, have);
  while (buffered_ < wanted) {
    const auto into = buffer_.subspan(buffer_begin_ + buffered_, target - buffered_);
    ONCELOG_TRY_ASSIGN(const std::size_t got,
                       file_.read_at(position_ + static_cast<std::int64_t>(buffered_), into));
    if (got == 0) {
      end_ = position_ + static_cast<std::int64_t>(buffered_);
      break;
    }
    buffered_ += got;
  }
  return std::span<const std::byte>(buffer_).subspan(buffer_begin_, std::min(wanted, buffered_));
}

/// `next` for a batch that needs a read, has magic 0 or 1, or is invalid.
Result<std::optional<ScannedBatch>> SegmentScanner::inspect() {
  if (invalid_batch_) return std::optional<ScannedBatch>{};
  if (end_ < 0) {
    ONCELOG_TRY_ASSIGN(const FileStat stat, file_.stat());
    end_ = stat.size;
  }
  if (position_ >= end_) return std::optional<ScannedBatch>{};
  ONCELOG_TRY_ASSIGN(const std::span<const std::byte> head,
                     bytes_at_position(std::min(kHeaderBytes, end_ - position_)));
  if (head.empty()) return std::optional<ScannedBatch>{};
  // A header is unwritten only if all of it is zero. A single field, such as the CRC, may be 0.
  if (all_zero(head)) {
    ONCELOG_TRY_ASSIGN(const bool zeros, is_zero_to_end());
    if (zeros) return stop(make_invalid(InvalidReason::kZeros, "zeros up to the end"));
    return stop(
        make_invalid(InvalidReason::kLength, "all-zero batch header followed by nonzero bytes"));
  }
  if (auto invalid = check_sizes(head)) return stop(*std::move(invalid));
  const auto length = load_be<std::int32_t>(head, batch_field::kBatchLength.offset);
  if (load_be<std::int8_t>(head, batch_field::kMagic.offset) < 2) {
    return finish_legacy(kOverheadBytes + length);
  }
  ONCELOG_TRY_ASSIGN(const BatchHeader header, decode_header(head));
  return finish_v2(header);
}

/// Checks the magic and length, which the CRC does not cover. `head` has 61 bytes unless the file
/// ends first.
std::optional<InvalidBatch> SegmentScanner::check_sizes(std::span<const std::byte> head) const {
  const std::int64_t remaining = end_ - position_;
  if (static_cast<std::int64_t>(head.size()) < kSizeAndMagicBytes) {
    return make_invalid(InvalidReason::kTruncated,
                        std::to_string(remaining) + " bytes are too few for a batch header");
  }
  const auto magic = load_be<std::int8_t>(head, batch_field::kMagic.offset);
  if (magic < 0 || magic > 2)
    return make_invalid(InvalidReason::kMagic, "magic is " + std::to_string(magic));
  const auto length = load_be<std::int32_t>(head, batch_field::kBatchLength.offset);
  if (length < length_min(magic)) {
    return make_invalid(InvalidReason::kLength,
                        "batch length " + std::to_string(length) + " is too small");
  }
  if (length > remaining - kOverheadBytes) {
    return make_invalid(InvalidReason::kTruncated,
                        "batch of " + std::to_string(kOverheadBytes + length) +
                            " bytes ends after " + std::to_string(remaining));
  }
  return std::nullopt;
}

std::optional<InvalidBatch> SegmentScanner::check_header(const BatchHeader& header) const {
  const Offset segment_base = options_.allow_overflow ? header.base_offset : options_.segment_base;
  const HeaderFault fault = fault_of(header, segment_base, next_offset_);
  if (fault == HeaderFault::kNone) return std::nullopt;
  const std::string base = "base offset " + std::to_string(header.base_offset);
  switch (fault) {
    case HeaderFault::kNone:
      break;
    case HeaderFault::kNegative:
      return make_invalid(InvalidReason::kHeader,
                          "last offset delta is " + std::to_string(header.last_offset_delta) +
                              ", record count is " + std::to_string(header.record_count));
    case HeaderFault::kBelowExpected:
      return make_invalid(InvalidReason::kOffsetOrder,
                          base + " is below " + std::to_string(next_offset_));
    case HeaderFault::kOutOfSegment:
      return make_invalid(InvalidReason::kOffsetOrder, base + " is out of the segment's range");
    case HeaderFault::kLast:
      return make_invalid(InvalidReason::kOffsetOrder, "no offset can follow the batch");
  }
  return std::nullopt;
}

Result<std::optional<ScannedBatch>> SegmentScanner::finish_v2(BatchHeader header) {
  if (auto invalid = check_header(header)) return stop(*std::move(invalid));
  const std::int64_t count = options_.headers_only ? kHeaderBytes : header.size_bytes();
  ONCELOG_TRY_ASSIGN(const std::span<const std::byte> bytes, bytes_at_position(count));
  if (static_cast<std::int64_t>(bytes.size()) < count) {
    return stop(make_invalid(InvalidReason::kTruncated, "the file became shorter"));
  }
  const bool check_crc = options_.check_crc;
  if (!options_.headers_only && check_crc && batch_crc(bytes) != header.crc) {
    return stop(make_invalid(InvalidReason::kCrc, "CRC does not match"));
  }
  return accept(header, bytes);
}

Result<std::optional<ScannedBatch>> SegmentScanner::finish_legacy(std::int64_t size) {
  ONCELOG_TRY_ASSIGN(const std::span<const std::byte> bytes, bytes_at_position(size));
  if (static_cast<std::int64_t>(bytes.size()) < size) {
    return stop(make_invalid(InvalidReason::kTruncated, "the file became shorter"));
  }
  const auto entry = LegacyBatchView::parse(bytes);
  if (!entry.ok()) return stop(make_invalid(InvalidReason::kHeader, entry.error().message));
  if (options_.check_crc && !entry->crc_matches()) {
    return stop(make_invalid(InvalidReason::kCrc, "CRC does not match"));
  }
  const BatchHeader header = legacy_header(*entry, options_.limits);
  if (auto invalid = check_header(header)) return stop(*std::move(invalid));
  return accept(header, bytes);
}

/// Called only when the scan is over, so it may overwrite the buffer.
Result<bool> SegmentScanner::is_zero_to_end() {
  constexpr std::size_t kZerosChunkBytesMin = 4096;
  restart_buffer(std::min(std::max(options_.chunk_bytes, kZerosChunkBytesMin),
                          static_cast<std::size_t>(end_ - position_)),
                 {});
  std::int64_t at = position_;
  while (at < end_) {
    const auto chunk = std::min(static_cast<std::int64_t>(buffer_.size()), end_ - at);
    const auto into = buffer_.first(static_cast<std::size_t>(chunk));
    ONCELOG_TRY_ASSIGN(const std::size_t got, file_.read_at(at, into));
    if (got == 0) break;
    if (!all_zero(into.first(got))) return false;
    at += static_cast<std::int64_t>(got);
  }
  return true;
}

InvalidBatch SegmentScanner::make_invalid(InvalidReason kind, std::string what) const {
  return {kind, position_, next_offset_, std::move(what)};
}

std::optional<ScannedBatch> SegmentScanner::stop(InvalidBatch invalid) {
  invalid_batch_ = std::move(invalid);
  return std::nullopt;
}

std::optional<ScannedBatch> SegmentScanner::accept(const BatchHeader& header,
                                                   std::span<const std::byte> bytes) {
  ScannedBatch out{position_, header, bytes};
  ONCELOG_ASSERT(out.end() > position_ && out.end() <= end_);
  ONCELOG_ASSERT(header.next_offset() > next_offset_);
  position_ = out.end();
  next_offset_ = header.next_offset();
  return out;
}

}  // namespace oncelog
