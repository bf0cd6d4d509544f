// Iterates over the batches of a segment file, for recovery, verify, dump, rebuild and fetch.
//
// FORMAT  A .log file is a sequence of batches of magic 0..2, with no other framing.
// INVARIANTS
//   I5   Offsets strictly increase from batch to batch and stay within the segment's range. The
//        CRC covers neither the base offset nor the length, so every scan checks both here.
//   I10  A length is checked against the rest of the file before memory is allocated for it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "storage/format/batch_header.h"

namespace oncelog {

struct ScannedBatch {
  std::int64_t position = 0;  ///< of its first byte in the file
  /// For magic 0 and 1, the result of `legacy_header`: real offsets and count, and no producer.
  BatchHeader header;
  /// The whole batch, or with `headers_only` the first 61 bytes of a v2 batch. Valid until the next
  /// call of `next`.
  std::span<const std::byte> bytes;

  std::int64_t end() const { return position + header.size_bytes(); }
};

/// Why there is no valid batch at a position.
enum class InvalidReason : std::uint8_t {
  kTruncated,    ///< the header or body extends past the end
  kZeros,        ///< everything from here to the end is zero: never written
  kLength,       ///< the length is smaller than any batch of that magic
  kMagic,        ///< not 0, 1 or 2
  kCrc,          ///< the stored CRC does not match
  kOffsetOrder,  ///< base offset below the expected one, or out of the segment's range
  kHeader,       ///< impossible fields, or a legacy entry whose key and value do not fill it
};
std::string_view to_string(InvalidReason kind) noexcept;

/// The invalid batch at which a scan stopped.
struct InvalidBatch {
  InvalidReason kind = InvalidReason::kTruncated;
  std::int64_t position = 0;   ///< where the batch should start
  Offset expected_offset = 0;  ///< the lowest offset that is valid here
  std::string what;            ///< a description, without the position
};

/// Why a header is invalid at its position: it violates I5, or has values that no writer produces.
enum class HeaderFault : std::uint8_t { kNone, kNegative, kBelowExpected, kOutOfSegment, kLast };
/// `expected` is the lowest base offset that is valid at that position.
/// The order of the checks ensures that no arithmetic overflows.
inline HeaderFault fault_of(const BatchHeader& header, Offset segment_base,
                            Offset expected) noexcept {
  if (header.last_offset_delta < 0 || header.record_count < 0) return HeaderFault::kNegative;
  if (header.base_offset < expected) return HeaderFault::kBelowExpected;
  if (header.base_offset < segment_base ||
      header.base_offset - segment_base > kRelativeOffsetMax - header.last_offset_delta) {
    return HeaderFault::kOutOfSegment;
  }
  if (header.base_offset >= std::numeric_limits<Offset>::max() - header.last_offset_delta) {
    return HeaderFault::kLast;
  }
  return HeaderFault::kNone;
}

struct ScanOptions {
  std::int64_t begin = 0;             ///< a batch boundary
  std::int64_t end = -1;              ///< exclusive; -1: the file's size at the first `next`
  Offset segment_base = 0;            ///< the number in the file's name, >= 0
  Offset expected_offset = -1;        ///< smallest offset of the first batch; -1: `segment_base`
  bool check_crc = true;              ///< ignored with `headers_only`
  bool headers_only = false;          ///< skip the bodies of v2 batches, and so their CRC check
  std::size_t chunk_bytes = 1 << 20;  ///< read size; small ones suit `headers_only`
  DecompressLimits limits = {};       ///< for wrappers of magic 0 and 1
  bool allow_overflow = false;        ///< accept offsets more than 2^31-1 above `segment_base`
};

/// Iterates over batches in file order, until the end or the first invalid batch.
///
/// LIFETIME  borrows the file. THREADS  one at a time.
class SegmentScanner {
 public:
  SegmentScanner(File& file, const ScanOptions& options);

