// Encodes the zig-zag integers of varint.h into memory that the caller has sized. An int32 has the
// same encoding as the int64 of its value, so these serve both widths.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

namespace oncelog {

constexpr std::uint64_t to_zig_zag(std::int64_t value) noexcept {
  return (static_cast<std::uint64_t>(value) << 1U) ^ (value < 0 ? ~std::uint64_t{0} : 0);
}

/// The size of the shortest encoding.
constexpr std::size_t encoded_varlong_bytes(std::int64_t value) noexcept {
  const std::uint64_t raw = to_zig_zag(value);
  return raw < 0x80 ? 1 : (static_cast<unsigned>(std::bit_width(raw)) + 6) / 7;
}

/// Writes the shortest encoding, and returns its end.
/// REQUIRES: `to` has room for `encoded_varlong_bytes(value)`.
inline std::byte* encode_varlong(std::int64_t value, std::byte* to) noexcept {
  std::uint64_t raw = to_zig_zag(value);
  for (; raw >= 0x80; raw >>= 7U)
    *to++ = static_cast<std::byte>(raw | 0x80U);
  *to++ = static_cast<std::byte>(raw);
  return to;
}

}  // namespace oncelog
