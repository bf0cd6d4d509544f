// Parses and encodes one record of a v2 batch.
//
// FORMAT
//   length:varint attributes:int8 timestampDelta:varlong offsetDelta:varint
//   keyLength:varint key valueLength:varint value headerCount:varint headers
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "storage/base/varint.h"

namespace oncelog {

/// The uncompressed records of a batch. Move-only: `bytes` may point into `storage`.
struct PlainRecords {
  PlainRecords() = default;
  PlainRecords(const PlainRecords&) = delete;
  PlainRecords& operator=(const PlainRecords&) = delete;
  PlainRecords(PlainRecords&&) = default;
  PlainRecords& operator=(PlainRecords&&) = default;
  ~PlainRecords() = default;

  std::vector<std::byte> storage;    ///< decompressed bytes, if the batch is compressed
  std::span<const std::byte> bytes;  ///< points into `storage`, or else into the batch
};
/// kCorruptBatch for an unknown codec and for bad compression.
Result<PlainRecords> plain_records(const RecordBatchView& batch, const DecompressLimits& limits);

/// How to treat a key, value or header value length below -1.
enum class RecordRules : std::uint8_t {
  kAsStored,  ///< as null, like Kafka's reader
  kStrict,    ///< as an error, so that no new record is stored that way
};

/// The fields of a record as stored. The key and value point into the batch.
struct ParsedRecord {
  std::int64_t timestamp_delta = 0;
  std::int32_t offset_delta = 0;
  OptionalBytes key = std::nullopt;
  OptionalBytes value = std::nullopt;
  std::int32_t header_count = 0;  ///< set by the parser
};

/// Reads one record from the cursor. Always validates its headers, and replaces the content of
/// `headers` with them unless that is null. Returns kInvalidRecord with the name of the invalid
/// field, or kMessageTooLarge if more than `collected_max` headers would be collected.
Result<ParsedRecord> take_record(ByteCursor& cursor, RecordRules rules,
                                 std::vector<RecordHeaderView>* headers,
                                 std::int32_t collected_max = DecompressLimits().headers_max);

/// The kMessageTooLarge error for a batch with more than `limit` `items` ("records", "headers").
Error count_limit_error(const char* items, std::int32_t limit);

/// A record's timestamp: the batch's maximum under LogAppendTime, otherwise the base timestamp plus
/// the delta. The sum wraps on overflow, as in Kafka.
inline TimestampMs record_timestamp(const BatchHeader& batch, std::int64_t timestamp_delta) {
  if (batch.timestamp_type() == TimestampType::kLogAppendTime) return batch.max_timestamp;
  return static_cast<TimestampMs>(static_cast<std::uint64_t>(batch.base_timestamp) +
                                  static_cast<std::uint64_t>(timestamp_delta));
}

/// Calls `visit(RecordView&&)` for each record of a batch, and returns the decompressed bytes that
/// the views may point into. Errors: those of `read_records`.
template <class Visit>
Result<std::vector<std::byte>> visit_records(const RecordBatchView& batch,
                                             const DecompressLimits& limits, const Visit& visit) {
  ONCELOG_TRY_ASSIGN(RecordReader reader, RecordReader::open(batch, limits));
  for (std::int32_t count = 0;; ++count) {
    Result<std::optional<RecordView>> next = reader.next();
    if (!next.ok()) return std::move(next).failure();
    if (!*next) return std::move(reader).release_storage();
    if (count >= limits.records_max) {
      return count_limit_error("records", limits.records_max)
          .with_offset(batch.header().base_offset);
    }
    visit(std::move(**next));
  }
}

/// Appends a copy of the encoded record `stored` with a different timestamp delta.
/// REQUIRES: `take_record` accepted `stored`.
void append_with_timestamp(std::vector<std::byte>& out, std::span<const std::byte> stored,
                           std::int64_t timestamp_delta);

/// Appends one encoded record to `out`. REQUIRES: the record fits 2^31-1 bytes.
void append_record(std::vector<std::byte>& out, const ParsedRecord& record,
                   std::span<const RecordHeaderView> headers);

}  // namespace oncelog
