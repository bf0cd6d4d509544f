// Quoting for the commands that the program prints or runs.
#pragma once

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>

namespace oncelog::tools {

/// Quotes a word for the shell if it needs that.
inline std::string shell_word(const std::string& word) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("/._-,:+=@").contains(static_cast<char>(c));
  };
  if (std::ranges::all_of(word, is_plain)) return word;
  std::string quoted = "'";
  for (const char c : word)
    quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + '\'';
}

}  // namespace oncelog::tools
