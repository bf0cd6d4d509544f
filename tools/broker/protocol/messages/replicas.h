// Replica placement: DescribeLogDirs, AlterReplicaLogDirs and ListPartitionReassignments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct DescribeLogDirsRequest {
  std::optional<std::vector<ByTopic<std::int32_t>>> topics;  ///< null: all
};
inline void describe(Wire& wire, DescribeLogDirsRequest& it) {
  wire.nullable_array(it.topics);
  wire.tags();
}

struct DescribeLogDirsResponse {
  struct Partition {
    std::int32_t partition = 0;
    std::int64_t bytes = 0;
    std::int64_t offset_lag = 0;
    bool is_future = false;
  };
  struct Directory {
    KafkaError error = KafkaError::kNone;
    std::string path;
    std::vector<ByTopic<Partition>> topics;
    std::int64_t total_bytes = -1;  ///< of the volume; -1: unknown
    std::int64_t usable_bytes = -1;
  };
  KafkaError error = KafkaError::kNone;
  std::vector<Directory> directories;
};
inline void describe(Wire& wire, DescribeLogDirsResponse::Partition& it) {
  wire.int32(it.partition);
  wire.int64(it.bytes);
  wire.int64(it.offset_lag);
  wire.boolean(it.is_future);
  wire.tags();
}
inline void describe(Wire& wire, DescribeLogDirsResponse::Directory& it) {
  wire.error(it.error);
  wire.string(it.path);
  wire.array(it.topics);
  if (wire.version() >= 4) {
    wire.int64(it.total_bytes);
    wire.int64(it.usable_bytes);
  }
  wire.tags();
}
inline void describe(Wire& wire, DescribeLogDirsResponse& it) {
  describe_throttle(wire);
  if (wire.version() >= 3) wire.error(it.error);
  wire.array(it.directories);
  wire.tags();
}

struct AlterReplicaLogDirsRequest {
  struct Directory {
    std::string path;
    std::vector<ByTopic<std::int32_t>> topics;
  };
  std::vector<Directory> directories;
};
inline void describe(Wire& wire, AlterReplicaLogDirsRequest::Directory& it) {
  wire.string(it.path);
  wire.array(it.topics);
  wire.tags();
}
inline void describe(Wire& wire, AlterReplicaLogDirsRequest& it) {
  wire.array(it.directories);
  wire.tags();
}

struct AlterReplicaLogDirsResponse {
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
  };
  std::vector<ByTopic<Partition>> topics;
};
inline void describe(Wire& wire, AlterReplicaLogDirsResponse::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.tags();
}
inline void describe(Wire& wire, AlterReplicaLogDirsResponse& it) {
  describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

struct ListReassignmentsRequest {
  std::int32_t timeout_ms = 0;
  std::optional<std::vector<ByTopic<std::int32_t>>> topics;  ///< null: all
};
inline void describe(Wire& wire, ListReassignmentsRequest& it) {
  wire.int32(it.timeout_ms);
  wire.nullable_array(it.topics);
  wire.tags();
}

/// A single node cannot reassign partitions, so the list of topics is always empty.
struct ListReassignmentsResponse {
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message;
};
inline void describe(Wire& wire, ListReassignmentsResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.nullable_string(it.message);
  std::vector<std::string> no_topics;
  wire.array(no_topics);
  wire.tags();
}

}  // namespace oncelog::tools::broker
