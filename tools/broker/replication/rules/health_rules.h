// The rules that keep a bad replica from harming the others; see
// docs/reference/cluster.md#repair-rules. They do no I/O and read no clock.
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
    /// The ends of its most recent other epochs. Java brokers and earlier releases send none.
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
