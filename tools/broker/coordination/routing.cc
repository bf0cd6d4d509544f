// Maps a key to its internal partition, and a node id to its endpoint.
#include "tools/broker/coordination/routing.h"

#include "oncelog/coordinator_cluster.h"

#include "storage/base/assert.h"
#include "tools/broker/node/node.h"

namespace oncelog::tools::broker {

const ClusterOptions& cluster_options(const Node& broker) {
  const std::optional<ClusterOptions>& cluster = broker.options().cluster;
  ONCELOG_ASSERT(cluster.has_value());
  return *cluster;
}

std::optional<Endpoint> peer_endpoint(const Node& broker, std::int32_t node) {
  const std::optional<BrokerNode> live =
      live_broker(broker.image(), node, cluster_options(broker).inter_broker_listener);
  if (!live) return std::nullopt;
  return Endpoint{live->host, live->port};
}

std::string internal_topic(KeyType type) {
  if (type == KeyType::kSharePartition) return std::string(kShareStateTopic);
  return std::string(type == KeyType::kGroup ? kOffsetsTopic : kTransactionsTopic);
}

Result<KeyPlace> place_of(const ClusterMetadata& image, Coordination& coordination, KeyType type,
                          const std::string& key) {
  const std::string name = internal_topic(type);
  const std::int32_t count = coordination.partition_count(type);
  if (count == 0) return make_error(ErrorCode::kNotFound, name + " does not exist yet");
  ONCELOG_TRY_ASSIGN(const std::int32_t partition, coordinator_partition(key, count));
  const ClusterPartition* const state = image.find_partition(name, partition);
  return KeyPlace{partition, state == nullptr ? -1 : state->leader};
}

}  // namespace oncelog::tools::broker
