// A buffered file that is written from start to end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"

namespace oncelog::tools::migrate {

class OutputFile {
 public:
  /// Truncates an existing file.
  static Result<OutputFile> create(FileSystem& files, const std::string& path);
  Status append(std::span<const std::byte> bytes);
  Status append(std::string_view characters) {
    return append(std::as_bytes(std::span(characters)));
  }
  /// Makes the content durable. The caller syncs the directory.
  Status finish();

 private:
  Status flush();

  std::shared_ptr<File> file_;
  std::vector<std::byte> buffer_;
  std::int64_t position_ = 0;
};

}  // namespace oncelog::tools::migrate
