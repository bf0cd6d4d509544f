// Maps a key to its internal partition, and a node id to its endpoint.
#include "tools/broker/coordination/routing.h"

#include "oncelog/coordinator_cluster.h"

#include "tools/broker/broker.h"
#include "tools/broker/cluster/member.h"

namespace oncelog::tools::broker {

const ClusterOptions& cluster_options(const Broker& broker) {
  return *broker.options().cluster;  // NOLINT(bugprone-unchecked-optional-access): see REQUIRES
}

std::optional<Endpoint> peer_endpoint(const Broker& broker, std::int32_t node) {
  const std::optional<BrokerNode> live =
      broker.cluster()->live_broker(node, cluster_options(broker).inter_broker_listener);
  if (!live) return std::nullopt;
  return Endpoint{live->host, live->port};
}

std::string internal_topic(KeyType type) {
  return std::string(type == KeyType::kGroup ? kOffsetsTopic : kTransactionsTopic);
}

Result<KeyPlace> place_of(const ClusterMetadata& image, KeyType type, const std::string& key) {
  const std::string name = internal_topic(type);
  const auto topic = image.topics.find(name);
  if (topic == image.topics.end() || topic->second.partitions.empty())
    return make_error(ErrorCode::kNotFound, name + " does not exist yet");
  const auto count = static_cast<std::int32_t>(topic->second.partitions.size());
  ONCELOG_TRY_ASSIGN(const std::int32_t partition, coordinator_partition(key, count));
  const ClusterPartition* const state = image.find_partition(name, partition);
  return KeyPlace{partition, state == nullptr ? -1 : state->leader};
}

}  // namespace oncelog::tools::broker
