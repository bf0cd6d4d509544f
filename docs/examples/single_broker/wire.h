// The encoding of Kafka's protocol. Integers are big-endian. "Flexible" versions of a request write
// lengths as varints, and end each structure with tagged fields.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace example {

inline constexpr std::size_t kRequestBytesMax = 8 << 20;
inline constexpr std::size_t kResponseBytesMax = 64 << 20;

/// Closes the connection.
struct BadRequest : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Reads a request. Every length is checked, and nothing is allocated by a claimed count.
struct Reader {
  std::span<std::byte> rest;
  bool flexible = false;

  std::span<std::byte> take(std::int64_t size) {
    if (size < 0 || size > std::ssize(rest)) throw BadRequest("a field exceeds the request");
    const std::span<std::byte> field = rest.first(static_cast<std::size_t>(size));
    rest = rest.subspan(field.size());
    return field;
  }
  std::uint64_t integer(std::int64_t size) {
    std::uint64_t value = 0;
    for (const std::byte byte : take(size))
      value = value << 8U | std::to_integer<std::uint64_t>(byte);
    return value;
  }
  bool flag() { return integer(1) != 0; }
  std::int16_t int16() { return static_cast<std::int16_t>(integer(2)); }
  std::int32_t int32() { return static_cast<std::int32_t>(integer(4)); }
  std::int64_t int64() { return static_cast<std::int64_t>(integer(8)); }
  std::int64_t varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 35; shift += 7) {
      const std::uint64_t byte = integer(1);
      value |= (byte & 127U) << shift;
      if (byte < 128) return static_cast<std::int64_t>(value);
    }
    throw BadRequest("a varint is too long");
  }
  /// The length of an array or of bytes; -1 for null.
  std::int64_t length() {
    const std::int64_t count = flexible ? varint() - 1 : int32();
    if (count < -1 || count > std::ssize(rest)) throw BadRequest("a length exceeds the request");
    return count;
  }
  std::optional<std::string> nullable_string() {
    const std::int64_t size = flexible ? length() : int16();
    if (size == -1) return std::nullopt;
    const std::span<std::byte> bytes = take(size);
    return std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  }
  std::string string() { return nullable_string().value_or(""); }
  void tags() {
    for (std::int64_t left = flexible ? varint() : 0; left > 0; --left) {
      varint();
      take(varint());
    }
  }
};

/// Builds a response. The functions can be chained.
struct Writer {
  std::vector<std::byte> bytes = {};
  bool flexible = false;

  Writer& raw(std::span<const std::byte> field) {
    if (bytes.size() + field.size() > kResponseBytesMax) throw BadRequest("too large a response");
    bytes.insert(bytes.end(), field.begin(), field.end());
    return *this;
  }
  Writer& integer(std::int64_t value, unsigned size) {
    while (size-- > 0) {
      const auto byte = static_cast<std::byte>(static_cast<std::uint64_t>(value) >> (8 * size));
      raw({&byte, 1});
    }
    return *this;
  }
  Writer& flag(bool value) { return integer(value ? 1 : 0, 1); }
  Writer& int16(std::int64_t value) { return integer(value, 2); }
  Writer& int32(std::int64_t value) { return integer(value, 4); }
  Writer& int64(std::int64_t value) { return integer(value, 8); }
  Writer& length(std::int64_t count) {
    if (!flexible) return int32(count);
    for (++count; count >= 128; count /= 128)
      integer(count % 128 + 128, 1);
    return integer(count, 1);
  }
  Writer& string(std::string_view text) {
    flexible ? length(std::ssize(text)) : int16(std::ssize(text));
    return raw(std::as_bytes(std::span(text)));
  }
  Writer& null_string() { return flexible ? length(-1) : int16(-1); }
  Writer& tags() { return flexible ? integer(0, 1) : *this; }
};

}  // namespace example
