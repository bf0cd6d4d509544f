// Produce: batches for partitions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

inline constexpr std::int16_t kProduceKey = 0;

struct ProduceRequest {
  struct Partition {
    std::int32_t partition = 0;
    RecordSet records;
  };
  std::optional<std::string> transactional_id;
  std::int16_t acks = -1;  ///< 0: no answer; 1; -1: all replicas have it
  std::int32_t timeout_ms = 0;
  std::vector<ByTopic<Partition>> topics;
};
inline void describe(Wire& wire, ProduceRequest::Partition& it) {
  wire.int32(it.partition);
  wire.records(it.records);
  wire.tags();
}
inline void describe(Wire& wire, ProduceRequest& it) {
  if (wire.version() >= 3) wire.nullable_string(it.transactional_id);
  wire.int16(it.acks);
  wire.int32(it.timeout_ms);
  wire.array(it.topics);
  wire.tags();
}

struct ProduceResponse {
  struct RecordError {
    std::int32_t index = 0;  ///< of the record in its batch
    std::optional<std::string> message;
  };
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
    Offset base_offset = kNoOffset;
    TimestampMs log_append_time = kNoTimestamp;
    Offset log_start = kNoOffset;
    std::vector<RecordError> record_errors = {};
    std::optional<std::string> message = {};
    /// The current leader, if this broker is not it (KIP-951).
    std::int32_t leader = -1;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
  };
  std::vector<ByTopic<Partition>> topics;
  std::vector<BrokerNode> leaders = {};  ///< the endpoints of the leaders that partitions name
};
inline void describe(Wire& wire, ProduceResponse::RecordError& it) {
  wire.int32(it.index);
  wire.nullable_string(it.message);
  wire.tags();
}
inline void describe(Wire& wire, ProduceResponse::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.int64(it.base_offset);
  if (wire.version() >= 2) wire.int64(it.log_append_time);
  if (wire.version() >= 5) wire.int64(it.log_start);
  if (wire.version() >= 8) {
    wire.array(it.record_errors);
    wire.nullable_string(it.message);
  }
  const auto leader = [&](Wire& fields) {
    fields.int32(it.leader);
    fields.int32(it.leader_epoch);
    fields.tags();
  };
  wire.tags({{0, wire.version() >= 10 && it.leader >= 0, leader}});
}
inline void describe(Wire& wire, ProduceResponse& it) {
  wire.array(it.topics);
  if (wire.version() >= 1) describe_throttle(wire);
  wire.tags(
      {{0, wire.version() >= 10 && !it.leaders.empty(), [&](Wire& w) { w.array(it.leaders); }}});
}

}  // namespace oncelog::tools::broker
