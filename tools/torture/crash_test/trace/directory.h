// Real directories: writes a simulated one to the disk, lists and removes them.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/crash_test/trace/file_tree.h"

namespace oncelog::crash_test {

/// Replaces `directory`. Keeps holes, hard links and modes, and for root also owners.
Status write_directory(const FileTree& tree, const std::string& directory);

/// The relative paths of all entries but sockets, sorted. Does not follow symbolic links.
Result<std::vector<std::string>> list_directory(const std::string& directory);

/// Also removes read-only subdirectories. A missing directory is not an error.
Status remove_directory(const std::string& directory);

}  // namespace oncelog::crash_test
