// Imitates a busy machine, whose kernel writes dirty pages and commits the journal at any time.
#pragma once

#include <string>

#include "storage/sim/random.h"

namespace oncelog::crash_test {

/// Writes back a random file of `work`, or syncs a file of its own in `root`, which is on the same
/// file system. Files can disappear at any time, so it ignores errors.
void write_back_randomly(const std::string& work, const std::string& root, sim::Random& random);

}  // namespace oncelog::crash_test
