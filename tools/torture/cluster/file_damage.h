// Damages one file, partition directory or journal on a simulated disk.
#pragma once

#include <optional>
#include <string_view>

#include "tools/torture/cluster/run_context.h"

namespace oncelog::tools::broker::simulation {

/// Adds the kinds of damage to the run's faults, so that the report also lists those never drawn.
void declare_damage_kinds(RunContext& run);

/// Returns the kind, or nothing if the disk has no suitable file. While the broker runs, only
/// segments and indexes are damaged.
std::optional<std::string_view> damage_files(RunContext& run, BrokerMachine& machine);

}  // namespace oncelog::tools::broker::simulation
