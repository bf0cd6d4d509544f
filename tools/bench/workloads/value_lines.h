// The benchmarks' record values as lines, for programs that cannot include the generator.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/result.h"

namespace oncelog::tools::bench {

/// Writes one cycle of values to the file `path`, each followed by a newline.
/// Errors:
/// - those of the file system.
Status save_value_lines(const std::string& path, std::int64_t value_bytes);

}  // namespace oncelog::tools::bench
