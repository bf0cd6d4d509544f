// A broker's requests to the active controller: BrokerRegistration, BrokerHeartbeat,
// AlterPartition, AssignReplicasToDirs and AllocateProducerIds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/api_range.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

inline constexpr ApiRange kAlterPartitionApi{56, 3, 3, 0};
inline constexpr ApiRange kBrokerRegistrationApi{62, 4, 4, 0};
inline constexpr ApiRange kBrokerHeartbeatApi{63, 1, 1, 0};
inline constexpr ApiRange kAllocateProducerIdsApi{67, 0, 0, 0};
inline constexpr ApiRange kAssignReplicasToDirsApi{73, 0, 0, 0};

inline constexpr std::int64_t kNoBrokerEpoch = -1;

template <class Partition>
struct ByTopicId {
  TopicId id = {};
  std::vector<Partition> partitions = {};
};
template <class Partition>
void describe(Wire& wire, ByTopicId<Partition>& it) {
  wire.uuid(it.id);
  wire.array(it.partitions);
  wire.tags();
}

/// The levels of a feature that a broker supports.
struct FeatureRange {
  std::string name;
  std::int16_t lowest = 0;
  std::int16_t highest = 0;
};
inline void describe(Wire& wire, FeatureRange& it) {
  wire.string(it.name);
  wire.int16(it.lowest);
  wire.int16(it.highest);
  wire.tags();
}

struct BrokerRegistrationRequest {
  struct Listener {
    std::string name;
    std::string host;
    std::uint16_t port = 0;
    std::int16_t security_protocol = 0;  ///< 0: PLAINTEXT
  };
  std::int32_t broker = -1;
  std::string cluster_id = {};
  TopicId incarnation = {};  ///< random, and new for each process
  std::vector<Listener> listeners = {};
  std::vector<FeatureRange> features = {};
  std::optional<std::string> rack = {};
  std::vector<TopicId> directories = {};
  std::int64_t previous_broker_epoch = kNoBrokerEpoch;  ///< set only after a clean shutdown
};
inline void describe(Wire& wire, BrokerRegistrationRequest::Listener& it) {
  wire.string(it.name);
  wire.string(it.host);
  wire.uint16(it.port);
  wire.int16(it.security_protocol);
  wire.tags();
}
inline void describe(Wire& wire, BrokerRegistrationRequest& it) {
  bool is_migrating_from_zookeeper = false;
  wire.int32(it.broker);
  wire.string(it.cluster_id);
  wire.uuid(it.incarnation);
  wire.array(it.listeners);
  wire.array(it.features);
  wire.nullable_string(it.rack);
  wire.boolean(is_migrating_from_zookeeper);
  wire.array(it.directories);
  wire.int64(it.previous_broker_epoch);
  wire.tags();
}

struct BrokerRegistrationResponse {
  KafkaError error = KafkaError::kNone;
  std::int64_t broker_epoch = kNoBrokerEpoch;
};
inline void describe(Wire& wire, BrokerRegistrationResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.int64(it.broker_epoch);
  wire.tags();
}

struct BrokerHeartbeatRequest {
  std::int32_t broker = -1;
  std::int64_t broker_epoch = kNoBrokerEpoch;
  Offset metadata_offset = kNoOffset;  ///< of the last record that the broker has applied
  bool want_fence = false;
  bool want_shut_down = false;
  std::vector<TopicId> offline_directories = {};
};
inline void describe(Wire& wire, BrokerHeartbeatRequest& it) {
  wire.int32(it.broker);
  wire.int64(it.broker_epoch);
  wire.int64(it.metadata_offset);
  wire.boolean(it.want_fence);
  wire.boolean(it.want_shut_down);
  wire.tags(
      {{0, !it.offline_directories.empty(), [&](Wire& w) { w.array(it.offline_directories); }}});
}

struct BrokerHeartbeatResponse {
  KafkaError error = KafkaError::kNone;
  bool is_caught_up = false;
  bool is_fenced = true;
  bool should_shut_down = false;
};
inline void describe(Wire& wire, BrokerHeartbeatResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.boolean(it.is_caught_up);
  wire.boolean(it.is_fenced);
  wire.boolean(it.should_shut_down);
  wire.tags();
}

