// MD5 (RFC 1321), for servers that check no other checksum of an upload.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace oncelog::s3 {

class Md5 {
 public:
  void update(std::span<const std::byte> bytes);
  std::array<std::byte, 16> finish() &&;

 private:
  static constexpr std::size_t kBlockBytes = 64;

  void add_block();

  std::array<std::uint32_t, 4> state_{0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
  std::array<std::byte, kBlockBytes> block_{};
  std::uint64_t size_ = 0;
};

}  // namespace oncelog::s3
