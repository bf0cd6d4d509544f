// What the replicas of a broker share.
//
// THREADS  One lock guards the context and all replicas, roles and fetchers, because the main loop
// applies metadata to them while the network loops report progress. It is held only for decisions
// in memory, never for a wait. Every public function of Replica and ReplicaManager takes it, and so
// does every callback, through `guard`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "oncelog/io.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/replication/replica_manager.h"
#include "tools/broker/replication/rules/partition_state.h"
#include "tools/broker/replication/rules/throttle.h"

namespace oncelog::tools::broker {

class ControllerQuorum;
class Fetchers;
class InSyncTimes;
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
  std::unique_lock<std::recursive_mutex> lock() const { return std::unique_lock(*mutex); }
  /// As `broker::guard`, and holds the lock for the call.
  template <class Owner, class Function>
  auto guard(std::weak_ptr<Owner> owner, Function function) const {
    return [shared = mutex,
            call = broker::guard(std::move(owner), std::move(function))](auto&&... arguments) {
      const std::lock_guard held(*shared);
      call(std::forward<decltype(arguments)>(arguments)...);
    };
  }
  /// Spreads partitions over loops and fetchers.
  static std::size_t slot_of(const TopicId& id, std::int32_t partition) {
    return id.back() + static_cast<std::size_t>(partition);
  }
  Loop& network_loop(std::size_t slot) const {
    return options.loops.empty() ? loop : *options.loops[slot % options.loops.size()];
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
  InSyncTimes* in_sync_times = nullptr;      ///< main loop only
  const ControllerQuorum* quorum = nullptr;  ///< main loop only
  std::shared_ptr<std::recursive_mutex> mutex = std::make_shared<std::recursive_mutex>();
};

}  // namespace oncelog::tools::broker
