// One record of a batch v2: parsing at the front of bytes, and encoding.
//
// FORMAT  FORMAT.md 4:
//   length:varint attributes:int8 timestampDelta:varlong offsetDelta:varint
//   keyLength:varint key valueLength:varint value headerCount:varint headers
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "storage/base/varint.h"

namespace oncelog {

/// The records of a batch without compression. Move-only: `bytes` may point into `storage`.
struct PlainRecords {
  PlainRecords() = default;
  PlainRecords(const PlainRecords&) = delete;
  PlainRecords& operator=(const PlainRecords&) = delete;
  PlainRecords(PlainRecords&&) = default;
  PlainRecords& operator=(PlainRecords&&) = default;
  ~PlainRecords() = default;

  std::vector<std::byte> storage;    ///< decompressed bytes, if the batch is compressed
  std::span<const std::byte> bytes;  ///< else they borrow the batch
};
/// kCorruptBatch for an unknown codec and for bad compression.
Result<PlainRecords> plain_records(const RecordBatchView& batch, const DecompressLimits& limits);

/// How a length below -1 of a key, value or header value is taken.
enum class RecordRules : std::uint8_t {
  kAsStored,  ///< null, as Kafka's reader takes it
  kStrict,    ///< an error: nothing new is stored that way
};

/// A record as it stands in the batch. Key and value borrow the batch.
struct ParsedRecord {
  std::int64_t timestamp_delta = 0;
  std::int32_t offset_delta = 0;
  OptionalBytes key = std::nullopt;
  OptionalBytes value = std::nullopt;
  std::int32_t header_count = 0;  ///< set by `take_record`
};

/// Takes one record off the cursor. Headers are checked in any case and collected into `headers`
/// (cleared first) unless that is null. kInvalidRecord names the invalid field; kMessageTooLarge if
/// more than `collected_max` headers would be collected.
Result<ParsedRecord> take_record(ByteCursor& cursor, RecordRules rules,
                                 std::vector<RecordHeaderView>* headers,
                                 std::int32_t collected_max = DecompressLimits().headers_max);

/// The kMessageTooLarge error for a batch with more than `limit` `items` ("records", "headers").
Error count_limit_error(const char* items, std::int32_t limit);

/// The effective timestamp of a record (FORMAT.md 2 and 4). Wraps like Kafka's 64-bit sum.
TimestampMs record_timestamp(const BatchHeader& batch, std::int64_t timestamp_delta);

/// Appends a record that `take_record` took, `stored` being its bytes, with another timestamp
/// delta.
void append_with_timestamp(std::vector<std::byte>& out, std::span<const std::byte> stored,
                           std::int64_t timestamp_delta);

/// Appends one encoded record to `out`. REQUIRES: the record fits 2^31-1 bytes.
void append_record(std::vector<std::byte>& out, const ParsedRecord& record,
                   std::span<const RecordHeaderView> headers);

}  // namespace oncelog
