// Finds coordinators and other brokers in a cluster member's metadata.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "oncelog/result.h"

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/net/network.h"
#include "tools/broker/node/node.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// REQUIRES: `broker` is a member of a cluster.
const ClusterOptions& cluster_options(const Node& broker);
/// The inter-broker endpoint of `node`. Nothing if that broker is fenced or unknown.
std::optional<Endpoint> peer_endpoint(const Node& broker, std::int32_t node);

/// The topic that stores the keys of this type.
std::string internal_topic(KeyType type);

struct KeyPlace {
  std::int32_t partition = 0;  ///< of the internal topic
  std::int32_t leader = -1;
};
/// Errors:
/// - kNotFound: the internal topic does not exist.
/// - kInvalidArgument: `key` is not UTF-8.
Result<KeyPlace> place_of(const ClusterMetadata& image, Coordination& coordination, KeyType type,
                          const std::string& key);

}  // namespace oncelog::tools::broker
