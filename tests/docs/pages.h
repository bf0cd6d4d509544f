// Reads pages and source files of the repository as text.
#pragma once

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/source_dir.h"

namespace oncelog::test::docs {

inline std::filesystem::path repository() {
  return ONCELOG_SOURCE_DIR;
}

/// A relative path starts at the repository. A missing file is empty.
inline std::string text_of(const std::filesystem::path& path) {
  std::ifstream in(repository() / path);
  std::ostringstream text;
  text << in.rdbuf();
  return std::move(text).str();
}

/// Every piece of `text` between `begin` and the next `end`.
inline std::vector<std::string> all_between(std::string_view text, std::string_view begin,
                                            std::string_view end) {
  std::vector<std::string> pieces;
  for (std::size_t at = text.find(begin); at != std::string_view::npos;) {
    const std::size_t from = at + begin.size();
    const std::size_t to = text.find(end, from);
    if (to == std::string_view::npos) break;
    pieces.emplace_back(text.substr(from, to - from));
    at = text.find(begin, to);
  }
  return pieces;
}

/// The first such piece; empty if there is none.
inline std::string between(std::string_view text, std::string_view begin, std::string_view end) {
  const auto pieces = all_between(text, begin, end);
  return pieces.empty() ? std::string{} : pieces.front();
}

}  // namespace oncelog::test::docs
