// Damages the files of one replica, or those of its data directory, on a simulated disk.
#pragma once

#include <optional>
#include <string_view>

#include "tools/torture/cluster/run_context.h"

namespace oncelog::tools::broker::simulation {

/// Adds the kinds of damage to the run's faults, so that the report also lists those never drawn.
void declare_damage_kinds(RunContext& run);

/// Damages one or two files, and returns their replica; nothing if the disk has no suitable file.
/// While the broker runs, only segments and indexes are damaged. If `favoured` names a kind of
/// damage, that kind is tried first.
std::optional<TopicPartition> damage_replica(RunContext& run, BrokerMachine& machine,
                                             std::string_view favoured);

}  // namespace oncelog::tools::broker::simulation
