// The UTF-8 encoder.
#pragma once

#include <cstdint>
#include <string>

namespace oncelog {

/// REQUIRES: `code_point` is at most U+10FFFF.
inline void append_utf8(std::uint32_t code_point, std::string& out) {
  if (code_point < 0x80) {
    out += static_cast<char>(code_point);
    return;
  }
  const unsigned continuations =
      1U + (code_point >= 0x800 ? 1U : 0U) + (code_point >= 0x10000 ? 1U : 0U);
  out += static_cast<char>((0xff80U >> continuations) | (code_point >> (6 * continuations)));
  for (unsigned left = continuations; left > 0; --left)
    out += static_cast<char>(0x80U | ((code_point >> (6 * (left - 1))) & 0x3fU));
}

}  // namespace oncelog
