// A file that exists only in memory, for bytes that a caller wants to pass to sendfile.
#pragma once

#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// Creates an empty, sparse file without a name. `File::path` returns `path`. If memfd_create is
/// refused, the file is in /dev/shm, or else in the directory of `path`.
Result<std::shared_ptr<File>> make_memory_file(const std::string& path);

}  // namespace oncelog
