// The coordinators of a cluster member.
//
// Clients get COORDINATOR_NOT_AVAILABLE, and retry, while the internal topic is being created or
// was refused, or while its partition is unreadable, is below min.insync.replicas, or replicates
// slower than offsets.commit.timeout.ms. A transactional Produce that cannot reach its coordinator
// gets NOT_ENOUGH_REPLICAS.
//
// During a network partition, a producer may send its commit to a coordinator that was replaced. It
// then gets a retriable error, where Kafka 4.4 can return the fatal INVALID_TXN_STATE.
#pragma once

#include <memory>

#include "oncelog/result.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/node/node.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class Forwarder;
class ProducerIdBlocks;

/// Coordinates the keys of the internal partitions whose leadership is reported to it. In data-only
/// mode those are only partitions of __transaction_state.
///
/// THREADS  the loop's. Destroying it drops all its timers and callbacks.
class ClusterCoordination : public Coordination {
 public:
  /// Call for every partition whose leadership starts, ends or gets a new epoch, also when its
  /// replica is removed or goes offline. A leader's log must already have `epoch`.
  virtual void leadership_changed(const TopicPartition& name, LeaderEpoch epoch,
                                  bool is_leader) = 0;
  /// Call after each change of the metadata, once `Node::topics()` reflects it.
  virtual void metadata_changed(const MetadataDelta& delta) = 0;
  /// Stops coordinating, and fails all waiting calls. Call it when replication stops.
  virtual void stop() = 0;
};

/// Opens no log and does not use the network. Blocks, so call it from `Broker::open`. The
/// references outlive the result, which reads `Node::image()` only on the loop. Errors: those of
/// OffsetStore::open and TransactionCoordinator::open.
Result<std::unique_ptr<ClusterCoordination>> open_cluster_coordination(
    Node& broker, const std::shared_ptr<Store>& store, ProducerIdBlocks& producer_ids,
    Forwarder& forwarder);

}  // namespace oncelog::tools::broker
