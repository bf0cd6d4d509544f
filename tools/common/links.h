// Resolves symbolic links in the directories that are given on the command line.
#pragma once

#include <string>

namespace oncelog::tools {

/// Follows links, so that a partition's parent is the directory with its checkpoints. Stops at a
/// link that is a data directory's own entry for a partition. Returns `path` unchanged if it has no
/// links or is not an existing directory.
std::string resolve_directory_links(const std::string& path);

}  // namespace oncelog::tools
