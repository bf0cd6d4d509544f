// Values side by side, as they are in memory: for processes of one program that talk to each other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "tools/common/byte_reader.h"

namespace oncelog::torture {

class PackWriter {
 public:
  template <class T>
  void value(const T& value) {
    static_assert(std::is_trivially_copyable_v<T>);
    raw(std::as_bytes(std::span(&value, 1)));
  }
  void text(std::string_view text) {
    value(static_cast<std::uint32_t>(text.size()));
    raw(std::as_bytes(std::span(text)));
  }
  /// Without its length: at the end.
  void raw(std::span<const std::byte> bytes) {
    bytes_.insert(bytes_.end(), bytes.begin(), bytes.end());
  }
  std::vector<std::byte> take() { return std::exchange(bytes_, {}); }

 private:
  std::vector<std::byte> bytes_;
};

/// Takes them in the same order. REQUIRES: they are all there, since the writer was this program.
class PackReader {
 public:
  explicit PackReader(std::span<const std::byte> bytes) : in_(bytes) {}
  template <class T>
  T value() {
    static_assert(std::is_trivially_copyable_v<T>);
    T out{};
    std::memcpy(&out, take(sizeof(out)).data(), sizeof(out));
    return out;
  }
  template <class T>
  void read(T& into) {
    into = value<T>();
  }
  std::string text() {
    const std::span<const std::byte> bytes = take(value<std::uint32_t>());
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }
  std::span<const std::byte> rest() const { return in_.rest(); }

 private:
  std::span<const std::byte> take(std::size_t count) {
    const std::span<const std::byte> taken = in_.bytes(count);
    ONCELOG_ASSERT(in_.ok());
    return taken;
  }
  tools::ByteReader in_;
};

}  // namespace oncelog::torture
