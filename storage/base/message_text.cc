// Plurals, offset ranges and escaping.
#include "storage/base/message_text.h"

#include <algorithm>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

void append_hex_escape(std::string_view prefix, unsigned char byte, std::string& out) {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  out += prefix;
  out += kHexDigits[byte >> 4U];
  out += kHexDigits[byte & 15U];
}

}  // namespace

std::string plural_of(std::string_view noun) {
  std::string out(noun);
  if (noun.ends_with("ch") && !noun.ends_with("epoch")) return out.append("es");
  if (noun.ends_with("sh") || noun.ends_with('s') || noun.ends_with('x')) return out.append("es");
  if (noun.ends_with('y') && !noun.ends_with("ey") && !noun.ends_with("ay")) {
    out.pop_back();
    return out.append("ies");
  }
  return out.append("s");
}

std::string offset_range_text(std::int64_t first, std::int64_t last) {
  if (last < first) return "no offsets";
  if (last == first) return "offset " + std::to_string(first);
  return "offsets " + std::to_string(first) + " to " + std::to_string(last);
}

std::string log_range_text(std::int64_t log_start, std::int64_t log_end) {
  std::string out = log_end > log_start ? offset_range_text(log_start, log_end - 1) : "empty";
  return out.append(", log end offset ").append(std::to_string(log_end));
}

std::string escape_controls(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (true) {
    std::size_t plain = 0;
    while (plain < text.size() && text[plain] >= ' ' && text[plain] <= '~')
      ++plain;
    out += text.substr(0, plain);
    text.remove_prefix(plain);
    if (text.empty()) return out;
    const auto lead = static_cast<unsigned char>(text[0]);
    const std::size_t length = utf8_sequence_length(text);
    if (length == 0) {
      append_hex_escape("\\x", lead, out);
    } else if (lead == '\n' || lead == '\r' || lead == '\t') {
      out += lead == '\n' ? "\\n" : lead == '\r' ? "\\r" : "\\t";
    } else if (length == 1 || (lead == 0xc2 && static_cast<unsigned char>(text[1]) < 0xa0)) {
      append_hex_escape("\\u00", static_cast<unsigned char>(text[length - 1]), out);
    } else {
      out += text.substr(0, length);
    }
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
}

std::size_t utf8_sequence_length(std::string_view text) {
  ONCELOG_ASSERT(!text.empty());
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned char lead = byte(0);
  if (lead < 0x80) return 1;
  const std::size_t length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (lead < 0xc2 || lead > 0xf4 || text.size() < length) return 0;
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return 0;
  }
  // Over-long forms, surrogates and values above U+10FFFF.
  if (lead == 0xe0 && byte(1) < 0xa0) return 0;
  if (lead == 0xed && byte(1) > 0x9f) return 0;
  if (lead == 0xf0 && byte(1) < 0x90) return 0;
  if (lead == 0xf4 && byte(1) > 0x8f) return 0;
  return length;
}

}  // namespace oncelog