struct AlterPartitionRequest {
  struct Member {
    std::int32_t broker = -1;
    std::int64_t broker_epoch = kNoBrokerEpoch;  ///< -1: the controller does not check it
  };
  struct Partition {
    std::int32_t partition = 0;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    std::vector<Member> isr = {};
    bool is_recovering = false;
    std::int32_t partition_epoch = -1;
  };
  std::int32_t broker = -1;
  std::int64_t broker_epoch = kNoBrokerEpoch;
  std::vector<ByTopicId<Partition>> topics = {};
};
inline void describe(Wire& wire, AlterPartitionRequest::Member& it) {
  wire.int32(it.broker);
  wire.int64(it.broker_epoch);
  wire.tags();
}
inline void describe(Wire& wire, AlterPartitionRequest::Partition& it) {
  wire.int32(it.partition);
  wire.int32(it.leader_epoch);
  wire.array(it.isr);
  wire.boolean(it.is_recovering);
  wire.int32(it.partition_epoch);
  wire.tags();
}
inline void describe(Wire& wire, AlterPartitionRequest& it) {
  wire.int32(it.broker);
  wire.int64(it.broker_epoch);
  wire.array(it.topics);
  wire.tags();
}

struct AlterPartitionResponse {
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
    std::int32_t leader = -1;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    std::vector<std::int32_t> isr = {};
    bool is_recovering = false;
    std::int32_t partition_epoch = -1;
  };
  KafkaError error = KafkaError::kNone;
  std::vector<ByTopicId<Partition>> topics = {};
};
inline void describe(Wire& wire, AlterPartitionResponse::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.int32(it.leader);
  wire.int32(it.leader_epoch);
  wire.array(it.isr);
  wire.boolean(it.is_recovering);
  wire.int32(it.partition_epoch);
  wire.tags();
}
inline void describe(Wire& wire, AlterPartitionResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.array(it.topics);
  wire.tags();
}

template <class Partition>
struct ByDirectory {
  TopicId id = {};
  std::vector<ByTopicId<Partition>> topics = {};
};
template <class Partition>
void describe(Wire& wire, ByDirectory<Partition>& it) {
  wire.uuid(it.id);
  wire.array(it.topics);
  wire.tags();
}

struct AssignReplicasToDirsRequest {
  struct Partition {
    std::int32_t partition = 0;
  };
  std::int32_t broker = -1;
  std::int64_t broker_epoch = kNoBrokerEpoch;
  std::vector<ByDirectory<Partition>> directories = {};
};
inline void describe(Wire& wire, AssignReplicasToDirsRequest::Partition& it) {
  wire.int32(it.partition);
  wire.tags();
}
inline void describe(Wire& wire, AssignReplicasToDirsRequest& it) {
  wire.int32(it.broker);
  wire.int64(it.broker_epoch);
  wire.array(it.directories);
  wire.tags();
}

struct AssignReplicasToDirsResponse {
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
  };
  KafkaError error = KafkaError::kNone;
  std::vector<ByDirectory<Partition>> directories = {};
};
inline void describe(Wire& wire, AssignReplicasToDirsResponse::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.tags();
}
inline void describe(Wire& wire, AssignReplicasToDirsResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.array(it.directories);
  wire.tags();
}

struct AllocateProducerIdsRequest {
  std::int32_t broker = -1;
  std::int64_t broker_epoch = kNoBrokerEpoch;
};
inline void describe(Wire& wire, AllocateProducerIdsRequest& it) {
  wire.int32(it.broker);
  wire.int64(it.broker_epoch);
  wire.tags();
}

struct AllocateProducerIdsResponse {
  KafkaError error = KafkaError::kNone;
  ProducerId first = 0;
  std::int32_t count = 0;
};
inline void describe(Wire& wire, AllocateProducerIdsResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.int64(it.first);
  wire.int32(it.count);
  wire.tags();
}

}  // namespace oncelog::tools::broker
