// Gives a copy the owner, mode and times of its original, which the I/O interface cannot set.
#pragma once

#include <sys/stat.h>

#include <string>

#include "oncelog/result.h"

namespace oncelog::tools {

/// Includes the modification time, which retention uses for records without a timestamp. Skips a
/// missing file, and without root also the changes that are not permitted.
Status restore_attributes(const std::string& path, const struct stat& original);

}  // namespace oncelog::tools
