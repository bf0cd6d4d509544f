// Questions about offsets: ListOffsets, OffsetForLeaderEpoch, DeleteRecords.
#pragma once

#include <cstdint>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct ListOffsetsRequest {
  struct Partition {
    std::int32_t partition = 0;
    LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
    TimestampMs timestamp = kNoTimestamp;  ///< a time, or a negative code such as -1 (latest)
  };
  std::int32_t replica = -1;
  std::int8_t isolation = 0;
  std::vector<ByTopic<Partition>> topics;
  std::int32_t timeout_ms = 0;  ///< applies only to tiered storage
};
inline void describe(Wire& wire, ListOffsetsRequest::Partition& it) {
  wire.int32(it.partition);
  if (wire.version() >= 4) wire.int32(it.current_leader_epoch);
  wire.int64(it.timestamp);
  wire.tags();
}
inline void describe(Wire& wire, ListOffsetsRequest& it) {
  wire.int32(it.replica);
  if (wire.version() >= 2) wire.int8(it.isolation);
  wire.array(it.topics);
  if (wire.version() >= 10) wire.int32(it.timeout_ms);
  wire.tags();
}

struct ListOffsetsResponse {
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
    TimestampMs timestamp = kNoTimestamp;
    Offset offset = kNoOffset;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
  };
  std::vector<ByTopic<Partition>> topics;
};
inline void describe(Wire& wire, ListOffsetsResponse::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.int64(it.timestamp);
  wire.int64(it.offset);
  if (wire.version() >= 4) wire.int32(it.leader_epoch);
  wire.tags();
}
inline void describe(Wire& wire, ListOffsetsResponse& it) {
  if (wire.version() >= 2) describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

struct OffsetForLeaderEpochRequest {
  struct Partition {
    std::int32_t partition = 0;
    LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
  };
  std::int32_t replica = -2;
  std::vector<ByTopic<Partition>> topics;
};
inline void describe(Wire& wire, OffsetForLeaderEpochRequest::Partition& it) {
  wire.int32(it.partition);
  if (wire.version() >= 2) wire.int32(it.current_leader_epoch);
  wire.int32(it.leader_epoch);
  wire.tags();
}
inline void describe(Wire& wire, OffsetForLeaderEpochRequest& it) {
  if (wire.version() >= 3) wire.int32(it.replica);
  wire.array(it.topics);
  wire.tags();
}

struct OffsetForLeaderEpochResponse {
  struct Partition {
    KafkaError error = KafkaError::kNone;
    std::int32_t partition = 0;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    Offset end_offset = kNoOffset;
  };
  std::vector<ByTopic<Partition>> topics;
};
inline void describe(Wire& wire, OffsetForLeaderEpochResponse::Partition& it) {
  wire.error(it.error);
  wire.int32(it.partition);
  if (wire.version() >= 1) wire.int32(it.leader_epoch);
  wire.int64(it.end_offset);
  wire.tags();
}
inline void describe(Wire& wire, OffsetForLeaderEpochResponse& it) {
  if (wire.version() >= 2) describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

struct DeleteRecordsRequest {
  struct Partition {
    std::int32_t partition = 0;
    Offset offset = kNoOffset;  ///< -1: the high watermark
  };
  std::vector<ByTopic<Partition>> topics;
  std::int32_t timeout_ms = 0;
};
inline void describe(Wire& wire, DeleteRecordsRequest::Partition& it) {
  wire.int32(it.partition);
  wire.int64(it.offset);
  wire.tags();
}
inline void describe(Wire& wire, DeleteRecordsRequest& it) {
  wire.array(it.topics);
  wire.int32(it.timeout_ms);
  wire.tags();
}

struct DeleteRecordsResponse {
  struct Partition {
    std::int32_t partition = 0;
    Offset log_start = kNoOffset;
    KafkaError error = KafkaError::kNone;
  };
  std::vector<ByTopic<Partition>> topics;
};
inline void describe(Wire& wire, DeleteRecordsResponse::Partition& it) {
  wire.int32(it.partition);
  wire.int64(it.log_start);
  wire.error(it.error);
  wire.tags();
}
inline void describe(Wire& wire, DeleteRecordsResponse& it) {
  describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

}  // namespace oncelog::tools::broker
