// A file that exists only in memory, for bytes that a caller wants to pass to sendfile.
#pragma once

#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// Creates an empty, sparse file without a name. `path` is only what `File::path` returns.
Result<std::shared_ptr<File>> make_memory_file(const std::string& path);

}  // namespace oncelog
