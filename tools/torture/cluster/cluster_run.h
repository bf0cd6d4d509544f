// One seed of `oncelog torture cluster`.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "tools/torture/cluster/findings.h"
#include "tools/torture/cluster/planted_cluster_faults.h"

namespace oncelog::tools::broker::simulation {

struct ClusterRunOptions {
  std::uint64_t seed = 1;
  const PlantedClusterFault* planted = nullptr;
  std::function<void(const std::string& line)> trace = nullptr;  ///< does not affect the run
  std::string_view favoured_fault = {};  ///< a kind that is injected more often than all others
};

/// Starts a cluster, runs clients under faults, lets it recover, and checks it throughout.
/// THREADS  any; runs share nothing.
Findings run_cluster_seed(const ClusterRunOptions& options);

}  // namespace oncelog::tools::broker::simulation