  /// The next batch, or nullopt at the end or at an invalid batch (see `invalid_batch`). Fails only
  /// on read errors, after which the scanner must not be used.
  Result<std::optional<ScannedBatch>> next();
  /// Advances as `next` would, but only over valid v2 batches that need no read, and only while
  /// `wants(header, buffered)` is true. `buffered` starts at that batch, and can end within it or
  /// after it. Any other batch is left to `next`, which continues in the same buffer.
  template <class Wants>
  void advance_in_buffer(const Wants& wants);
  /// The bytes from `position` on that are in the buffer.
  std::span<const std::byte> buffered() const;
  /// Replaces `ScanOptions::chunk_bytes` for the following reads.
  void set_chunk_bytes(std::size_t bytes) { options_.chunk_bytes = bytes; }
  /// Set when the scan stopped before the end.
  const std::optional<InvalidBatch>& invalid_batch() const { return invalid_batch_; }
  /// The end of the last valid batch, which is also the start of the invalid one, if any.
  std::int64_t position() const { return position_; }
  /// The last valid batch's last offset + 1; initially the expected offset.
  Offset next_offset() const { return next_offset_; }
  /// The exclusive end of the scanned range. Known after the first `next`.
  std::int64_t end() const { return end_; }

 private:
  Result<std::span<const std::byte>> bytes_at_position(std::int64_t count);
  void restart_buffer(std::size_t bytes, std::span<const std::byte> kept);
  Result<std::optional<ScannedBatch>> inspect();
  Result<std::optional<ScannedBatch>> finish_legacy(std::int64_t size);
  Result<std::optional<ScannedBatch>> finish_v2(BatchHeader header);
  std::optional<InvalidBatch> check_sizes(std::span<const std::byte> head) const;
  std::optional<InvalidBatch> check_header(const BatchHeader& header) const;
  Result<bool> is_zero_to_end();
  InvalidBatch make_invalid(InvalidReason kind, std::string what) const;
  std::optional<ScannedBatch> stop(InvalidBatch invalid);
  std::optional<ScannedBatch> accept(const BatchHeader& header, std::span<const std::byte> bytes);

  File& file_;
  ScanOptions options_;
  std::int64_t position_ = 0;
  std::int64_t end_ = 0;
  Offset next_offset_ = 0;
  std::optional<InvalidBatch> invalid_batch_;
  // NOLINTNEXTLINE(modernize-avoid-c-arrays): a vector would zero the bytes before each scan
  std::unique_ptr<std::byte[]> memory_;
  std::span<std::byte> buffer_;       // all of `memory_`
  std::size_t buffer_begin_ = 0;      // where the file content starts in buffer_
  std::int64_t buffer_position_ = 0;  // the file position of that content
  std::size_t buffered_ = 0;          // its size in bytes
};

template <class Wants>
void SegmentScanner::advance_in_buffer(const Wants& wants) {
  if (invalid_batch_ || options_.allow_overflow) return;
  const Offset segment_base = options_.segment_base;
  const bool needs_bodies = !options_.headers_only;
  std::int64_t left = end_ - position_;
  Offset expected = next_offset_;
  for (std::span<const std::byte> bytes = buffered(); bytes.size() >= kBatchHeaderBytes;) {
    const BatchHeader header = decode_whole_header(bytes.first<kBatchHeaderBytes>());
    if (header.magic != 2 || header.batch_length < kBatchLengthMin || header.size_bytes() > left ||
        fault_of(header, segment_base, expected) != HeaderFault::kNone)
      break;
    const auto size = static_cast<std::size_t>(header.size_bytes());
    if (needs_bodies &&
        (size > bytes.size() || (options_.check_crc && batch_crc(bytes.first(size)) != header.crc)))
      break;
    if (!wants(header, bytes)) break;
    left -= header.size_bytes();
    expected = header.next_offset();
    bytes = bytes.subspan(std::min(size, bytes.size()));
  }
  position_ = end_ - left;
  next_offset_ = expected;
}

}  // namespace oncelog
