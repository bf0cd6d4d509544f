// DescribeTopicPartitions: the metadata of topics in pages, with eligible leader replicas.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/operations.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// The first partition of a page.
struct PartitionCursor {
  std::string topic;
  std::int32_t partition = 0;
};
inline void describe(Wire& wire, std::optional<PartitionCursor>& it) {
  std::int8_t presence = it ? 1 : -1;
  wire.int8(presence);
  if (presence < 0) return;
  if (!it) it.emplace();
  wire.string(it->topic);
  wire.int32(it->partition);
  wire.tags();
}

struct DescribeTopicPartitionsRequest {
  std::vector<std::string> topics;  ///< empty: all
  std::int32_t partitions_max = 2000;
  std::optional<PartitionCursor> cursor = {};
};
inline void describe(Wire& wire, DescribeTopicPartitionsRequest& it) {
  wire.array(it.topics, [](Wire& fields, std::string& name) {
    fields.string(name);
    fields.tags();
  });
  wire.int32(it.partitions_max);
  describe(wire, it.cursor);
  wire.tags();
}

struct DescribeTopicPartitionsResponse {
  struct Partition {
    MetadataResponse::Partition state;
    std::vector<std::int32_t> eligible_leaders;
    std::vector<std::int32_t> last_known_leaders;
  };
  struct Topic {
    KafkaError error = KafkaError::kNone;
    std::string name;
    TopicId id = {};
    bool internal = false;
    std::vector<Partition> partitions;
    std::int32_t operations = kOperationsOmitted;
  };
  std::vector<Topic> topics;
  std::optional<PartitionCursor> next;
};
inline void describe(Wire& wire, DescribeTopicPartitionsResponse::Partition& it) {
  wire.error(it.state.error);
  wire.int32(it.state.partition);
  wire.int32(it.state.leader);
  wire.int32(it.state.leader_epoch);
  wire.array(it.state.replicas);
  wire.array(it.state.in_sync);
  wire.array(it.eligible_leaders);
  wire.array(it.last_known_leaders);
  wire.array(it.state.offline);
  wire.tags();
}
inline void describe(Wire& wire, DescribeTopicPartitionsResponse::Topic& it) {
  wire.error(it.error);
  wire.string(it.name);
  wire.uuid(it.id);
  wire.boolean(it.internal);
  wire.array(it.partitions);
  wire.int32(it.operations);
  wire.tags();
}
inline void describe(Wire& wire, DescribeTopicPartitionsResponse& it) {
  describe_throttle(wire);
  wire.array(it.topics);
  describe(wire, it.next);
  wire.tags();
}

}  // namespace oncelog::tools::broker
