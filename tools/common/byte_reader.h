// Reads fixed-size fields from bytes that may be truncated.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>

#include "storage/base/varint.h"

namespace oncelog::tools {

/// Reads fields in order from borrowed bytes. After a read past the end, `ok` stays false and every
/// field reads as zero or empty, so a decoder needs no check per field.
class ByteReader {
 public:
  explicit ByteReader(std::span<const std::byte> bytes) : cursor_(bytes) {}

  bool ok() const { return ok_; }
  /// True if all bytes were read without a failure.
  bool is_complete() const { return ok_ && cursor_.left() == 0; }
  std::span<const std::byte> rest() const { return cursor_.rest(); }
  /// Records that a field has an invalid value.
  void fail() { ok_ = false; }

  /// A view of the next `count` bytes.
  std::span<const std::byte> bytes(std::uint64_t count) {
    if (ok_) {
      if (const auto field = cursor_.bytes(static_cast<std::int64_t>(count))) return *field;
    }
    fail();
    return {};
  }

  template <std::integral T>
  T big_endian() {
    std::uint64_t value = 0;
    for (const std::byte byte : bytes(sizeof(T)))
      value = value << 8U | std::to_integer<std::uint64_t>(byte);
    return static_cast<T>(value);
  }

  template <std::integral T>
  T little_endian() {
    const std::span<const std::byte> field = bytes(sizeof(T));
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < field.size(); ++i)
      value |= std::to_integer<std::uint64_t>(field[i]) << (8 * i);
    return static_cast<T>(value);
  }

 private:
  ByteCursor cursor_;
  bool ok_ = true;
};

}  // namespace oncelog::tools
