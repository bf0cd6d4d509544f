// Java's string hash, from UTF-8.
#include "txn/records/name_partition.h"

#include <array>
#include <cstddef>
#include <limits>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

constexpr std::uint32_t kSupplementary = 0x10000;  // the first code point with two UTF-16 units
constexpr std::uint32_t kLastCharacter = 0x10FFFF;

/// Removes and returns the first code point. Returns nullopt if it is truncated, overlong, a
/// surrogate or above U+10FFFF.
std::optional<std::uint32_t> take_character(std::string_view& text) {
  ONCELOG_ASSERT(!text.empty());
  const auto first = static_cast<unsigned char>(text.front());
  std::size_t bytes = 1;
  if (first >= 0xF0) {
    bytes = 4;
  } else if (first >= 0xE0) {
    bytes = 3;
  } else if (first >= 0xC0) {
    bytes = 2;
  } else if (first >= 0x80) {
    return std::nullopt;
  }
  if (text.size() < bytes || first >= 0xF8) return std::nullopt;
  std::uint32_t character = bytes == 1 ? first : first & (0x7FU >> bytes);
  for (std::size_t i = 1; i < bytes; ++i) {
    const auto next = static_cast<unsigned char>(text[i]);
    if ((next & 0xC0U) != 0x80U) return std::nullopt;
    character = (character << 6) | (next & 0x3FU);
  }
  constexpr std::array<std::uint32_t, 5> kSmallest{0, 0, 0x80, 0x800, kSupplementary};
  const bool surrogate = character >= 0xD800 && character < 0xE000;
  if (character < kSmallest[bytes] || character > kLastCharacter || surrogate) return std::nullopt;
  text.remove_prefix(bytes);
  return character;
}

}  // namespace

std::optional<std::int32_t> java_hash(std::string_view utf8) {
  std::uint32_t hash = 0;  // wraps as Java's int does
  while (!utf8.empty()) {
    const std::optional<std::uint32_t> character = take_character(utf8);
    if (!character) return std::nullopt;
    if (*character < kSupplementary) {
      hash = 31 * hash + *character;
      continue;
    }
    const std::uint32_t beyond = *character - kSupplementary;
    hash = 31 * hash + (0xD800 + (beyond >> 10));
    hash = 31 * hash + (0xDC00 + (beyond & 0x3FFU));
  }
  return static_cast<std::int32_t>(hash);
}

std::optional<std::int32_t> partition_of_name(std::string_view name, std::int32_t partitions) {
  ONCELOG_ASSERT(partitions > 0);
  const std::optional<std::int32_t> hash = java_hash(name);
  if (!hash) return std::nullopt;
  // INT32_MIN has no absolute value, and Kafka maps it to 0.
  if (*hash == std::numeric_limits<std::int32_t>::min()) return 0;
  return (*hash < 0 ? -*hash : *hash) % partitions;
}

}  // namespace oncelog
