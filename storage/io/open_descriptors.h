// Counts the descriptors of the process.
#pragma once

#include <cstddef>

namespace oncelog {

/// 0 if /proc cannot be read.
std::size_t count_open_descriptors();

}  // namespace oncelog
