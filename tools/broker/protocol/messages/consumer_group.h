// ConsumerGroupHeartbeat and ConsumerGroupDescribe: the consumer protocol of KIP-848.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/operations.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct PartitionsById {
  TopicId id = {};
  std::vector<std::int32_t> partitions = {};
};
inline void describe(Wire& wire, PartitionsById& it) {
  wire.uuid(it.id);
  wire.array(it.partitions);
  wire.tags();
}

inline constexpr std::int32_t kJoinEpoch = 0;
inline constexpr std::int32_t kLeaveEpoch = -1;
/// A static member leaves, and its partitions are kept for its successor.
inline constexpr std::int32_t kStaticLeaveEpoch = -2;

/// A null field has not changed since the member's previous heartbeat.
struct ConsumerHeartbeatRequest {
  std::string group;
  std::string member;  ///< in version 0, the coordinator chooses it
  std::int32_t epoch = kJoinEpoch;
  std::optional<std::string> instance = {};
  std::optional<std::string> rack = {};
  std::int32_t rebalance_timeout_ms = -1;  ///< -1: unchanged
  std::optional<std::vector<std::string>> topics = {};
  std::optional<std::string> pattern = {};
  std::optional<std::string> assignor = {};
  std::optional<std::vector<PartitionsById>> owned = {};
};
inline void describe(Wire& wire, ConsumerHeartbeatRequest& it) {
  wire.string(it.group);
  wire.string(it.member);
  wire.int32(it.epoch);
  wire.nullable_string(it.instance);
  wire.nullable_string(it.rack);
  wire.int32(it.rebalance_timeout_ms);
  wire.nullable_array(it.topics);
  if (wire.version() >= 1) wire.nullable_string(it.pattern);
  wire.nullable_string(it.assignor);
  wire.nullable_array(it.owned);
  wire.tags();
}

struct ConsumerHeartbeatResponse {
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::optional<std::string> member = {};
  std::int32_t epoch = 0;
  std::int32_t interval_ms = 0;
  std::optional<std::vector<PartitionsById>> assignment = {};  ///< null: unchanged
};
inline void describe(Wire& wire, ConsumerHeartbeatResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.nullable_string(it.member);
  wire.int32(it.epoch);
  wire.int32(it.interval_ms);
  wire.nullable_struct(it.assignment, [](Wire& fields, std::vector<PartitionsById>& topics) {
    fields.array(topics);
    fields.tags();
  });
  wire.tags();
}

struct ConsumerDescribeRequest {
  std::vector<std::string> groups;
  bool operations = false;
};
inline void describe(Wire& wire, ConsumerDescribeRequest& it) {
  wire.array(it.groups);
  wire.boolean(it.operations);
  wire.tags();
}

struct ConsumerDescribeResponse {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    std::optional<std::string> rack;
    std::int32_t epoch = 0;
    std::string client_id;
    std::string client_host;
    std::vector<std::string> topics;
    std::optional<std::string> pattern;
    std::vector<ByTopic<std::int32_t>> assignment;
    std::vector<ByTopic<std::int32_t>> target;
    std::int8_t type = -1;  ///< 0: classic, 1: consumer
  };
  struct Group {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::string name = {};
    std::string state = {};
    std::int32_t epoch = 0;
    std::int32_t target_epoch = 0;
    std::string assignor = {};
    std::vector<Member> members = {};
    std::int32_t operations = kOperationsOmitted;
  };
  std::vector<Group> groups;
};
inline void describe(Wire& wire, ConsumerDescribeResponse::Member& it) {
  wire.string(it.id);
  wire.nullable_string(it.instance);
  wire.nullable_string(it.rack);
  wire.int32(it.epoch);
  wire.string(it.client_id);
  wire.string(it.client_host);
  wire.array(it.topics);
  wire.nullable_string(it.pattern);
  for (auto* const topics : {&it.assignment, &it.target}) {
    wire.array(*topics, [](Wire& fields, ByTopic<std::int32_t>& topic) {
      fields.uuid(topic.id);
      describe(fields, topic);
    });
    wire.tags();
  }
  if (wire.version() >= 1) wire.int8(it.type);
  wire.tags();
}
inline void describe(Wire& wire, ConsumerDescribeResponse::Group& it) {
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.string(it.name);
  wire.string(it.state);
  wire.int32(it.epoch);
  wire.int32(it.target_epoch);
  wire.string(it.assignor);
  wire.array(it.members);
  wire.int32(it.operations);
  wire.tags();
}
inline void describe(Wire& wire, ConsumerDescribeResponse& it) {
  describe_throttle(wire);
  wire.array(it.groups);
  wire.tags();
}

}  // namespace oncelog::tools::broker
