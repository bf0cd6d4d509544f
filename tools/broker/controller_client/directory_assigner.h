// Reports to the controller which log directory holds a replica, with AssignReplicasToDirs.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "tools/broker/controller_client/controller_channel.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/messages/controller.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// Batches assignments, and retries each until the controller has recorded it or the replica no
/// longer exists. A replica with a wrong directory in the metadata cannot be elected.
class DirectoryAssigner {
 public:
  DirectoryAssigner(ControllerQuorum& quorum, BrokerEpochSource broker_epoch);

  /// Call whenever a local replica is opened or its metadata changes. Sends nothing if `state`
  /// already records `directory` for this broker, unless it `repeats`.
  void reconcile(const TopicId& topic, std::int32_t partition, const ClusterPartition& state,
                 const TopicId& directory, bool repeats = false);
  /// Whether the controller has acknowledged every assignment.
  bool is_idle() const { return wanted_.empty(); }

 private:
  using Key = std::pair<TopicId, std::int32_t>;

  void send();
  bool settle(const AssignReplicasToDirsResponse& response);

  const std::int32_t node_;
  const std::int64_t timeout_ms_;
  const BrokerEpochSource broker_epoch_;
  ControllerChannel channel_;
  std::map<Key, TopicId> wanted_;
  bool is_sending_ = false;
  ScopedTimer next_request_;
};

}  // namespace oncelog::tools::broker
