// MD5. It is written here because the libraries of oncelog do not link OpenSSL.
#include "storage/s3/md5.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace oncelog::s3 {
namespace {

static_assert(std::endian::native == std::endian::little);

/// The integer part of 2^32 * |sin(i + 1)|.
constexpr std::array<std::uint32_t, 64> kSines{
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
    0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
    0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
    0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
    0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
    0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
    0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391};
constexpr std::array<int, 16> kRotations{7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21};

}  // namespace

void Md5::add_block() {
  const auto words = std::bit_cast<std::array<std::uint32_t, 16>>(block_);
  auto [a, b, c, d] = state_;
#pragma GCC unroll 64
  for (std::size_t i = 0; i < kSines.size(); ++i) {
    const std::size_t round = i / 16;
    const std::array<std::uint32_t, 4> mixed{(b & c) | (~b & d), (d & b) | (~d & c), b ^ c ^ d,
                                             c ^ (b | ~d)};
    const std::array<std::size_t, 4> word{i, 5 * i + 1, 3 * i + 5, 7 * i};
    const std::uint32_t sum = a + mixed[round] + kSines[i] + words[word[round] % 16];
    a = d;
    d = c;
    c = b;
    b += std::rotl(sum, kRotations[round * 4 + i % 4]);
  }
  state_ = {state_[0] + a, state_[1] + b, state_[2] + c, state_[3] + d};
}

void Md5::update(std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    const std::size_t used = size_ % kBlockBytes;
    const std::size_t count = std::min(bytes.size(), kBlockBytes - used);
    std::memcpy(block_.data() + used, bytes.data(), count);
    bytes = bytes.subspan(count);
    size_ += count;
    if (size_ % kBlockBytes == 0) add_block();
  }
}

std::array<std::byte, 16> Md5::finish() && {
  constexpr std::array<std::byte, kBlockBytes> kPadding{std::byte{0x80}};
  const auto bits = std::bit_cast<std::array<std::byte, 8>>(size_ * 8);
  update(std::span(kPadding).first(kBlockBytes - (size_ + bits.size()) % kBlockBytes));
  update(bits);
  return std::bit_cast<std::array<std::byte, 16>>(state_);
}

}  // namespace oncelog::s3
