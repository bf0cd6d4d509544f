// The options of a cluster member's coordinators.
#pragma once

#include <cstdint>

namespace oncelog::tools::broker {

struct CoordinationOptions {
  /// offsets.commit.timeout.ms: limits a coordinator's wait for the replication of its records.
  std::int32_t commit_timeout_ms = 5'000;
  /// Limits the wait of a write for its producer's previous transaction. The client then retries.
  std::int32_t concurrent_wait_ms = 1'000;
  /// Between attempts to load a partition, or to delete the offsets of a deleted topic.
  std::int32_t retry_interval_ms = 1'000;
  /// group.coordinator.enable: false selects data-only mode whatever the features are.
  bool coordinates_groups = true;
};

}  // namespace oncelog::tools::broker
