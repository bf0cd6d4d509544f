// Parses and encodes one record of a v2 batch.
#include "storage/format/record.h"

#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/record_encoder.h"
#include "storage/format/record_fields.h"

namespace oncelog {

const char* describe(RecordFault fault) {
  switch (fault) {
    case RecordFault::kLength:
      return "length is truncated or invalid";
    case RecordFault::kLengthRange:
      return "length is negative or exceeds the remaining bytes";
    case RecordFault::kAttributes:
      return "attributes are missing";
    case RecordFault::kTimestampDelta:
      return "timestamp delta is invalid";
    case RecordFault::kOffsetDelta:
      return "offset delta is invalid";
    case RecordFault::kKey:
      return "key length is invalid";
    case RecordFault::kValue:
      return "value length is invalid";
    case RecordFault::kHeaderCount:
      return "header count is truncated";
    case RecordFault::kHeaderCountRange:
      return "header count is negative or exceeds the remaining bytes";
    case RecordFault::kHeaderKey:
      return "header key length is invalid";
    case RecordFault::kHeaderKeyRange:
      return "header key length is negative or exceeds the remaining bytes";
    case RecordFault::kHeaderValue:
      return "header value length is invalid";
    case RecordFault::kNone:
    case RecordFault::kHeaderLimit:
    case RecordFault::kUnusedBytes:
      break;
  }
  ONCELOG_ASSERT(fault == RecordFault::kUnusedBytes);
  return "length is larger than its fields";
}

FieldCursor::LongNumber FieldCursor::long_number(std::span<const std::byte> bytes,
                                                 bool is_varlong) {
  ByteCursor cursor(bytes);
  const std::optional<std::int64_t> value =
      is_varlong ? cursor.varlong() : std::optional<std::int64_t>(cursor.varint());
  if (!value) return {};
  return {*value, bytes.size() - cursor.left()};
}

Result<ParsedRecord> take_record(ByteCursor& cursor, RecordRules rules,
                                 std::vector<RecordHeaderView>* headers,
                                 std::int32_t collected_max) {
  if (headers != nullptr) headers->clear();
  Result<ParsedRecord> out = ParsedRecord();
  FieldCursor fields(cursor.rest());
  const RecordFault fault = parse_record(fields, rules, *out, headers, collected_max);
  cursor = ByteCursor(fields.rest());
  if (fault != RecordFault::kNone) [[unlikely]] {
    out = fault == RecordFault::kHeaderLimit
              ? count_limit_error("headers", collected_max)
              : make_error(ErrorCode::kInvalidRecord, describe(fault));
  }
  return out;
}

Error count_limit_error(const char* items, std::int32_t limit) {
  return make_error(ErrorCode::kMessageTooLarge,
                    "batch exceeds the limit of " + std::to_string(limit) + ' ' + items);
}

void append_with_timestamp(std::vector<std::byte>& out, std::span<const std::byte> stored,
                           std::int64_t timestamp_delta) {
  ByteCursor record(stored);
  const auto length = record.varint();
  const auto attributes = record.byte();
  const auto old_delta = record.varlong();
  ONCELOG_ASSERT(length && attributes && old_delta);  // it was parsed before
  const std::span<const std::byte> rest = record.rest();
  const std::size_t body = 1 + varlong_bytes(timestamp_delta) + rest.size();
  ONCELOG_ASSERT(body <= std::numeric_limits<std::int32_t>::max());
  append_varint(out, static_cast<std::int32_t>(body));
  out.push_back(*attributes);
  append_varlong(out, timestamp_delta);
  out.insert(out.end(), rest.begin(), rest.end());
}

void append_record(std::vector<std::byte>& out, const ParsedRecord& record,
                   std::span<const RecordHeaderView> headers) {
  encode_record(out, record.timestamp_delta, record.offset_delta, record, headers);
}

}  // namespace oncelog
