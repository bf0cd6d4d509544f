// Fetch: batches of partitions, or a wait for them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

inline constexpr std::int16_t kFetchByTopicIdFrom = 13;
/// The replica id of a tool that reads any replica as a consumer would.
inline constexpr std::int32_t kDebuggingReplica = -2;
inline constexpr Offset kUnreportedWatermark = std::numeric_limits<Offset>::max();

template <class Partition>
void describe_fetch_topics(Wire& wire, std::vector<ByTopic<Partition>>& topics) {
  if (wire.version() < kFetchByTopicIdFrom) return wire.array(topics);
  wire.array(topics, [](Wire& fields, ByTopic<Partition>& topic) {
    fields.uuid(topic.id);
    fields.array(topic.partitions);
    fields.tags();
  });
}

/// Tagged fields of oncelog's own, far above Kafka's tags. Other brokers skip them.
inline constexpr std::uint32_t kEarlierEpochsTag = 10'000;
inline constexpr std::uint32_t kLocalStartTag = 10'001;
inline constexpr std::uint32_t kSwitchSerialTag = 10'002;
inline constexpr std::uint32_t kForkedFromTag = 10'003;
inline constexpr std::size_t kEarlierEpochsMax = 16;
/// Two values of `forked_from`. The first is that of a missing field: the leader has not compared
/// its log with a bucket, is not tiered, or is of an earlier release.
inline constexpr Offset kLeaderMayBeForked = -2;
inline constexpr Offset kLeaderIsNotForked = -1;

struct FetchPartitionsRequest {
  struct EpochEnd {
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset end = 0;
  };
  struct Partition {
    std::int32_t partition = 0;
    LeaderEpoch current_leader_epoch = kNoLeaderEpoch;  ///< -1: not known
    Offset offset = 0;
    Offset follower_log_start = kNoOffset;
    std::int32_t bytes_max = 0;
    LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;  ///< of the batch before `offset`
    Offset high_watermark = kUnreportedWatermark;     ///< a follower's own, from version 18
    /// A follower's epochs before `last_fetched_epoch`, newest first, until it has been served.
    std::vector<EpochEnd> earlier_epochs = {};
    Offset follower_local_start = kNoOffset;  ///< -1 unless its log is tiered
    /// The highest `switch_serial` that a follower knows, or 0; -1 if it has no bucket.
    std::int64_t switch_serial = -1;
  };
  std::int32_t replica = -1;  ///< -1: a consumer
  std::int32_t wait_ms_max = 0;
  std::int32_t bytes_min = 0;
  std::int32_t bytes_max = std::numeric_limits<std::int32_t>::max();
  std::int8_t isolation = 0;  ///< 1: committed records only
  std::int32_t session = 0;
  std::int32_t session_epoch = -1;
  std::vector<ByTopic<Partition>> topics;
  std::vector<ByTopic<std::int32_t>> forgotten;
  std::string rack;
  std::int64_t replica_epoch = -1;  ///< a follower's broker epoch, from version 15
};
inline void describe(Wire& wire, FetchPartitionsRequest::EpochEnd& it) {
  wire.int32(it.epoch);
  wire.int64(it.end);
}
inline void describe(Wire& wire, FetchPartitionsRequest::Partition& it) {
  wire.int32(it.partition);
  if (wire.version() >= 9) wire.int32(it.current_leader_epoch);
  wire.int64(it.offset);
  if (wire.version() >= 12) wire.int32(it.last_fetched_epoch);
  if (wire.version() >= 5) wire.int64(it.follower_log_start);
  wire.int32(it.bytes_max);
  wire.tags({{1, wire.version() >= 18 && it.high_watermark != kUnreportedWatermark,
              [&](Wire& field) { field.int64(it.high_watermark); }},
             {kEarlierEpochsTag, !it.earlier_epochs.empty(),
              [&](Wire& field) { field.array(it.earlier_epochs); }},
             {kLocalStartTag, it.follower_local_start != kNoOffset,
              [&](Wire& field) { field.int64(it.follower_local_start); }},
             {kSwitchSerialTag, it.switch_serial >= 0,
              [&](Wire& field) { field.int64(it.switch_serial); }}});
  if (it.earlier_epochs.size() > kEarlierEpochsMax) it.earlier_epochs.resize(kEarlierEpochsMax);
}
inline void describe(Wire& wire, FetchPartitionsRequest& it) {
  if (wire.version() <= 14) wire.int32(it.replica);
  wire.int32(it.wait_ms_max);
  wire.int32(it.bytes_min);
  if (wire.version() >= 3) wire.int32(it.bytes_max);
  if (wire.version() >= 4) wire.int8(it.isolation);
  if (wire.version() >= 7) {
    wire.int32(it.session);
    wire.int32(it.session_epoch);
  }
  describe_fetch_topics(wire, it.topics);
  if (wire.version() >= 7) describe_fetch_topics(wire, it.forgotten);
  if (wire.version() >= 11) wire.string(it.rack);
  if (wire.version() <= 14) return wire.tags();
  const auto replica_state = [&](Wire& fields) {
    fields.int32(it.replica);
    fields.int64(it.replica_epoch);
    fields.tags();
  };
  wire.tags({{1, it.replica != -1, replica_state}});
}

