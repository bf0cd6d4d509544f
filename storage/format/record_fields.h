// The parser of one record of a v2 batch. It is inline and reports a fault as an enumerator, so
// that a loop over records stays in registers. `take_record` is the same parser with a Result.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "storage/format/record.h"

namespace oncelog {

enum class RecordFault : std::uint8_t {
  kNone,
  kLength,
  kLengthRange,
  kAttributes,
  kTimestampDelta,
  kOffsetDelta,
  kKey,
  kValue,
  kHeaderCount,
  kHeaderCountRange,
  kHeaderKey,
  kHeaderKeyRange,
  kHeaderValue,
  kUnusedBytes,
  kHeaderLimit,  ///< the record may be valid, but has more headers than may be collected
};

/// Names the invalid field. REQUIRES: the fault is neither kNone nor kHeaderLimit.
const char* describe(RecordFault fault);

/// Reads fields from the front of borrowed bytes. After a call has returned false, the position is
/// unspecified.
class FieldCursor {
 public:
  explicit FieldCursor(std::span<const std::byte> bytes)
      : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  std::size_t left() const { return static_cast<std::size_t>(end_ - at_); }
  std::span<const std::byte> rest() const { return {at_, end_}; }

  /// A varint or a varlong, according to the type.
  template <class Integer>
  [[gnu::always_inline]] bool number(Integer& out) {
    if (at_ == end_) [[unlikely]]
      return false;
    auto raw = std::to_integer<std::uint32_t>(at_[0]);
    if (raw < kContinues) {
      at_ += 1;
    } else if (left() >= 2 && std::to_integer<std::uint32_t>(at_[1]) < kContinues) [[likely]] {
      raw = (raw - kContinues) | std::to_integer<std::uint32_t>(at_[1]) << 7U;
      at_ += 2;
    } else {
      const LongNumber read = long_number(rest(), sizeof(Integer) == sizeof(std::int64_t));
      out = static_cast<Integer>(read.value);
      at_ += read.bytes;
      return read.bytes != 0;
    }
    out = static_cast<std::int32_t>((raw >> 1U) ^ (0U - (raw & 1U)));
    return true;
  }

  [[gnu::always_inline]] bool bytes(std::int32_t count, std::span<const std::byte>& out) {
    // A negative count becomes larger than any buffer.
    const auto size = static_cast<std::size_t>(std::int64_t{count});
    if (size > left()) [[unlikely]]
      return false;
    out = {at_, size};
    at_ += size;
    return true;
  }

  /// A length and that many bytes. A length of -1 means null.
  [[gnu::always_inline]] bool nullable(RecordRules rules, OptionalBytes& out) {
    std::int32_t length = 0;
    if (!number(length)) return false;
    if (length >= 0) return bytes(length, out.emplace());
    out.reset();
    return length == -1 || rules == RecordRules::kAsStored;
  }

 private:
  static constexpr std::uint32_t kContinues = 0x80;

  struct LongNumber {
    std::int64_t value = 0;
    std::size_t bytes = 0;  ///< 0 if the encoding is truncated or invalid
  };
  /// Static, so that the cursor's address is not taken.
  static LongNumber long_number(std::span<const std::byte> bytes, bool is_varlong);

  const std::byte* at_;
  const std::byte* end_;
};

/// Reads the headers of a record. See `parse_record`.
[[gnu::always_inline]] inline RecordFault parse_record_headers(
    FieldCursor& body, RecordRules rules, std::int32_t& count,
    std::vector<RecordHeaderView>* headers, std::int32_t collected_max) {
  if (!body.number(count)) return RecordFault::kHeaderCount;
  // Each header takes at least two bytes, so an inflated count is caught before any allocation.
  if (count < 0 || static_cast<std::size_t>(count) > body.left() / 2)
    return RecordFault::kHeaderCountRange;
  if (headers != nullptr && count > collected_max) return RecordFault::kHeaderLimit;
  if (count == 0) return RecordFault::kNone;
  if (headers != nullptr) headers->reserve(static_cast<std::size_t>(count));
  for (std::int32_t i = 0; i < count; ++i) {
    std::int32_t key_length = 0;
    std::span<const std::byte> key;
    if (!body.number(key_length)) return RecordFault::kHeaderKey;
    if (!body.bytes(key_length, key)) return RecordFault::kHeaderKeyRange;
    RecordHeaderView unused;
    RecordHeaderView& header = headers != nullptr ? headers->emplace_back() : unused;
    header.key = {reinterpret_cast<const char*>(key.data()), key.size()};
    if (!body.nullable(rules, header.value)) return RecordFault::kHeaderValue;
  }
  return RecordFault::kNone;
}

/// Reads one record into `out`. Always validates its headers, and appends them to `headers` unless
/// that is null.
[[gnu::always_inline]] inline RecordFault parse_record(
    FieldCursor& records, RecordRules rules, ParsedRecord& out,
    std::vector<RecordHeaderView>* headers = nullptr, std::int32_t collected_max = 0) {
  std::int32_t length = 0;
  std::span<const std::byte> whole;
  if (!records.number(length)) return RecordFault::kLength;
  if (!records.bytes(length, whole)) return RecordFault::kLengthRange;
  if (whole.empty()) return RecordFault::kAttributes;
  FieldCursor body(whole.subspan(1));
  if (!body.number(out.timestamp_delta)) return RecordFault::kTimestampDelta;
  if (!body.number(out.offset_delta)) return RecordFault::kOffsetDelta;
  if (!body.nullable(rules, out.key)) return RecordFault::kKey;
  if (!body.nullable(rules, out.value)) return RecordFault::kValue;
  const RecordFault fault =
      parse_record_headers(body, rules, out.header_count, headers, collected_max);
  if (fault != RecordFault::kNone) return fault;
  return body.left() == 0 ? RecordFault::kNone : RecordFault::kUnusedBytes;
}

}  // namespace oncelog
