// One seed of the tiered workload: up to three replicas of a log, each with its own disk, share a
// bucket. Their reads must equal those of a log that keeps everything locally.
#pragma once

#include <cstdint>
#include <vector>

#include "tools/torture/sim/run.h"

namespace oncelog::torture {

/// Each step is drawn from its own seed, so removing one from a run does not change the others.
std::vector<std::uint64_t> draw_tiered_steps(std::uint64_t seed);
/// Counts the starts of replicas in `Tally::tiered_states`. A run ends at its first violation.
RunResult run_tiered_workload(const RunOptions& options);

}  // namespace oncelog::torture
