// Reads batches of magic 0 and 1. Each is one entry: a record, or a wrapper of compressed entries.
//
// FORMAT  Big-endian: offset int64, size int32 (bytes that follow), crc uint32 (CRC-32 IEEE of the
// bytes from the magic on), magic int8, attributes int8 (bits 0-2 codec, bit 3 timestamp type in
// magic 1), [magic 1: timestamp int64], key length int32 (-1 null), key, value length, value. A
// wrapper's value is a compressed sequence of entries, and its offset is that of the last one.
// Inner offsets are absolute in magic 0 and relative in magic 1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

namespace oncelog {

/// Smallest legal `size` field.
inline constexpr std::int32_t kLegacySizeMinV0 = 14;
inline constexpr std::int32_t kLegacySizeMinV1 = 22;

/// A view of one entry as stored.
///
/// LIFETIME  borrows the bytes. THREADS  immutable.
class LegacyBatchView {
 public:
  /// Parses the first entry in `bytes`, without checking its CRC. Returns kCorruptBatch if it is
  /// truncated, its size is too small or its magic is not 0 or 1, and kInvalidRecord if its key and
  /// value do not fill it exactly.
  static Result<LegacyBatchView> parse(std::span<const std::byte> bytes);

  std::span<const std::byte> bytes() const { return bytes_; }
  Offset offset() const { return offset_; }
  int magic() const { return magic_; }
  std::uint32_t crc() const { return crc_; }
  bool crc_matches() const;
  int codec_bits() const { return attributes_ & 0x07; }
  /// Magic 0 has no timestamps: kCreateTime and -1.
  TimestampType timestamp_type() const;
  TimestampMs timestamp() const { return timestamp_; }
  const OptionalBytes& key() const { return key_; }
  const OptionalBytes& value() const { return value_; }

 private:
  LegacyBatchView() = default;
  std::span<const std::byte> bytes_;
  Offset offset_ = 0;
  std::uint32_t crc_ = 0;
  std::int8_t magic_ = 0;
  std::int8_t attributes_ = 0;
  TimestampMs timestamp_ = kNoTimestamp;
  OptionalBytes key_;
  OptionalBytes value_;
};

/// The entry's own record, or the records that it wraps. They have no headers or sequences. Returns
/// kCorruptBatch for invalid compression, and kInvalidRecord for an invalid inner entry.
Result<Records> read_legacy_records(const LegacyBatchView& batch,
                                    const DecompressLimits& limits = {});

/// Describes the entry as a v2 header: the stored magic, CRC, codec and timestamp type, the offsets
/// and count of its records, no producer, and leader epoch -1. This decompresses a wrapper. If that
/// fails, the wrapper counts as one record at its offset, and reading its records returns the
/// error.
BatchHeader legacy_header(const LegacyBatchView& batch, const DecompressLimits& limits = {});

/// The records of one whole batch of any magic 0..2.
Result<Records> read_records_of(std::span<const std::byte> batch,
                                const DecompressLimits& limits = {});

/// Converts an entry to a v2 batch with the same offsets, timestamps, keys and values, compressed
/// with `codec`. `header` is the entry's `legacy_header`. Errors: kCorruptBatch, kInvalidRecord.
Result<Buffer> convert_legacy(const BatchHeader& header, std::span<const std::byte> batch,
                              Codec codec = Codec::kNone);

}  // namespace oncelog
