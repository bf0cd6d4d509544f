// Metadata: brokers, topics, partitions. DescribeCluster: the brokers alone.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// What a client may do is not known: nobody asked, or nothing is refused.
inline constexpr std::int32_t kOperationsOmitted = std::numeric_limits<std::int32_t>::min();

struct MetadataRequest {
  std::optional<std::vector<std::string>> topics;  ///< null: all; version 0: an empty list is
  bool auto_create = true;
  bool cluster_operations = false;
  bool topic_operations = false;
};
inline void describe(Wire& wire, MetadataRequest& it) {
  wire.nullable_array(it.topics);
  if (wire.version() >= 4) wire.boolean(it.auto_create);
  if (wire.version() >= 8) {
    wire.boolean(it.cluster_operations);
    wire.boolean(it.topic_operations);
  }
}

/// A broker and how to reach it.
struct BrokerNode {
  std::int32_t node = 0;
  std::string host;
  std::int32_t port = 0;
  std::optional<std::string> rack;
};
inline void describe(Wire& wire, BrokerNode& it, bool has_rack) {
  wire.int32(it.node);
  wire.string(it.host);
  wire.int32(it.port);
  if (has_rack) wire.nullable_string(it.rack);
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
  };
  std::vector<BrokerNode> brokers;
  std::optional<std::string> cluster_id;
  std::int32_t controller = -1;
  std::vector<Topic> topics;
  std::int32_t operations = kOperationsOmitted;
};
inline void describe(Wire& wire, MetadataResponse::Partition& it) {
  wire.error(it.error);
  wire.int32(it.partition);
  wire.int32(it.leader);
  if (wire.version() >= 7) wire.int32(it.leader_epoch);
  wire.array(it.replicas);
  wire.array(it.in_sync);
  if (wire.version() >= 5) wire.array(it.offline);
}
inline void describe(Wire& wire, MetadataResponse::Topic& it) {
  wire.error(it.error);
  wire.string(it.name);
  if (wire.version() >= 1) wire.boolean(it.internal);
  wire.array(it.partitions);
  if (wire.version() >= 8) wire.int32(it.operations);
}
inline void describe(Wire& wire, MetadataResponse& it) {
  if (wire.version() >= 3) describe_throttle(wire);
  wire.array(it.brokers, [](Wire& w, BrokerNode& node) { describe(w, node, w.version() >= 1); });
  if (wire.version() >= 2) wire.nullable_string(it.cluster_id);
  if (wire.version() >= 1) wire.int32(it.controller);
  wire.array(it.topics);
  if (wire.version() >= 8) wire.int32(it.operations);
}

struct DescribeClusterRequest {
  bool operations = false;
};
inline void describe(Wire& wire, DescribeClusterRequest& it) {
  wire.boolean(it.operations);
  wire.tags();
}

struct DescribeClusterResponse {
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message;
  std::string cluster_id;
  std::int32_t controller = -1;
  std::vector<BrokerNode> brokers;
  std::int32_t operations = kOperationsOmitted;
};
inline void describe(Wire& wire, DescribeClusterResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.string(it.cluster_id);
  wire.int32(it.controller);
  wire.array(it.brokers, [](Wire& w, BrokerNode& node) { describe(w, node, true); });
  wire.int32(it.operations);
  wire.tags();
}

}  // namespace oncelog::tools::broker
