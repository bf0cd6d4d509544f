// Resolves symbolic links in the directories that are given on the command line.
#pragma once

#include <string>

#include "oncelog/result.h"

namespace oncelog::tools {

/// Follows links, so that a partition's parent is the directory with its checkpoints. Stops at a
/// link that is a data directory's own entry for a partition. Returns `path` unchanged if it has no
/// links, is not an existing directory, or has a link that root must not follow.
std::string resolve_directory_links(const std::string& path);

/// Fails if the way into `directory`, which need not exist, has a link that root must not follow.
/// For calls that cannot use a PathGuard; the links can still change afterwards.
Status check_links_into(const std::string& directory);

/// Fails if the absolute path `destination` is below `source`, by name or through links, and
/// `source` has the checkpoints or meta.properties of a data directory.
Status require_outside_data_dir(const std::string& destination, const std::string& source);

}  // namespace oncelog::tools
