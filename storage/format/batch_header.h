// The 61-byte header of a v2 record batch: layout, decoding, encoding and in-place updates.
//
// FORMAT  See docs/internals/file-formats.md#record-batch. The CRC-32C covers the bytes from
// `kAttributes` to the end of the batch. It does not cover the base offset, length, leader epoch or
// magic, so offsets and leader epochs can be assigned without recomputing it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/buffer.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "storage/base/endian.h"

namespace oncelog {

/// The position and size of a fixed-size field in a binary layout.
struct Field {
  std::uint32_t offset;
  std::uint32_t bytes;
  constexpr std::uint32_t end() const { return offset + bytes; }
};

namespace batch_field {
inline constexpr Field kBaseOffset{0, 8};
inline constexpr Field kBatchLength{kBaseOffset.end(), 4};  // counts the bytes after itself
inline constexpr Field kLeaderEpoch{kBatchLength.end(), 4};
inline constexpr Field kMagic{kLeaderEpoch.end(), 1};  // same position in all formats
inline constexpr Field kCrc{kMagic.end(), 4};
inline constexpr Field kAttributes{kCrc.end(), 2};  // the CRC's coverage starts here
inline constexpr Field kLastOffsetDelta{kAttributes.end(), 4};
inline constexpr Field kBaseTimestamp{kLastOffsetDelta.end(), 8};
inline constexpr Field kMaxTimestamp{kBaseTimestamp.end(), 8};
inline constexpr Field kProducerId{kMaxTimestamp.end(), 8};
inline constexpr Field kProducerEpoch{kProducerId.end(), 2};
inline constexpr Field kBaseSequence{kProducerEpoch.end(), 4};
inline constexpr Field kRecordCount{kBaseSequence.end(), 4};

static_assert(kBatchLength.end() == kBatchLogOverheadBytes);
static_assert(kMagic.offset == 16 && kCrc.offset == 17 && kAttributes.offset == 21);
static_assert(kRecordCount.end() == kBatchHeaderBytes);
}  // namespace batch_field

/// The bits of `attributes`. Only the low byte is defined.
namespace batch_attribute {
inline constexpr std::int16_t kCodecMask = 0x07;
inline constexpr std::int16_t kLogAppendTime = 0x08;
inline constexpr std::int16_t kTransactional = 0x10;
inline constexpr std::int16_t kControl = 0x20;
inline constexpr std::int16_t kDeleteHorizon = 0x40;
inline constexpr std::int16_t kKnownMask = 0xff;
}  // namespace batch_attribute

/// Smallest legal `batch_length`: a header without records.
inline constexpr std::int32_t kBatchLengthMin =
    static_cast<std::int32_t>(kBatchHeaderBytes - kBatchLogOverheadBytes);
static_assert(kBatchLengthMin == 49);

/// Decodes the fields without validating them, not even the magic. Returns kCorruptBatch if there
/// are fewer than 61 bytes.
Result<BatchHeader> decode_header(std::span<const std::byte> bytes);
/// As `decode_header`. It is inline, so that a loop loads only the fields that it uses.
inline BatchHeader decode_whole_header(std::span<const std::byte, kBatchHeaderBytes> bytes) {
  BatchHeader out;
  out.base_offset = load_be<Offset>(bytes, batch_field::kBaseOffset.offset);
  out.batch_length = load_be<std::int32_t>(bytes, batch_field::kBatchLength.offset);
  out.leader_epoch = load_be<LeaderEpoch>(bytes, batch_field::kLeaderEpoch.offset);
  out.magic = load_be<std::int8_t>(bytes, batch_field::kMagic.offset);
  out.crc = load_be<std::uint32_t>(bytes, batch_field::kCrc.offset);
  out.attributes = load_be<std::int16_t>(bytes, batch_field::kAttributes.offset);
  out.last_offset_delta = load_be<std::int32_t>(bytes, batch_field::kLastOffsetDelta.offset);
  out.base_timestamp = load_be<TimestampMs>(bytes, batch_field::kBaseTimestamp.offset);
  out.max_timestamp = load_be<TimestampMs>(bytes, batch_field::kMaxTimestamp.offset);
  out.producer_id = load_be<ProducerId>(bytes, batch_field::kProducerId.offset);
  out.producer_epoch = load_be<ProducerEpoch>(bytes, batch_field::kProducerEpoch.offset);
  out.base_sequence = load_be<Sequence>(bytes, batch_field::kBaseSequence.offset);
  out.record_count = load_be<std::int32_t>(bytes, batch_field::kRecordCount.offset);
  return out;
}

/// Writes all fields, including `header.crc` as given. REQUIRES: out.size() >= 61.
void encode_header(const BatchHeader& header, std::span<std::byte> out);

/// Computes the CRC-32C of a whole batch. REQUIRES: batch.size() >= 61.
std::uint32_t batch_crc(std::span<const std::byte> batch);

/// The three setters below update a whole batch in place. REQUIRES: batch.size() >= 61.
/// The first two do not affect the CRC.
void set_base_offset(std::span<std::byte> batch, Offset base_offset);
void set_leader_epoch(std::span<std::byte> batch, LeaderEpoch leader_epoch);
/// Sets the timestamp type and maximum timestamp. If either changes, clears the undefined high
/// attribute bits, as Kafka does, recomputes the CRC and returns true.
bool set_max_timestamp(std::span<std::byte> batch, TimestampType type, TimestampMs max_timestamp);

/// Builds a batch from `header` and the uncompressed `records`, which are compressed with `codec`
/// unless empty. Computes the length, codec bits and CRC, and copies all other fields. `level` 0 is
/// the codec's default. REQUIRES: the batch fits in 2^31-1 bytes.
Buffer assemble_batch(const BatchHeader& header, std::span<const std::byte> records,
                      Codec codec = Codec::kNone, int level = 0);

/// The header-only batch that compaction writes when no record survives: 61 bytes, with no codec,
/// no delete horizon and base timestamp -1. The other fields are kept.
Buffer make_emptied_batch(const BatchHeader& header);

}  // namespace oncelog
