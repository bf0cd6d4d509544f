// Creates the directories and files that other users must not read. The I/O interface takes no
// mode, so these calls set one where `files` is the operating system's file system.
//
// THREADS  any thread; calls block.
#pragma once

#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// For a data directory or a backup. As `FileSystem::make_directory`, but only the owner and the
/// group get permissions: by default 0770 less the umask.
Status make_private_directory(FileSystem& files, const std::string& path);

/// Creates a file of mode 0600 that no other user has ever been able to open. It may replace one.
Status create_private_file(FileSystem& files, const std::string& path);

}  // namespace oncelog
