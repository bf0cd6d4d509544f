// One seed of the corruption workload, which corrupts files while compaction, retention,
// truncation, moves, backups and scrubs run, and starts these during each other.
//
// Corruption must be reported, and nothing may be derived from it. So a clone of the disk in which
// it is undone must hold exactly the committed records, whatever ran in between.
#pragma once

#include <cstdint>
#include <vector>

#include "tools/torture/sim/run.h"

namespace oncelog::torture {

/// Each step is drawn from its own seed, so removing one from a run does not change the others.
std::vector<std::uint64_t> draw_corruption_steps(std::uint64_t seed);
/// Counts its crash states in `Tally::corruption_states`. A run ends at its first violation.
RunResult run_corruption_workload(const RunOptions& options);

}  // namespace oncelog::torture
