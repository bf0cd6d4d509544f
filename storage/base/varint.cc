// Zig-zag variable-length integers: encoding, and decoding of more than one byte.
#include "storage/base/varint.h"

#include <algorithm>
#include <array>

#include "storage/base/varint_encoding.h"

namespace oncelog {
namespace {

constexpr std::uint64_t kPayloadMask = 0x7f;
constexpr unsigned kGroupBits = 7;

}  // namespace

std::size_t varint_bytes(std::int32_t value) noexcept {
  return encoded_varlong_bytes(value);
}
std::size_t varlong_bytes(std::int64_t value) noexcept {
  return encoded_varlong_bytes(value);
}
void append_varint(std::vector<std::byte>& out, std::int32_t value) {
  append_varlong(out, value);
}
void append_varlong(std::vector<std::byte>& out, std::int64_t value) {
  std::array<std::byte, kVarlongBytesMax> bytes{};
  out.insert(out.end(), bytes.data(), encode_varlong(value, bytes.data()));
}

std::optional<std::uint64_t> ByteCursor::groups(std::size_t bytes_max) {
  const std::size_t end = std::min(bytes_max, rest_.size());
  std::uint64_t raw = 0;
  for (std::size_t i = 0; i < end; ++i) {
    const auto group = std::to_integer<std::uint64_t>(rest_[i]);
    raw |= (group & kPayloadMask) << (kGroupBits * i);
    if ((group & 0x80U) != 0) continue;
    // The 10th byte holds only the last of the 64 bits.
    if (i + 1 == kVarlongBytesMax && group > 1) return std::nullopt;
    rest_ = rest_.subspan(i + 1);
    return raw;
  }
  return std::nullopt;
}

std::optional<std::uint32_t> ByteCursor::unsigned_varint() {
  const auto wide = groups(kVarintBytesMax);
  if (!wide) return std::nullopt;
  return static_cast<std::uint32_t>(*wide & 0xffffffffU);
}

std::optional<std::int32_t> ByteCursor::long_varint() {
  const auto raw = unsigned_varint();
  if (!raw) return std::nullopt;
  return static_cast<std::int32_t>((*raw >> 1) ^ (0U - (*raw & 1U)));
}

std::optional<std::int64_t> ByteCursor::varlong() {
  const auto raw = groups(kVarlongBytesMax);
  if (!raw) return std::nullopt;
  return static_cast<std::int64_t>((*raw >> 1) ^ (std::uint64_t{0} - (*raw & 1U)));
}

}  // namespace oncelog
