// Counts the descriptors of the process.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace oncelog {

/// Leaves out the files of segments in the `partition_directories`, most of which their store only
/// caches. 0 if /proc cannot be read.
std::size_t count_other_descriptors(const std::vector<std::string>& partition_directories);

}  // namespace oncelog
