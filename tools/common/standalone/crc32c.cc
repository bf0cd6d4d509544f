// CRC-32C by table, and by three interleaved streams of the crc32 instruction.
#include "tools/common/standalone/crc32c.h"

#include <array>
#include <cstddef>
#include <cstring>

#ifdef __x86_64__
#include <nmmintrin.h>
#endif

namespace oncelog::standalone {
namespace {

using CrcTable = std::array<std::uint32_t, 256>;

/// Maps byte number `position` of the register to its effect after `zero_bytes` zeros. The CRC is
/// linear, so the entries of single bits determine the others.
constexpr CrcTable make_crc_table(unsigned position, std::size_t zero_bytes) {
  constexpr std::uint32_t kPolynomial = 0x82f63b78;
  CrcTable table{};
  for (std::uint32_t bit = 1; bit < table.size(); bit *= 2) {
    std::uint32_t state = bit << (8 * position);
    for (std::size_t i = 0; i < 8 * zero_bytes; ++i)
      state = (state >> 1) ^ ((state & 1) * kPolynomial);
    for (std::uint32_t lower = 0; lower < bit; ++lower)
      table[bit + lower] = state ^ table[lower];
  }
  return table;
}

constexpr CrcTable kByteTable = make_crc_table(0, 1);

#ifdef __x86_64__
constexpr std::size_t kStreamBytes = 336;  // three streams fit in 1 KiB
constexpr std::array kStreamTables{make_crc_table(0, kStreamBytes), make_crc_table(1, kStreamBytes),
                                   make_crc_table(2, kStreamBytes),
                                   make_crc_table(3, kStreamBytes)};

/// The register after kStreamBytes zeros.
std::uint64_t skip_stream(std::uint64_t state) {
  return kStreamTables[0][state & 0xff] ^ kStreamTables[1][(state >> 8) & 0xff] ^
         kStreamTables[2][(state >> 16) & 0xff] ^ kStreamTables[3][(state >> 24) & 0xff];
}

std::uint64_t word_at(std::span<const unsigned char> bytes, std::size_t position) {
  std::uint64_t word = 0;
  std::memcpy(&word, &bytes[position], sizeof(word));
  return word;
}

/// The instruction takes three cycles, and one can start in every cycle.
[[gnu::target("sse4.2")]] std::uint32_t update_by_instruction(
    std::uint64_t state, std::span<const unsigned char> bytes) {
  for (; bytes.size() >= 3 * kStreamBytes; bytes = bytes.subspan(3 * kStreamBytes)) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t i = 0; i < kStreamBytes; i += 8) {
      state = _mm_crc32_u64(state, word_at(bytes, i));
      second = _mm_crc32_u64(second, word_at(bytes, i + kStreamBytes));
      third = _mm_crc32_u64(third, word_at(bytes, i + 2 * kStreamBytes));
    }
    state = skip_stream(skip_stream(state) ^ second) ^ third;
  }
  for (; bytes.size() >= 8; bytes = bytes.subspan(8))
    state = _mm_crc32_u64(state, word_at(bytes, 0));
  return update_crc32c_by_table(static_cast<std::uint32_t>(state), bytes);
}
#endif

}  // namespace

std::uint32_t update_crc32c_by_table(std::uint32_t state, std::span<const unsigned char> bytes) {
  for (const unsigned char byte : bytes)
    state = kByteTable[(state ^ byte) & 0xff] ^ (state >> 8);
  return state;
}

std::uint32_t update_crc32c(std::uint32_t state, std::span<const unsigned char> bytes) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("sse4.2")) return update_by_instruction(state, bytes);
#endif
  return update_crc32c_by_table(state, bytes);
}

}  // namespace oncelog::standalone
