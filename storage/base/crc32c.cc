// CRC-32C using isa-l, whose function takes an int length and omits the initial and final xor.
#include "storage/base/crc32c.h"

#include <isa-l/crc.h>

namespace oncelog {

std::uint32_t crc32c(std::span<const std::byte> bytes, std::uint32_t previous) noexcept {
  constexpr std::size_t kCallBytesMax = std::size_t{1} << 30;  // the length is an int
  std::uint32_t state = ~previous;
  while (!bytes.empty()) {
    const auto chunk = bytes.first(bytes.size() < kCallBytesMax ? bytes.size() : kCallBytesMax);
    // isa-l's parameter is not const, but it only reads.
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast)
    auto* data = const_cast<unsigned char*>(reinterpret_cast<const unsigned char*>(chunk.data()));
    state = crc32_iscsi(data, static_cast<int>(chunk.size()), state);
    bytes = bytes.subspan(chunk.size());
  }
  return ~state;
}

}  // namespace oncelog
