// The metadata that the model of a KRaft controller keeps.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/messages/controller.h"
#include "tools/broker/protocol/wire.h"
#include "tools/common/metadata/acl.h"
#include "tools/common/metadata/scram_credential.h"

namespace oncelog::tools::broker::simulation {

using NodeId = std::int32_t;
using NodeIds = std::vector<NodeId>;
using ConfigValues = std::map<std::string, std::string>;

inline constexpr NodeId kNoNode = -1;
/// The directory of a replica whose broker has not chosen one yet.
inline constexpr TopicId kDirectoryNotChosen{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};

inline bool has_node(const NodeIds& nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}
inline NodeIds without_nodes(NodeIds nodes, const NodeIds& removed) {
  std::erase_if(nodes, [&](NodeId node) { return has_node(removed, node); });
  return nodes;
}

struct ModelPartition {
  NodeIds replicas = {};
  std::vector<TopicId> directories = {};  ///< one for each replica
  NodeIds isr = {};
  NodeIds elr = {};
  NodeIds last_known_leader = {};  ///< one node while there is no leader, otherwise empty
  NodeIds adding = {};
  NodeIds removing = {};
  NodeId leader = kNoNode;
  LeaderEpoch leader_epoch = 0;
  std::int32_t partition_epoch = 0;
  bool is_recovering = false;
  friend bool operator==(const ModelPartition&, const ModelPartition&) = default;
};

struct ModelTopic {
  TopicId id = {};
  ConfigValues config = {};
  std::vector<ModelPartition> partitions = {};
};

struct ModelBroker {
  struct Listener {
    std::string name;
    std::string host;
    std::int32_t port = 0;
    std::int16_t security_protocol = 0;
  };
  std::int64_t epoch = -1;  ///< the offset of its registration
  TopicId incarnation = {};
  std::vector<Listener> listeners = {};
  std::optional<std::string> rack = {};
  std::vector<TopicId> directories = {};  ///< those that are online
  std::vector<FeatureRange> features = {};
  bool is_fenced = true;
  bool is_stopping = false;  ///< in controlled shutdown

  bool is_active() const { return !is_fenced && !is_stopping; }
};

struct ControllerState {
  std::map<std::string, std::int16_t> features = {};
  ConfigValues broker_defaults = {};
  std::map<NodeId, ModelBroker> brokers = {};
  std::map<std::string, ModelTopic> topics = {};
  ProducerId next_producer_id = 0;
  std::map<Acl, TopicId> acls = {};  ///< with their ids
  ScramCredentials credentials = {};
};

}  // namespace oncelog::tools::broker::simulation
