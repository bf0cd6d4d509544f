// A snapshot of a replica's replication state, for the status page, metrics and tests.
#pragma once

#include <cstdint>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/replication/rules/replica_health.h"

namespace oncelog::tools::broker {

struct FollowerStatus {
  std::int32_t node = -1;
  bool is_in_sync = false;
  Offset log_end = kNoOffset;  ///< -1 until it has fetched in this leader epoch
  Offset lag = kNoOffset;      ///< offsets that it lacks; -1 as for `log_end`
  std::int64_t lag_ms = -1;    ///< since it had all records; -1 if it never had
};

struct ReplicaStatus {
  bool is_leader = false;
  std::int32_t leader = -1;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::vector<std::int32_t> replicas = {};
  std::vector<std::int32_t> isr = {};
  std::int32_t min_isr = 1;                    ///< capped by the number of replicas
  std::vector<FollowerStatus> followers = {};  ///< on the leader
  /// On a follower: offsets that it lacks below the leader's high watermark; -1 if that is unknown.
  Offset lag = 0;
  ReplicaHealth health = {};
};

}  // namespace oncelog::tools::broker
