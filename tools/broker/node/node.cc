// Finds the address of a broker in the metadata image.
#include "tools/broker/node/node.h"

#include "tools/broker/topics/local_image.h"

namespace oncelog::tools::broker {

std::optional<BrokerNode> live_broker(const ClusterMetadata& image, std::int32_t node_id,
                                      const std::string& listener) {
  const ClusterBroker* const broker = image.find_broker(node_id);
  if (broker == nullptr || broker->is_fenced) return std::nullopt;
  auto endpoint = broker->endpoints.find(listener);
  if (endpoint == broker->endpoints.end()) endpoint = broker->endpoints.find(kAnyListener);
  if (endpoint == broker->endpoints.end()) return std::nullopt;
  return BrokerNode{node_id, endpoint->second.host, endpoint->second.port, broker->rack};
}

}  // namespace oncelog::tools::broker
