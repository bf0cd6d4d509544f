// FORMAT  See docs/internals/file-formats.md#sidecar.
#include "storage/format/content_hash.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "storage/base/endian.h"
#include "storage/base/xxh3.h"
#include "storage/format/record.h"

namespace oncelog {
namespace {

constexpr int kPlaceholderTagShift = 48;
constexpr int kPlaceholderEpochShift = 32;
constexpr ContentHash kPlaceholderTag = 1;

/// Hashes the records as if `shift` had been subtracted from each timestamp delta.
std::optional<std::uint64_t> hash_shifted_records(std::span<const std::byte> records,
                                                  std::uint64_t shift) {
  if (shift == 0) return xxh3_64(records);
  std::vector<std::byte> shifted;
  shifted.reserve(records.size());
  for (ByteCursor cursor(records); cursor.left() > 0;) {
    const std::span<const std::byte> rest = cursor.rest();
    const Result<ParsedRecord> record = take_record(cursor, RecordRules::kAsStored, nullptr);
    if (!record.ok()) return std::nullopt;
    append_with_timestamp(
        shifted, rest.first(rest.size() - cursor.left()),
        static_cast<std::int64_t>(static_cast<std::uint64_t>(record->timestamp_delta) - shift));
  }
  return xxh3_64(shifted);
}

}  // namespace

ContentHash hash_content(const BatchHeader& header, std::span<const std::byte> records) {
  if (!is_retriable_batch(header)) return kNoContentHash;
  ByteCursor cursor(records);
  const Result<ParsedRecord> first = take_record(cursor, RecordRules::kAsStored, nullptr);
  if (!first.ok()) return kNoContentHash;
  // Recompression makes the first record's timestamp the base timestamp.
  const auto shift = static_cast<std::uint64_t>(first->timestamp_delta);
  const std::optional<std::uint64_t> records_hash = hash_shifted_records(records, shift);
  if (!records_hash) return kNoContentHash;
  std::array<std::byte, 31> bytes{};
  store_be(std::span(bytes), 0, *records_hash);
  store_be(std::span(bytes), 8, static_cast<std::uint64_t>(header.base_timestamp) + shift);
  store_be(std::span(bytes), 16, header.producer_id);
  store_be(std::span(bytes), 24, header.producer_epoch);
  store_be(std::span(bytes), 26, header.base_sequence);
  store_be(std::span(bytes), 30, static_cast<std::uint8_t>(header.is_transactional()));
  return std::max(xxh3_64(bytes), kNoContentHash + 1);
}

ContentHash hash_content(const RecordBatchView& batch, const DecompressLimits& limits) {
  if (!is_retriable_batch(batch.header())) return kNoContentHash;
  const Result<PlainRecords> records = plain_records(batch, limits);
  return records.ok() ? hash_content(batch.header(), records->bytes) : kNoContentHash;
}

ContentHash hash_or_placeholder(const RecordBatchView& batch) {
  const BatchHeader& header = batch.header();
  if (header.codec_bits() == 0) return hash_content(header, batch.payload());
  return is_retriable_batch(header) ? placeholder_of(header) : kNoContentHash;
}

ContentHash placeholder_of(const BatchHeader& header) {
  const ContentHash epoch = static_cast<std::uint16_t>(header.producer_epoch);
  return (kPlaceholderTag << kPlaceholderTagShift) | (epoch << kPlaceholderEpochShift) |
         static_cast<std::uint32_t>(header.base_sequence);
}

bool may_be_placeholder(ContentHash hash) {
  return hash >> kPlaceholderTagShift == kPlaceholderTag;
}

}  // namespace oncelog
