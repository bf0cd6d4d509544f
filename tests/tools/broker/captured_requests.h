// Requests as real clients sent them, with their length in front.
#pragma once

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "tests/source_dir.h"

namespace oncelog::tools::broker {

/// In fuzz/corpus/fuzz_broker, as <client>_<api>_<version>_<n>; in the order of their names.
inline std::vector<std::filesystem::path> captured_files() {
  std::vector<std::filesystem::path> files;
  for (const auto& file : std::filesystem::directory_iterator(
           std::filesystem::path(ONCELOG_SOURCE_DIR) / "fuzz/corpus/fuzz_broker"))
    files.push_back(file.path());
  std::sort(files.begin(), files.end());
  return files;
}

inline std::vector<std::string> captured_requests() {
  std::vector<std::string> requests;
  for (const std::filesystem::path& path : captured_files()) {
    std::ifstream in(path, std::ios::binary);
    requests.emplace_back(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
  }
  return requests;
}

}  // namespace oncelog::tools::broker
