// Counts the descriptors of the process.
#pragma once

#include <cstddef>

namespace oncelog {

/// Leaves out the files of segments, most of which a store only caches. 0 if /proc cannot be read.
std::size_t count_other_descriptors();

}  // namespace oncelog
