// All replicas of this broker, with the fetchers and AlterPartition requests that they share.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log.h"
#include "oncelog/object_store.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/options/replication_options.h"
#include "tools/broker/replication/replica.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class ControllerChannel;

class Fetchers;
class InSyncTimes;
class IsrUpdater;
class Network;

struct ReplicaManagerOptions {
  std::int32_t node_id = 0;
  std::int64_t broker_epoch = kUnknownBrokerEpoch;  ///< from this process's registration
  std::string listener = {};                        ///< inter.broker.listener.name
  ReplicationOptions replication = {};
  std::shared_ptr<Io> io = nullptr;  ///< required
  std::vector<Loop*> loops = {};     ///< the network loops; empty: only the main loop
  std::vector<std::shared_ptr<Network>> networks = {};  ///< one for each of them
  std::vector<std::string> data_dirs = {};
  std::shared_ptr<ObjectStore> bucket = nullptr;  ///< the store's
  const Store* store = nullptr;                   ///< required for tiered logs; used until `stop`
};

/// Called with true when a log has started an epoch as the leader, and with false as soon as that
/// epoch ends, also if the next one is this broker's again. It must not call the manager.
using LeadershipListener =
    std::function<void(const TopicPartition& partition, const std::shared_ptr<Log>& log,
                       LeaderEpoch epoch, bool is_leader)>;

using HealthListener = std::function<void(const std::vector<TopicPartition>&)>;

/// Counts since the start.
struct ReplicationCounters {
  std::int64_t isr_expansions = 0;
  std::int64_t isr_shrinks = 0;
  std::int64_t failed_isr_updates = 0;
  std::int64_t truncations = 0;
  std::int64_t replicated_bytes = 0;  ///< appended as a follower
  std::int64_t repaired_bytes = 0;    ///< the part that incomplete replicas appended
  std::int64_t committed_truncations = 0;
};

/// Create it once the metadata has this process's registration. Older metadata can name the broker
/// as the leader of records that it has since lost with its disk.
///
/// THREADS  the loop's.
class ReplicaManager {
 public:
  /// The loop outlives the logs, and the other references outlive the manager.
  ReplicaManager(Loop& loop, Clock& clock, Network& network, ControllerChannel& controller,
                 ReplicaManagerOptions options);
  ReplicaManager(const ReplicaManager&) = delete;
  ReplicaManager& operator=(const ReplicaManager&) = delete;
  /// Like `stop`, but without calling the listener.
  ~ReplicaManager();

  void set_leadership_listener(LeadershipListener listener);
  /// `listener` periodically gets the replicas whose health or withdrawal may have changed.
  void set_health_listener(HealthListener listener) { health_changed_ = std::move(listener); }
  /// Call before the first `apply`, and whenever a broker's record changes, before the partition
  /// changes of the same metadata.
  void brokers_changed(const ClusterMetadata& image);
  /// Reads the replication throttles. Call at the start, and whenever a setting of a broker or a
  /// topic changes.
  void configs_changed(const ClusterMetadata& image);
  /// Call when a log has been opened, and when its partition or its options have
  /// changed. Returns the same replica for the same log. The log has Visibility::kEmbedder and
  /// Durability::kDurable. `health` applies to a new replica.
  std::shared_ptr<Replica> apply(const std::shared_ptr<Log>& log, const TopicId& topic_id,
                                 PartitionState partition, ReplicaHealth health);
  /// Call before a log is deleted or closed, and when it goes offline. Ignores an unknown name.
  void remove(const TopicPartition& name);
  /// Removes all replicas, and ends all requests to other nodes. Later replicas start stopped.
  void stop();

  const std::map<TopicPartition, std::shared_ptr<Replica>>& replicas() const { return replicas_; }
  ReplicationCounters counters() const;
  const ReplicationOptions& options() const;

 private:
  void tick();
  std::set<std::string> open_names() const;

  const std::shared_ptr<ReplicationContext> context_;

  std::unique_ptr<Fetchers> fetchers_;
  std::shared_ptr<IsrUpdater> isr_updater_;
  std::unique_ptr<InSyncTimes> in_sync_times_;
  std::map<TopicPartition, std::shared_ptr<Replica>> replicas_;
  HealthListener health_changed_;
  ScopedTimer tick_;
};

}  // namespace oncelog::tools::broker
