// The rules that keep a bad replica from harming the others. The functions do no I/O and read no
// clock. docs/guides/cluster.md#damaged-replicas has the operator's view, and replica_health.h the
// states and checks.
//
// Repair                                    Election
//
// +--> sound                                elected ---------------------------+
// |      |                                    |                                |
// |      | a check fails, or it may           | it may lack records, because   | it has
// |      | lack records (6)                   | it has crashed (2) or is       | all its
// |      v                                    | incomplete (3)                 | records
// |    damaged or incomplete                  v                                |
// |      |                                  surveying ------------------+      |
// |      | another replica can lead (1);      |                         |      |
// |      | the last one keeps serving         | a follower    none has  |      |
// |      v                                    | has more (3)  more (3)  v      v
// |    withdrawn                              |                         leading
// |      |                                    |                            |
// |      | another replica leads (4)          |     it is damaged, full or |
// |      v                                    v     stalled (1)            |
// |    copying what is damaged or missing   following <--------------------+
// |      |
// +------+ it has caught up (4)
//
// 1. A damaged, incomplete or full replica withdraws if another can lead. It reports its directory
//    as lost, so the controller does not elect it. The last replica stays and serves what it can. A
//    leader also withdraws while a write is stalled for replica.lag.time.max.ms, if another replica
//    is in the ISR. One that has discarded a batch that a follower fetched withdraws even if it is
//    the last, because it may append again only in a new epoch.
// 2. A broker that crashed stays eligible if it has the same directories and no electable replica
//    is incomplete. Two of three brokers are therefore enough after an outage. Java brokers do not
//    flush, so this does not apply to them. A disk from a snapshot is recognized only if the
//    snapshot predates the broker's last start.
// 3. An elected replica that may lack records surveys its followers first. If one continues its log
//    further, that one takes over. An incomplete replica waits for all others. One that only
//    crashed waits for the eligible ones, for at most replica.survey.timeout.ms, because a corrupt
//    last write looks like a torn one. A damaged leader that stays alone in the ISR also looks for
//    a successor. In a tiered topic, an incomplete or uncleanly elected leader also waits for the
//    bucket.
// 4. A withdrawn replica replaces its damaged segments with copies from an in-sync replica that
//    match their summaries. Otherwise it copies the whole local part of the partition, and keeps
//    the old directory as `-stray` until the new copy is complete and scrubbed. It stays out of the
//    ISR until it has caught up again, so producers do not wait for the repair.
// 5. A follower keeps the committed records that it must truncate, as after an unclean election, in
//    a `-stray` directory that only an operator removes.
// 6. A replica that may have missed a tombstone or a marker counts as damaged. That is so if the
//    leader has compacted records that the replica lacks, and the replica has been out of the ISR
//    for delete.retention.ms. So does one whose disk lacks records when tiering is turned off.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "oncelog/log_state.h"
#include "oncelog/types.h"

#include "tools/broker/replication/rules/partition_state.h"
#include "tools/broker/replication/rules/replica_health.h"

namespace oncelog::tools::broker {

struct Candidate {
  std::int32_t node = -1;
  ReplicaHealth health = {};
  bool is_full = false;
  bool is_surveying = false;
  /// The other replicas may not have withdrawn yet. Two bad ones would take turns for ever.
  bool is_just_elected = false;
  bool is_stalled = false;    ///< its disk completes no write
  bool has_resigned = false;  ///< it is the leader, but must not append in the current epoch
};

/// Rule 1: whether the controller must not elect this replica.
bool should_withdraw(const Candidate& self, const PartitionState& partition,
                     const BrokerStates& brokers);

/// Rule 4: whether a damaged replica may give up its files.
bool may_replace_files(std::int32_t node, const PartitionState& partition, bool is_readable);

/// Rule 3: whether the other replicas are known to have all that a damaged leader has committed,
/// although none of them is in its ISR.
bool can_followers_take_over(const PartitionState& partition, const BrokerStates& brokers);

struct LogEnd {
  LeaderEpoch epoch = kNoLeaderEpoch;  ///< the log's latest
  Offset offset = 0;
};

/// What an elected replica knows before it has served anything.
struct Survey {
  struct Report {
    LogEnd end = {};
    std::int64_t broker_epoch = kUnknownBrokerEpoch;
    Offset log_start = 0;
    /// The ends of its most recent other epochs. Java brokers send none.
    std::vector<LogEnd> earlier_epochs = {};
  };
  Completeness completeness = Completeness::kIncomplete;
  LogEnd own = {};
  Offset high_watermark = 0;
  bool is_unusable = false;  ///< followers cannot copy its log
  bool has_timed_out = false;
  std::map<std::int32_t, Report> reports = {};  ///< the followers' fetches in this leader epoch
  /// The end of the bucket's records, if this replica may lack some; nothing until that is known.
  std::optional<LogEnd> uploaded = LogEnd();
};

struct SurveyOutcome {
  std::int32_t leader = -1;  ///< the replica that should lead; -1 while it waits
  std::vector<std::int32_t> awaited = {};
};
/// Rule 3. REQUIRES: the surveying replica is the only member of the ISR.
SurveyOutcome evaluate_survey(const Survey& survey, const PartitionState& partition,
                              const BrokerStates& brokers);

/// Rule 5: the first offset below `end` that two logs have in different leader epochs, or `end`.
Offset first_divergence(const std::vector<LeaderEpochInfo>& one,
                        const std::vector<LeaderEpochInfo>& other, Offset end);

}  // namespace oncelog::tools::broker
