// The zig-zag variable-length integers used in records, and a bounds-checked byte cursor.
//
// FORMAT  Zig-zag encoding, then groups of 7 bits, lowest first, with the high bit set if more
// follow. At most 5 bytes for 32 bits and 10 for 64. Over-long encodings are accepted, but not a
// continuation bit in the last possible byte. Excess bits in a 5th byte are dropped, as in Kafka;
// excess bits in a 10th byte are rejected.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace oncelog {

inline constexpr std::size_t kVarintBytesMax = 5;
inline constexpr std::size_t kVarlongBytesMax = 10;

/// The size of the shortest encoding.
std::size_t varint_bytes(std::int32_t value) noexcept;
std::size_t varlong_bytes(std::int64_t value) noexcept;

/// Appends the shortest encoding.
void append_varint(std::vector<std::byte>& out, std::int32_t value);
void append_varlong(std::vector<std::byte>& out, std::int64_t value);

/// Reads values from the front of borrowed bytes. Every call returns nullopt if too few bytes
/// remain or the encoding is invalid; the position is then unspecified.
class ByteCursor {
 public:
  explicit ByteCursor(std::span<const std::byte> bytes) : rest_(bytes) {}

  std::size_t left() const noexcept { return rest_.size(); }
  std::span<const std::byte> rest() const noexcept { return rest_; }

  [[gnu::always_inline]] std::optional<std::int32_t> varint() {
    // Most varints of a record have one or two bytes.
    if (!rest_.empty() && (rest_.front() & std::byte{0x80}) == std::byte{0}) {
      const auto raw = std::to_integer<std::uint32_t>(rest_.front());
      rest_ = rest_.subspan(1);
      return static_cast<std::int32_t>((raw >> 1) ^ (0U - (raw & 1U)));
    }
    if (rest_.size() >= 2 && (rest_[1] & std::byte{0x80}) == std::byte{0}) {
      const auto raw = (std::to_integer<std::uint32_t>(rest_[0]) & 0x7fU) |
                       std::to_integer<std::uint32_t>(rest_[1]) << 7U;
      rest_ = rest_.subspan(2);
      return static_cast<std::int32_t>((raw >> 1) ^ (0U - (raw & 1U)));
    }
    return long_varint();
  }
  std::optional<std::int64_t> varlong();
  /// A varint without zig-zag encoding, as used for lengths in Kafka's flexible messages.
  std::optional<std::uint32_t> unsigned_varint();
  std::optional<std::byte> byte() {
    if (rest_.empty()) return std::nullopt;
    const std::byte out = rest_.front();
    rest_ = rest_.subspan(1);
    return out;
  }
  /// A view of the next `count` bytes, or nullopt if `count` is negative or exceeds the rest.
  std::optional<std::span<const std::byte>> bytes(std::int64_t count) {
    if (count < 0 || static_cast<std::uint64_t>(count) > rest_.size()) return std::nullopt;
    const auto out = rest_.first(static_cast<std::size_t>(count));
    rest_ = rest_.subspan(out.size());
    return out;
  }

 private:
  std::optional<std::int32_t> long_varint();
  std::optional<std::uint64_t> groups(std::size_t bytes_max);
  std::span<const std::byte> rest_;
};

}  // namespace oncelog
