// A read-only range of a file that holds no descriptor between calls.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "oncelog/file_system.h"

namespace oncelog {

/// Presents bytes [begin, end) of `path` as a file. Each read opens `path`; `stat` reports only the
/// size; calls that would modify the file fail. Borrows `files`.
std::shared_ptr<File> make_file_slice(FileSystem& files, std::string path, std::int64_t begin,
                                      std::int64_t end);

}  // namespace oncelog
