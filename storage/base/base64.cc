// Base64 encoding and decoding.
#include "storage/base/base64.h"

#include <cstdint>

namespace oncelog {
namespace {

std::string_view base64_digits(Base64 form) {
  return form == Base64::kUrl ? "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
                              : "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
}

}  // namespace

std::string encode_base64(std::span<const std::byte> bytes, Base64 form) {
  const std::string_view digits = base64_digits(form);
  std::string out;
  out.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    const std::size_t left = bytes.size() - i;
    std::uint32_t group = std::to_integer<std::uint32_t>(bytes[i]) << 16;
    if (left > 1) group |= std::to_integer<std::uint32_t>(bytes[i + 1]) << 8;
    if (left > 2) group |= std::to_integer<std::uint32_t>(bytes[i + 2]);
    out += digits[group >> 18];
    out += digits[(group >> 12) & 63U];
    if (left > 1) out += digits[(group >> 6) & 63U];
    if (left > 2) out += digits[group & 63U];
  }
  if (form == Base64::kStandard) out.resize((out.size() + 3) / 4 * 4, '=');
  return out;
}

std::optional<std::vector<std::byte>> decode_base64(std::string_view text, Base64 form) {
  const std::string_view digits = base64_digits(form);
  const bool padded = form == Base64::kStandard;
  if (padded ? text.size() % 4 != 0 : text.size() % 4 == 1) return std::nullopt;
  std::size_t padding = 0;
  while (padded && padding < 2 && !text.empty() && text.back() == '=') {
    text.remove_suffix(1);
    ++padding;
  }
  std::vector<std::byte> out;
  out.reserve(text.size() / 4 * 3 + 2);
  std::uint32_t group = 0;
  unsigned bits = 0;
  for (const char c : text) {
    const std::size_t digit = digits.find(c);
    if (digit == std::string_view::npos) return std::nullopt;
    group = (group << 6) | static_cast<std::uint32_t>(digit);
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      out.push_back(static_cast<std::byte>((group >> bits) & 0xffU));
    }
  }
  return out;
}

}  // namespace oncelog