struct FetchPartitionsResponse {
  struct Aborted {
    ProducerId producer = kNoProducerId;
    Offset first_offset = 0;
  };
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
    Offset high_watermark = kNoOffset;
    Offset last_stable = kNoOffset;
    Offset log_start = kNoOffset;
    std::optional<std::vector<Aborted>> aborted;  ///< null unless committed records were asked for
    std::int32_t preferred_replica = -1;
    RecordSet records;
    /// The last epoch that the client's log shares with this one, and its end, if they diverge.
    LeaderEpoch diverging_epoch = kNoLeaderEpoch;
    Offset diverging_end = kNoOffset;
    /// The current leader, if the client's leader epoch is stale (KIP-951).
    std::int32_t leader = -1;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    /// A `RemoteState::switch_serial` that the follower has not yet returned, or 0.
    std::int64_t switch_serial = 0;
    /// For a follower: the leader's records from this offset on can differ from its bucket's.
    Offset forked_from = kLeaderMayBeForked;
  };
  KafkaError error = KafkaError::kNone;
  std::int32_t session = 0;
  std::vector<ByTopic<Partition>> topics;
  std::vector<BrokerNode> leaders = {};  ///< the endpoints of the leaders that partitions name
};
inline void describe(Wire& wire, FetchPartitionsResponse::Aborted& it) {
  wire.int64(it.producer);
  wire.int64(it.first_offset);
  wire.tags();
}
inline void describe(Wire& wire, FetchPartitionsResponse::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.int64(it.high_watermark);
  if (wire.version() >= 4) wire.int64(it.last_stable);
  if (wire.version() >= 5) wire.int64(it.log_start);
  if (wire.version() >= 4) wire.nullable_array(it.aborted);
  if (wire.version() >= 11) wire.int32(it.preferred_replica);
  wire.records(it.records);
  const auto diverging = [&](Wire& fields) {
    fields.int32(it.diverging_epoch);
    fields.int64(it.diverging_end);
    fields.tags();
  };
  const auto leader = [&](Wire& fields) {
    fields.int32(it.leader);
    fields.int32(it.leader_epoch);
    fields.tags();
  };
  wire.tags({{0, it.diverging_end != kNoOffset, diverging},
             {1, it.leader >= 0, leader},
             {kSwitchSerialTag, it.switch_serial > 0,
              [&](Wire& field) { field.int64(it.switch_serial); }},
             {kForkedFromTag, it.forked_from != kLeaderMayBeForked,
              [&](Wire& field) { field.int64(it.forked_from); }}});
}
inline void describe(Wire& wire, FetchPartitionsResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  if (wire.version() >= 7) {
    wire.error(it.error);
    wire.int32(it.session);
  }
  describe_fetch_topics(wire, it.topics);
  wire.tags(
      {{0, wire.version() >= 16 && !it.leaders.empty(), [&](Wire& w) { w.array(it.leaders); }}});
}

}  // namespace oncelog::tools::broker
