// Bugs that `torture cluster` must detect. Each changes messages, syncs or elections so that the
// cluster behaves as if a broker had the bug.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "tools/torture/check/violation.h"
#include "tools/torture/cluster/scenario.h"

namespace oncelog::tools::broker::simulation {

struct PlantedClusterFault {
  std::string_view name;
  std::string_view what;
  torture::Invariant found_by = torture::Invariant::kAcknowledgedLost;
  void (*tamper)(Packet& packet) = nullptr;
  void (*configure)(SimClusterOptions& options) = nullptr;
  std::optional<Theme> theme = {};  ///< if no other can show the bug
};

std::span<const PlantedClusterFault> planted_cluster_faults();
/// Null if there is none.
const PlantedClusterFault* find_planted_cluster_fault(std::string_view name);

}  // namespace oncelog::tools::broker::simulation
