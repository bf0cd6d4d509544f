// Gives new files the owner and mode of the files around them, for
// SystemIoOptions::inherit_ownership. A change that the process may not make is skipped.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "storage/io/path_guard.h"

namespace oncelog {

/// `fd` is the file or directory that the caller has just created at `at`. `path` is for errors.
Status inherit_from_directory(int fd, const PathAt& at, const std::string& path);
/// Call before renaming `from` over `to`. Does nothing unless both are regular files.
Status inherit_from_replaced(const PathAt& from, const PathAt& to, const std::string& path);

}  // namespace oncelog
