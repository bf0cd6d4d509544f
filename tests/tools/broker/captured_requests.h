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

/// In fuzz/corpus/fuzz_broker, sorted by name. <client>_<api>_<version>_<n> holds one request, and
/// java_<api> holds requests in every version. sasl_<case> holds a login with placeholders
/// (sasl/fuzzed_login.h), which is not a client's capture.
inline std::vector<std::filesystem::path> captured_files() {
  std::vector<std::filesystem::path> files;
  for (const auto& file : std::filesystem::directory_iterator(
           std::filesystem::path(ONCELOG_SOURCE_DIR) / "fuzz/corpus/fuzz_broker"))
    files.push_back(file.path());
  std::sort(files.begin(), files.end());
  return files;
}

inline std::string read_captured(const std::filesystem::path& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

inline std::vector<std::string> captured_requests() {
  std::vector<std::string> requests;
  for (const std::filesystem::path& path : captured_files()) {
    if (path.filename().string().starts_with("sasl_")) continue;
    const std::string frames = read_captured(path);
    for (std::size_t at = 0; at < frames.size(); at += requests.back().size()) {
      std::size_t length = 0;
      for (const char byte : frames.substr(at, 4))
        length = length << 8 | static_cast<unsigned char>(byte);
      requests.push_back(frames.substr(at, 4 + length));
    }
  }
  return requests;
}

}  // namespace oncelog::tools::broker
