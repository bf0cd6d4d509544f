// The cluster, the workload and the kinds of faults that a seed selects.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/sim_bucket.h"

#include "storage/sim/random.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker::simulation {

inline constexpr std::int64_t kScrubIntervalMs = 1500;

/// The rarer kinds of scenario.
enum class Theme : std::uint8_t {
  kNone,
  /// All brokers crash after the first write of an epoch, which is corrupt on the only one that
  /// stays eligible.
  kCorruptNewEpoch,
  kTiered,           ///< the topics that are not compacted keep their history in a bucket
  kTieringSwitched,  ///< as kTiered, and one more topic turns that off and on
};

struct Scenario {
  Theme theme = Theme::kNone;
  std::string favoured_fault;
  SimClusterOptions cluster;
  std::int32_t replicas = 3;
  std::int32_t event_partitions = 1;
  std::int32_t order_partitions = 2;
  ConfigValues topic_config;
  std::shared_ptr<SimBucket> bucket;  ///< with a tiered theme, as are the next two
  ConfigValues tiered_config;
  bool loses_all_disks = false;  ///< after the final checks
  bool compacts_orders = false;
  std::vector<int> transaction_versions;  ///< one for each transactional producer
  std::int64_t pause_ms_max = 100;        ///< between a client's operations
  std::int64_t fault_phase_ms = 0;
  std::int64_t fault_interval_ms_max = 0;
  bool damages_files = false;  ///< the cluster then meets the conditions of
                               ///< docs/guides/cluster.md#damaged-replicas
  std::string description;
};

/// Without `theme`, the seed selects that too.
Scenario draw_scenario(sim::Random& random, std::optional<Theme> theme = std::nullopt);

}  // namespace oncelog::tools::broker::simulation
