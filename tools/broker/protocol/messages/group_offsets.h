// OffsetCommit, TxnOffsetCommit, OffsetFetch, OffsetDelete: up to where a group has read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// Offsets that a client commits, in a transaction or not.
struct CommittedOffsets {
  struct Partition {
    std::int32_t partition = 0;
    Offset offset = kNoOffset;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    std::optional<std::string> metadata;
  };
  std::string topic;
  std::vector<Partition> partitions;
};

/// Who commits: a member of the group, or nobody in particular.
struct Committer {
  std::int32_t generation = -1;
  std::string member;
  std::optional<std::string> instance;
};

struct OffsetCommitRequest {
  std::string group;
  Committer who;
  std::int64_t retention_ms = -1;  ///< -1: as the broker keeps offsets
  std::vector<CommittedOffsets> topics;
};
inline void describe(Wire& wire, OffsetCommitRequest& it) {
  wire.string(it.group);
  if (wire.version() >= 1) {
    wire.int32(it.who.generation);
    wire.string(it.who.member);
  }
  if (wire.version() >= 7) wire.nullable_string(it.who.instance);
  if (wire.version() >= 2 && wire.version() <= 4) wire.int64(it.retention_ms);
  wire.array(it.topics, [](Wire& in_topic, CommittedOffsets& topic) {
    in_topic.string(topic.topic);
    in_topic.array(topic.partitions, [](Wire& fields, CommittedOffsets::Partition& partition) {
      fields.int32(partition.partition);
      fields.int64(partition.offset);
      if (fields.version() >= 6) fields.int32(partition.leader_epoch);
      std::int64_t commit_ms = -1;  // version 1 lets the client say; our clock counts
      if (fields.version() == 1) fields.int64(commit_ms);
      fields.nullable_string(partition.metadata);
      fields.tags();
    });
    in_topic.tags();
  });
  wire.tags();
}

/// The answer to both kinds of commits.
struct CommitAnswers {
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
};
inline void describe(Wire& wire, CommitAnswers::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.tags();
}
inline void describe(Wire& wire, CommitAnswers::Topic& it) {
  wire.string(it.name);
  wire.array(it.partitions);
  wire.tags();
}

struct OffsetCommitResponse : CommitAnswers {};
inline void describe(Wire& wire, OffsetCommitResponse& it) {
  if (wire.version() >= 3) describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

struct TxnOffsetCommitRequest {
  std::string transactional_id;
  std::string group;
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  Committer who;
  std::vector<CommittedOffsets> topics;
};
inline void describe(Wire& wire, TxnOffsetCommitRequest& it) {
  wire.string(it.transactional_id);
  wire.string(it.group);
  wire.int64(it.producer_id);
  wire.int16(it.producer_epoch);
  if (wire.version() >= 3) {
    wire.int32(it.who.generation);
    wire.string(it.who.member);
    wire.nullable_string(it.who.instance);
  }
  wire.array(it.topics, [](Wire& in_topic, CommittedOffsets& topic) {
    in_topic.string(topic.topic);
    in_topic.array(topic.partitions, [](Wire& fields, CommittedOffsets::Partition& partition) {
      fields.int32(partition.partition);
      fields.int64(partition.offset);
      if (fields.version() >= 2) fields.int32(partition.leader_epoch);
      fields.nullable_string(partition.metadata);
      fields.tags();
    });
    in_topic.tags();
  });
  wire.tags();
}

struct TxnOffsetCommitResponse : CommitAnswers {};
inline void describe(Wire& wire, TxnOffsetCommitResponse& it) {
  describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

struct OffsetFetchRequest {
  struct Topic {
    std::string name;
    std::vector<std::int32_t> partitions;
  };
  std::string group;
  std::optional<std::vector<Topic>> topics;  ///< null: every partition that has an offset
  bool stable = false;                       ///< none while a transaction has newer ones
  std::optional<std::string> member = {};    ///< used only by KIP-848 groups
  std::int32_t member_epoch = -1;            ///< likewise
};
inline void describe(Wire& wire, OffsetFetchRequest::Topic& it) {
  wire.string(it.name);
  wire.array(it.partitions);
  wire.tags();
}
inline void describe(Wire& wire, OffsetFetchRequest& it) {
  wire.string(it.group);
  wire.nullable_array(it.topics);
  if (wire.version() >= 7) wire.boolean(it.stable);
  wire.tags();
}

struct OffsetFetchResponse {
  struct Partition {
    std::int32_t partition = 0;
    Offset offset = kNoOffset;  ///< -1: none was committed
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    std::optional<std::string> metadata = std::string();
    KafkaError error = KafkaError::kNone;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
  KafkaError error = KafkaError::kNone;  ///< of the group; before version 2 partitions say it
  std::string group = {};
};
inline void describe(Wire& wire, OffsetFetchResponse::Partition& it) {
  wire.int32(it.partition);
  wire.int64(it.offset);
  if (wire.version() >= 5) wire.int32(it.leader_epoch);
  wire.nullable_string(it.metadata);
  wire.error(it.error);
  wire.tags();
}
inline void describe(Wire& wire, OffsetFetchResponse::Topic& it) {
  wire.string(it.name);
  wire.array(it.partitions);
  wire.tags();
}
inline void describe(Wire& wire, OffsetFetchResponse& it) {
  if (wire.version() >= 3) describe_throttle(wire);
  wire.array(it.topics);
  if (wire.version() >= 2) wire.error(it.error);
  wire.tags();
}

/// OffsetFetch in any version. Before version 8 it has exactly one group.
struct OffsetFetchBatchRequest {
  std::vector<OffsetFetchRequest> groups;  ///< all with the same `stable`
};
inline void describe(Wire& wire, OffsetFetchBatchRequest& it) {
  if (wire.version() <= 7) return describe(wire, sole_element(it.groups));
  wire.array(it.groups, [](Wire& fields, OffsetFetchRequest& group) {
    fields.string(group.group);
    if (fields.version() >= 9) {
      fields.nullable_string(group.member);
      fields.int32(group.member_epoch);
    }
    fields.nullable_array(group.topics);
    fields.tags();
  });
  bool stable = !it.groups.empty() && it.groups.front().stable;
  wire.boolean(stable);
  for (OffsetFetchRequest& group : it.groups)
    group.stable = stable;
  wire.tags();
}

struct OffsetFetchBatchResponse {
  std::vector<OffsetFetchResponse> groups;
};
inline void describe(Wire& wire, OffsetFetchBatchResponse& it) {
  if (wire.version() <= 7) return describe(wire, sole_element(it.groups));
  describe_throttle(wire);
  wire.array(it.groups, [](Wire& fields, OffsetFetchResponse& group) {
    fields.string(group.group);
    fields.array(group.topics);
    fields.error(group.error);
    fields.tags();
  });
  wire.tags();
}

struct OffsetDeleteRequest {
  std::string group;
  std::vector<ByTopic<std::int32_t>> topics;
};
inline void describe(Wire& wire, OffsetDeleteRequest& it) {
  wire.string(it.group);
  wire.array(it.topics);
}

struct OffsetDeleteResponse : CommitAnswers {
  KafkaError error = KafkaError::kNone;
};
inline void describe(Wire& wire, OffsetDeleteResponse& it) {
  wire.error(it.error);
  describe_throttle(wire);
  wire.array(it.topics);
}

}  // namespace oncelog::tools::broker
