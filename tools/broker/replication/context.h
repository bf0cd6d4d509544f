// What the replicas of a broker share.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "oncelog/io.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/replication/replica_manager.h"
#include "tools/broker/replication/rules/partition_state.h"
#include "tools/broker/replication/rules/throttle.h"

namespace oncelog::tools::broker {

class Fetchers;
class IsrUpdater;

/// Requests can keep a replica, and so this, after the manager is gone. A stopped replica uses only
/// the loop.
struct ReplicationContext {
  std::int64_t now_ms() const { return clock.monotonic_ns() / 1'000'000; }
  /// The pause after `failures` in a row. Most failures last only until metadata has spread.
  std::int64_t backoff_ms(int failures) const {
    const int halvings = std::clamp(kFailuresToLongestBackoff - failures, 0, 6);
    return std::max(options.replication.fetch_backoff_ms >> halvings, 1);
  }
  static constexpr int kFailuresToLongestBackoff = 7;

  Loop& loop;
  Clock& clock;
  const ReplicaManagerOptions options;
  BrokerStates brokers = {};
  Throttle leader_throttle = {};
  Throttle follower_throttle = {};
  Throttle repair_throttle = {};  ///< applies to all incomplete replicas
  ReplicationCounters counters = {};
  LeadershipListener leadership_changed = nullptr;
  Fetchers* fetchers = nullptr;
  IsrUpdater* isr_updater = nullptr;
};

}  // namespace oncelog::tools::broker
