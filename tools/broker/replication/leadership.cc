// A single node leads every partition that it has a log for, in the log's own epoch.
#include "tools/broker/replication/leadership.h"

#include <algorithm>
#include <utility>

#include "tools/broker/node/node.h"
#include "tools/broker/replication/replica.h"

namespace oncelog::tools::broker {

KafkaError check_replica(const Partition* partition, LeaderEpoch client_epoch) {
  if (partition == nullptr) return KafkaError::kUnknownTopicOrPartition;
  if (!partition->log)
    return partition->trouble ? KafkaError::kKafkaStorageError : KafkaError::kNotLeaderOrFollower;
  if (const Replica* const replica = partition->replica.get()) {
    const auto lock = replica->lock();
    return replica->is_readable() ? replica->check_epoch(client_epoch)
                                  : replica->check_leader(client_epoch);
  }
  return client_epoch == kNoLeaderEpoch ? KafkaError::kNone
                                        : check_epoch(*partition->log, client_epoch);
}

KafkaError check_leader(const Partition* partition, LeaderEpoch client_epoch) {
  if (partition != nullptr && partition->replica)
    return partition->replica->check_leader(client_epoch);
  return check_replica(partition, client_epoch);
}

std::optional<LeaderEpoch> append_epoch(const Partition& partition) {
  if (!partition.replica) return std::nullopt;
  return partition.replica->leader_epoch();
}

KafkaError log_error(const Partition& partition, const Error& error) {
  const bool has_moved = error.code == ErrorCode::kFencedLeaderEpoch ||
                         error.code == ErrorCode::kUnknownLeaderEpoch ||
                         error.code == ErrorCode::kNotOpen;
  return partition.replica && has_moved ? KafkaError::kNotLeaderOrFollower : error_of(error);
}

LeaderHint hint_leader(Node& broker, const std::string& listener, const Partition& partition,
                       KafkaError error, std::vector<BrokerNode>& endpoints) {
  if (!needs_leader_hint(error)) return {};
  const ClusterPartition* const recorded =
      broker.image().find_partition(partition.name.topic, partition.name.partition);
  // While this broker starts its epoch, a hint would make the client retry without a pause.
  const bool is_starting = recorded != nullptr && recorded->leader == broker.options().node_id &&
                           check_leader(&partition) != KafkaError::kNone;
  if (recorded == nullptr || is_starting) return {};
  std::optional<BrokerNode> leader = live_broker(broker.image(), recorded->leader, listener);
  if (!leader) return {};
  const LeaderHint hint{leader->node, recorded->leader_epoch};
  if (std::ranges::count(endpoints, hint.leader, &BrokerNode::node) == 0)
    endpoints.push_back(*std::move(leader));
  return hint;
}

}  // namespace oncelog::tools::broker
