// A leader's rules for turning tiered storage off; see tools/broker/replication/tiering_exit.h.
// They do no I/O.
#pragma once

#include <cstdint>
#include <optional>

#include "oncelog/types.h"

#include "tools/broker/replication/rules/leader_state.h"

namespace oncelog::tools::broker {

/// The `FollowerPosition::local_start` of a tiered replica that may still delete or lose segments.
inline constexpr Offset kUnsettledLocalStart = INT64_MAX;

/// The next step. At most one member is set.
struct TieringExitStep {
  Offset log_start = kNoOffset;  ///< the leader writes it into the manifest
  std::int32_t copied = -1;      ///< this replica lacks records on its disk, and is copied again
  bool may_disable = false;      ///< no replica needs the bucket
};

struct LocalStarts {
  Offset lowest = kNoOffset;
  std::int32_t keeper = -1;  ///< a replica that has the lowest, preferably the leader
  /// Copying the leader can need the bucket up to here, because any follower may succeed it.
  Offset highest = kNoOffset;
};

/// `own` is the leader's position. Returns nothing until every replica has reported its own.
std::optional<LocalStarts> reported_local_starts(const LeaderState& leader,
                                                 const FollowerPosition& own);
/// The lowest log end of the followers that can reach the leader's disk only through the bucket,
/// such as one that is being copied; kNoOffset if there is none.
Offset end_behind_disk(const LeaderState& leader, const FollowerPosition& own);
TieringExitStep next_exit_step(const LeaderState& leader, const FollowerPosition& own);

/// Whether every follower has reported that it needs no bucket, after it had received the serial
/// number of the switch record. An earlier report proves nothing, because the follower may have
/// been tiered again before that record was written. If a follower returns no serial number, as
/// when it has no bucket, its last report counts.
bool has_all_consents(const LeaderState& leader, std::int64_t switch_serial);

}  // namespace oncelog::tools::broker
