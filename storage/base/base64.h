// Base64 (RFC 4648) in both alphabets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace oncelog {

enum class Base64 : std::uint8_t {
  kStandard,  ///< '+' and '/', padded with '='
  kUrl,       ///< '-' and '_', unpadded, as in Kafka's UUIDs
};

std::string encode_base64(std::span<const std::byte> bytes, Base64 form = Base64::kStandard);
/// Returns nothing if a character, the length or the padding is invalid. Unused bits in the last
/// character are ignored.
std::optional<std::vector<std::byte>> decode_base64(std::string_view text,
                                                    Base64 form = Base64::kStandard);

}  // namespace oncelog
