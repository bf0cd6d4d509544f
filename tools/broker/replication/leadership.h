// Whether this broker may serve a partition as its leader, on a single node and in a cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/node/node.h"
#include "tools/broker/protocol/errors.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/topics/topics.h"

namespace oncelog::tools::broker {

/// `partition` may be null, and `client_epoch` -1. After kNone, the partition has a log. Errors:
/// UNKNOWN_TOPIC_OR_PARTITION, KAFKA_STORAGE_ERROR, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH and
/// NOT_LEADER_OR_FOLLOWER.
KafkaError check_leader(const Partition* partition, LeaderEpoch client_epoch = kNoLeaderEpoch);
/// The same for a request that a follower may serve too.
KafkaError check_replica(const Partition* partition, LeaderEpoch client_epoch = kNoLeaderEpoch);

/// The AppendOptions::leader_epoch for an append that `check_leader` has just allowed.
std::optional<LeaderEpoch> append_epoch(const Partition& partition);
/// Like `error_of`, but a change of leadership or a removed replica is NOT_LEADER_OR_FOLLOWER.
KafkaError log_error(const Partition& partition, const Error& error);

struct LeaderHint {
  std::int32_t leader = -1;
  LeaderEpoch epoch = kNoLeaderEpoch;
};
inline bool needs_leader_hint(KafkaError error) {
  return error == KafkaError::kNotLeaderOrFollower || error == KafkaError::kFencedLeaderEpoch;
}

/// Main loop only. The current leader, for a response with `error` (KIP-951). Adds its endpoint on
/// `listener` to `endpoints`. The leader is -1 if there is none, or if `error` does not call for a
/// hint.
LeaderHint hint_leader(Node& broker, const std::string& listener, const Partition& partition,
                       KafkaError error, std::vector<BrokerNode>& endpoints);

}  // namespace oncelog::tools::broker
