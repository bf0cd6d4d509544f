// Real directories: writes a simulated one to the disk, and removes them.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "tools/torture/crash_test/trace/file_tree.h"

namespace oncelog::crash_test {

/// Replaces `directory`. Keeps holes, hard links and modes, and for root also owners.
Status write_directory(const FileTree& tree, const std::string& directory);

/// Also removes subdirectories whose mode forbids it. A missing directory is not an error.
Status remove_directory(const std::string& directory);

}  // namespace oncelog::crash_test
