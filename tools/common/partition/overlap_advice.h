// The steps that resolve overlapping segments without losing records.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog::tools {

/// Compares the records of overlapping segments, and returns one step per overlap, in the order in
/// which to take them. No step deletes a file. Errors: those of reading the segments.
Result<std::vector<std::string>> steps_for_overlaps(FileSystem& files,
                                                    const std::string& directory);

}  // namespace oncelog::tools
