// Metadata: brokers, topics, partitions. DescribeCluster: the brokers alone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/operations.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct MetadataRequest {
  struct Topic {
    std::string name;
    TopicId id = {};
  };
  /// Null requests all topics, as does an empty list in version 0.
  std::optional<std::vector<std::string>> topics;
  bool auto_create = true;
  bool cluster_operations = false;
  bool topic_operations = false;
  std::vector<TopicId> ids = {};  ///< topics requested by id; `topics` is then not null
};
inline void describe(Wire& wire, MetadataRequest::Topic& it) {
  if (wire.version() >= 10) wire.uuid(it.id);
  wire.string_or_null(it.name, 10);
  wire.tags();
}
/// Names and ids share one array on the wire.
inline void describe_requested_topics(Wire& wire, MetadataRequest& it) {
  std::optional<std::vector<MetadataRequest::Topic>> entries;
  if (it.topics) {
    entries.emplace().reserve(it.topics->size() + it.ids.size());
    for (const std::string& name : *it.topics)
      entries->push_back({name});
    for (const TopicId& id : it.ids)
      entries->push_back({"", id});
  }
  wire.nullable_array(entries);
  if (!wire.is_reading() || !entries) return;
  it.topics.emplace();
  for (const MetadataRequest::Topic& entry : *entries) {
    if (entry.id == TopicId{}) {
      it.topics->push_back(entry.name);
    } else {
      it.ids.push_back(entry.id);
    }
  }
}
inline void describe(Wire& wire, MetadataRequest& it) {
  describe_requested_topics(wire, it);
  if (wire.version() >= 4) wire.boolean(it.auto_create);
  if (wire.version() >= 8 && wire.version() <= 10) wire.boolean(it.cluster_operations);
  if (wire.version() >= 8) wire.boolean(it.topic_operations);
  wire.tags();
}

/// A broker and how to reach it.
struct BrokerNode {
  std::int32_t node = 0;
  std::string host;
  std::int32_t port = 0;
  std::optional<std::string> rack;
  bool is_fenced = false;  ///< only in DescribeCluster
};
inline void describe(Wire& wire, BrokerNode& it) {
  wire.int32(it.node);
  wire.string(it.host);
  wire.int32(it.port);
  if (wire.version() >= 1) wire.nullable_string(it.rack);
  wire.tags();
}

struct MetadataResponse {
  struct Partition {
    KafkaError error = KafkaError::kNone;
    std::int32_t partition = 0;
    std::int32_t leader = -1;
    std::int32_t leader_epoch = -1;
    std::vector<std::int32_t> replicas;
    std::vector<std::int32_t> in_sync;
    std::vector<std::int32_t> offline;
  };
  struct Topic {
    KafkaError error = KafkaError::kNone;
    std::string name;
    bool internal = false;
    std::vector<Partition> partitions;
    std::int32_t operations = kOperationsOmitted;
    TopicId id = {};
  };
  std::vector<BrokerNode> brokers;
  std::optional<std::string> cluster_id;
  std::int32_t controller = -1;
  std::vector<Topic> topics;
  std::int32_t operations = kOperationsOmitted;
  KafkaError error = KafkaError::kNone;
};
inline void describe(Wire& wire, MetadataResponse::Partition& it) {
  wire.error(it.error);
  wire.int32(it.partition);
  wire.int32(it.leader);
  if (wire.version() >= 7) wire.int32(it.leader_epoch);
  wire.array(it.replicas);
  wire.array(it.in_sync);
  if (wire.version() >= 5) wire.array(it.offline);
  wire.tags();
}
inline void describe(Wire& wire, MetadataResponse::Topic& it) {
  wire.error(it.error);
  // Only a topic that was requested by id can have a null name.
  const bool may_lack_name =
      wire.is_reading() || it.id != TopicId{} || it.error == KafkaError::kUnknownTopicId;
  if (may_lack_name) {
    wire.string_or_null(it.name, 12);
  } else {
    wire.string(it.name);
  }
  if (wire.version() >= 10) wire.uuid(it.id);
  if (wire.version() >= 1) wire.boolean(it.internal);
  wire.array(it.partitions);
  if (wire.version() >= 8) wire.int32(it.operations);
  wire.tags();
}
inline void describe(Wire& wire, MetadataResponse& it) {
  if (wire.version() >= 3) describe_throttle(wire);
  wire.array(it.brokers);
  if (wire.version() >= 2) wire.nullable_string(it.cluster_id);
  if (wire.version() >= 1) wire.int32(it.controller);
  wire.array(it.topics);
  if (wire.version() >= 8 && wire.version() <= 10) wire.int32(it.operations);
  if (wire.version() >= 13) wire.error(it.error);
  wire.tags();
}

inline constexpr std::int8_t kBrokerEndpoints = 1;
inline constexpr std::int8_t kControllerEndpoints = 2;

struct DescribeClusterRequest {
  bool operations = false;
  std::int8_t endpoint_type = kBrokerEndpoints;
  bool include_fenced = false;
};
inline void describe(Wire& wire, DescribeClusterRequest& it) {
  wire.boolean(it.operations);
  if (wire.version() >= 1) wire.int8(it.endpoint_type);
  if (wire.version() >= 2) wire.boolean(it.include_fenced);
  wire.tags();
}

struct DescribeClusterResponse {
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message;
  std::string cluster_id;
  std::int32_t controller = -1;
  std::vector<BrokerNode> brokers;
  std::int32_t operations = kOperationsOmitted;
  std::int8_t endpoint_type = kBrokerEndpoints;
};
inline void describe(Wire& wire, DescribeClusterResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.nullable_string(it.message);
  if (wire.version() >= 1) wire.int8(it.endpoint_type);
  wire.string(it.cluster_id);
  wire.int32(it.controller);
  wire.array(it.brokers, [](Wire& fields, BrokerNode& node) {
    fields.int32(node.node);
    fields.string(node.host);
    fields.int32(node.port);
    fields.nullable_string(node.rack);
    if (fields.version() >= 2) fields.boolean(node.is_fenced);
    fields.tags();
  });
  wire.int32(it.operations);
  wire.tags();
}

}  // namespace oncelog::tools::broker
