// An advisory lock on a directory itself, which needs no file in it. All functions block briefly.
#pragma once

#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog {

/// Takes an exclusive flock, which lasts until the descriptor is closed. Returns nothing if the
/// file system cannot lock directories, or if the kernel does not find the directory `expected` at
/// this absolute path, because a FileSystem has mapped it to another one.
/// Errors: kLocked if another descriptor has the lock; a shortage of descriptors.
Result<std::optional<UniqueFd>> lock_directory(const std::string& path, const FileStat& expected);

/// The real path that a symbolic link leads to. Nothing if `path` is not such a link.
std::optional<std::string> link_target(const std::string& path);

}  // namespace oncelog
