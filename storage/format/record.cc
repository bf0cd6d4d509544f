// Parses and encodes one record of a v2 batch.
#include "storage/format/record.h"

#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

/// Out of line, so that the parser's success path stays short.
[[gnu::cold, gnu::noinline]] Failure malformed_record(const char* what) {
  return Failure(make_error(ErrorCode::kInvalidRecord, what));
}

// The optionals of the parser are not const. GCC would keep a const one in memory, and the copies
// would then take half of the parser's time.

/// Reads a varint length and that many bytes. A length of -1 means null.
Result<OptionalBytes> take_nullable(ByteCursor& cursor, RecordRules rules, const char* what) {
  auto length = cursor.varint();
  if (!length) return malformed_record(what);
  if (*length < 0) {
    if (*length != -1 && rules == RecordRules::kStrict) return malformed_record(what);
    return OptionalBytes{};
  }
  auto bytes = cursor.bytes(*length);
  if (!bytes) return malformed_record(what);
  return bytes;
}

std::string_view as_text(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::span<const std::byte> as_bytes(std::string_view text) {
  return std::as_bytes(std::span(text.data(), text.size()));
}

/// Returns the header count.
Result<std::int32_t> take_headers(ByteCursor& cursor, RecordRules rules,
                                  std::vector<RecordHeaderView>* headers,
                                  std::int32_t collected_max) {
  auto count = cursor.varint();
  if (!count) return malformed_record("header count is truncated");
  // Each header takes at least two bytes, so an inflated count is caught before any allocation.
  if (*count < 0 || static_cast<std::size_t>(*count) > cursor.left() / 2) {
    return malformed_record("header count is negative or exceeds the remaining bytes");
  }
  if (headers != nullptr) {
    if (*count > collected_max) return count_limit_error("headers", collected_max);
    headers->reserve(static_cast<std::size_t>(*count));
  }
  for (std::int32_t i = 0; i < *count; ++i) {
    auto key_length = cursor.varint();
    if (!key_length) return malformed_record("header key length is invalid");
    auto key = cursor.bytes(*key_length);
    if (!key)
      return malformed_record("header key length is negative or exceeds the remaining bytes");
    ONCELOG_TRY_ASSIGN(const OptionalBytes value,
                       take_nullable(cursor, rules, "header value length is invalid"));
    if (headers != nullptr) headers->push_back({as_text(*key), value});
  }
  return *count;
}

std::size_t nullable_bytes(const OptionalBytes& bytes) {
  if (!bytes) return 1;
  return varint_bytes(static_cast<std::int32_t>(bytes->size())) + bytes->size();
}

void append_nullable(std::vector<std::byte>& out, const OptionalBytes& bytes) {
  append_varint(out, bytes ? static_cast<std::int32_t>(bytes->size()) : -1);
  if (bytes) out.insert(out.end(), bytes->begin(), bytes->end());
}

}  // namespace

[[gnu::flatten]] Result<ParsedRecord> take_record(ByteCursor& cursor, RecordRules rules,
                                                  std::vector<RecordHeaderView>* headers,
                                                  std::int32_t collected_max) {
  if (headers != nullptr) headers->clear();
  auto length = cursor.varint();
  if (!length) return malformed_record("length is truncated or invalid");
  auto whole = cursor.bytes(*length);
  if (!whole) return malformed_record("length is negative or exceeds the remaining bytes");

  ByteCursor body(*whole);
  if (!body.byte()) return malformed_record("attributes are missing");
  ParsedRecord out;
  auto timestamp_delta = body.varlong();
  if (!timestamp_delta) return malformed_record("timestamp delta is invalid");
  out.timestamp_delta = *timestamp_delta;
  auto offset_delta = body.varint();
  if (!offset_delta) return malformed_record("offset delta is invalid");
  out.offset_delta = *offset_delta;
  ONCELOG_TRY_ASSIGN(out.key, take_nullable(body, rules, "key length is invalid"));
  ONCELOG_TRY_ASSIGN(out.value, take_nullable(body, rules, "value length is invalid"));
  ONCELOG_TRY_ASSIGN(out.header_count, take_headers(body, rules, headers, collected_max));
  if (body.left() != 0) return malformed_record("length is larger than its fields");
  return out;
}

Error count_limit_error(const char* items, std::int32_t limit) {
  return make_error(ErrorCode::kMessageTooLarge,
                    "batch exceeds the limit of " + std::to_string(limit) + ' ' + items);
}

TimestampMs record_timestamp(const BatchHeader& batch, std::int64_t timestamp_delta) {
  if (batch.timestamp_type() == TimestampType::kLogAppendTime) return batch.max_timestamp;
  return static_cast<TimestampMs>(static_cast<std::uint64_t>(batch.base_timestamp) +
                                  static_cast<std::uint64_t>(timestamp_delta));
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
  ONCELOG_ASSERT(headers.size() <= std::numeric_limits<std::int32_t>::max());
  const auto header_count = static_cast<std::int32_t>(headers.size());
  std::size_t body = 1 + varlong_bytes(record.timestamp_delta) + varint_bytes(record.offset_delta) +
                     nullable_bytes(record.key) + nullable_bytes(record.value) +
                     varint_bytes(header_count);
  for (const RecordHeaderView& header : headers) {
    body += nullable_bytes(as_bytes(header.key)) + nullable_bytes(header.value);
  }
  ONCELOG_ASSERT(body <= std::numeric_limits<std::int32_t>::max());

  if (out.capacity() == 0) out.reserve(kVarintBytesMax + body);
  append_varint(out, static_cast<std::int32_t>(body));
  const std::size_t body_begin = out.size();
  out.push_back(std::byte{0});
  append_varlong(out, record.timestamp_delta);
  append_varint(out, record.offset_delta);
  append_nullable(out, record.key);
  append_nullable(out, record.value);
  append_varint(out, header_count);
  for (const RecordHeaderView& header : headers) {
    append_nullable(out, as_bytes(header.key));
    append_nullable(out, header.value);
  }
  ONCELOG_ASSERT(out.size() - body_begin == body);
}

}  // namespace oncelog
