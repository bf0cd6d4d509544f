// The encoder of one record of a v2 batch. It is a template, so that the batch builder passes its
// text fields without converting them. `append_record` is the same encoder for bytes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <limits>
#include <optional>
#include <vector>

#include "storage/base/assert.h"
#include "storage/base/varint_encoding.h"

namespace oncelog {

/// Measures the fields that `RecordFieldWriter` writes.
struct RecordFieldCounter {
  std::size_t total = 0;

  void number(std::int64_t value) { total += encoded_varlong_bytes(value); }
  void bytes(const void* /*data*/, std::size_t size) { total += size; }
};

struct RecordFieldWriter {
  std::byte* at;

  void number(std::int64_t value) { at = encode_varlong(value, at); }
  void bytes(const void* data, std::size_t size) {
    if (size != 0) std::memcpy(at, data, size);  // an empty view may be null
    at += size;
  }
};

template <class Sink, class Bytes>
[[gnu::always_inline]] inline void put_record_field(Sink& sink, const Bytes& field) {
  sink.number(std::ssize(field));
  sink.bytes(field.data(), field.size());
}

template <class Sink, class Bytes>
[[gnu::always_inline]] inline void put_record_field(Sink& sink, const std::optional<Bytes>& field) {
  if (field) {
    put_record_field(sink, *field);
  } else {
    sink.number(-1);
  }
}

/// Passes all fields after the length to `sink`.
template <class Sink, class Record, class Headers>
[[gnu::always_inline]] inline void put_record_body(Sink& sink, std::int64_t timestamp_delta,
                                                   std::int32_t offset_delta, const Record& record,
                                                   const Headers& headers) {
  sink.number(0);  // the attributes: one byte with no bit set
  sink.number(timestamp_delta);
  sink.number(offset_delta);
  put_record_field(sink, record.key);
  put_record_field(sink, record.value);
  sink.number(std::ssize(headers));
  for (const auto& header : headers) {
    put_record_field(sink, header.key);
    put_record_field(sink, header.value);
  }
}

/// Adds `bytes` bytes to `out`, and returns the first. The capacity grows fourfold up to the
/// default batch.size, which saves most of the copies of a typical batch, and then doubles.
inline std::byte* extend_records(std::vector<std::byte>& out, std::size_t bytes) {
  constexpr std::size_t kSmallBytesMax = 16'384;
  const std::size_t size = out.size();
  if (bytes > out.capacity() - size) [[unlikely]] {
    const std::size_t needed = size + bytes;
    out.reserve(std::max({needed, 2 * size, size == 0 ? 0 : std::min(4 * needed, kSmallBytesMax)}));
  }
  out.resize(size + bytes);
  return out.data() + size;
}

/// Appends a record with the key and value of `record`.
/// REQUIRES: the record fits 2^31-1 bytes, and does not point into `out`.
template <class Record, class Headers>
[[gnu::always_inline]] inline void encode_record(std::vector<std::byte>& out,
                                                 std::int64_t timestamp_delta,
                                                 std::int32_t offset_delta, const Record& record,
                                                 const Headers& headers) {
  RecordFieldCounter body;
  put_record_body(body, timestamp_delta, offset_delta, record, headers);
  ONCELOG_ASSERT(body.total <= std::numeric_limits<std::int32_t>::max());
  const auto length = static_cast<std::int64_t>(body.total);
  RecordFieldWriter writer{extend_records(out, encoded_varlong_bytes(length) + body.total)};
  writer.number(length);
  put_record_body(writer, timestamp_delta, offset_delta, record, headers);
  ONCELOG_ASSERT(writer.at == out.data() + out.size());
}

}  // namespace oncelog
