// Validates the individual records of an append.
#include "storage/format/record_check.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/varint.h"
#include "storage/format/batch_header.h"
#include "storage/format/codec.h"
#include "storage/format/record.h"
#include "storage/format/record_fields.h"

namespace oncelog {
namespace {

/// a - b, clamped to the int64 range.
std::int64_t saturating_difference(std::int64_t a, std::int64_t b) {
  std::int64_t out = 0;
  if (!__builtin_sub_overflow(a, b, &out)) return out;
  return b < 0 ? std::numeric_limits<std::int64_t>::max()
               : std::numeric_limits<std::int64_t>::min();
}

/// Counts invalid records, and lists the indexes of the first few.
class BadRecords {
 public:
  void add(std::int32_t index) {
    constexpr std::int32_t kNamedMax = 3;
    if (++count_ <= kNamedMax) names_ += (names_.empty() ? "" : ", ") + std::to_string(index);
  }
  bool any() const { return count_ > 0; }
  Error error(ErrorCode code, const char* what) const {
    return make_error(code, std::to_string(count_) + " records " + what + ", at index " + names_ +
                                (count_ > 3 ? ", ..." : ""));
  }

 private:
  std::int32_t count_ = 0;
  std::string names_;
};

Error bad_record(std::int32_t index, const std::string& what) {
  return make_error(ErrorCode::kInvalidRecord, "record " + std::to_string(index) + ": " + what);
}

Error bad_offset_delta(std::int32_t index, std::int32_t delta) {
  return bad_record(index, "offset delta is " + std::to_string(delta));
}

Error trailing_bytes_error(std::size_t bytes) {
  return make_error(ErrorCode::kInvalidRecord,
                    std::to_string(bytes) + " bytes follow the last record");
}

bool in_time_range(TimestampMs timestamp, const RecordCheckRules& rules) {
  return saturating_difference(rules.now_ms, timestamp) <= rules.before_max_ms &&
         saturating_difference(timestamp, rules.now_ms) <= rules.after_max_ms;
}

/// REQUIRES: `timestamp` is not `in_time_range`.
std::string describe_time_excess(TimestampMs timestamp, const RecordCheckRules& rules) {
  const bool is_ahead = timestamp > rules.now_ms;
  return "timestamp " + std::to_string(timestamp) + " is more than " +
         std::to_string(is_ahead ? rules.after_max_ms : rules.before_max_ms) +
         (is_ahead ? " ms after" : " ms before") + " the current time " +
         std::to_string(rules.now_ms);
}

}  // namespace

Result<CheckedRecords> check_leader_records(const RecordBatchView& batch,
                                            const RecordCheckRules& rules) {
  BatchHeader header = batch.header();
  CheckedRecords out;
  out.plain = batch.payload();
  const auto codec = codec_from_bits(header.codec_bits());
  ONCELOG_ASSERT(codec.has_value());  // the header was checked before
  if (*codec != Codec::kNone) {
    ONCELOG_TRY_ASSIGN(out.storage, decompress(*codec, batch.payload(),
                                               {.bytes_max = rules.limits.batch_bytes_max}));
    out.plain = out.storage;
  }
  if (header.timestamp_type() == TimestampType::kLogAppendTime &&
      (rules.timestamp_type == TimestampType::kLogAppendTime ||
       header.max_timestamp == kNoTimestamp)) {
    return make_error(ErrorCode::kInvalidTimestamp, "a producer must not set LogAppendTime");
  }
  // A CreateTime log clears the flag, as Kafka does, so readers see the records' own timestamps.
  header.attributes =
      static_cast<std::int16_t>(header.attributes & ~int{batch_attribute::kLogAppendTime});
  const bool time_checked = rules.client && rules.timestamp_type == TimestampType::kCreateTime;
  BadRecords without_key;
  BadRecords invalid_timestamp;
  TimestampMs first_invalid_ms = kNoTimestamp;
  std::int64_t header_count = 0;
  FieldCursor cursor(out.plain);
  for (std::int32_t i = 0; i < header.record_count; ++i) {
    ParsedRecord record;
    const RecordFault fault = parse_record(cursor, RecordRules::kStrict, record);
    if (fault != RecordFault::kNone) return bad_record(i, describe(fault));
    if (record.offset_delta != i) return bad_offset_delta(i, record.offset_delta);
    const TimestampMs timestamp = record_timestamp(header, record.timestamp_delta);
    header_count += record.header_count;
    if (i == 0) out.first_timestamp = timestamp;
    out.max_timestamp = std::max(out.max_timestamp, timestamp);
    if (rules.keys_required && !record.key) {
      without_key.add(i);
    } else if (time_checked && timestamp != kNoTimestamp && !in_time_range(timestamp, rules)) {
      if (!invalid_timestamp.any()) first_invalid_ms = timestamp;
      invalid_timestamp.add(i);
    }
  }
  if (cursor.left() != 0) return trailing_bytes_error(cursor.left());
  if (header.record_count > rules.limits.records_max) {
    return count_limit_error("records", rules.limits.records_max);
  }
  if (header_count > rules.limits.headers_max) {
    return count_limit_error("headers", rules.limits.headers_max);
  }
  if (invalid_timestamp.any()) {
    Error error =
        invalid_timestamp.error(ErrorCode::kInvalidTimestamp,
                                "have a timestamp outside message.timestamp.{before,after}.max.ms");
    error.message += ": " + describe_time_excess(first_invalid_ms, rules);
    return error;
  }
  if (without_key.any()) {
    return without_key.error(ErrorCode::kInvalidRecord, "have no key in a compacted log");
  }
  return out;
}

Status check_stored_records(const BatchHeader& header, std::span<const std::byte> records) {
  FieldCursor cursor(records);
  std::int32_t last_delta = -1;
  for (std::int32_t i = 0; i < header.record_count; ++i) {
    ParsedRecord record;
    const RecordFault fault = parse_record(cursor, RecordRules::kAsStored, record);
    if (fault != RecordFault::kNone) return bad_record(i, describe(fault));
    if (record.offset_delta <= last_delta || record.offset_delta > header.last_offset_delta)
      return bad_offset_delta(i, record.offset_delta);
    last_delta = record.offset_delta;
  }
  if (cursor.left() != 0) return trailing_bytes_error(cursor.left());
  return {};
}

std::vector<std::byte> rebase_timestamps(BatchHeader& header, const CheckedRecords& records) {
  std::vector<std::byte> out;
  if (header.base_timestamp == records.first_timestamp) {
    out.assign(records.plain.begin(), records.plain.end());
    return out;
  }
  out.reserve(records.plain.size());
  const auto shift = static_cast<std::uint64_t>(header.base_timestamp) -
                     static_cast<std::uint64_t>(records.first_timestamp);
  ByteCursor cursor(records.plain);
  for (std::int32_t i = 0; i < header.record_count; ++i) {
    const std::span<const std::byte> stored = cursor.rest();
    const auto record = take_record(cursor, RecordRules::kStrict, nullptr);
    ONCELOG_ASSERT(record.ok());  // they were checked before
    append_with_timestamp(
        out, stored.first(stored.size() - cursor.left()),
        static_cast<std::int64_t>(static_cast<std::uint64_t>(record->timestamp_delta) + shift));
  }
  header.base_timestamp = records.first_timestamp;
  return out;
}

}  // namespace oncelog
