// A leader's rules for one partition and one leader epoch: follower positions, the high watermark
// and ISR changes. It does no I/O and reads no clock.
//
// On an idle partition, replica.lag.time.max.ms counts from the next append. As in Kafka, a delayed
// ISR change that its leader has withdrawn can make a follower electable before it has caught up.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/errors.h"
#include "tools/broker/replication/rules/partition_state.h"

namespace oncelog::tools::broker {

/// What a follower's fetch reports, once it is known not to diverge from the leader's log.
struct FollowerPosition {
  std::int32_t node = -1;
  std::int64_t broker_epoch = kUnknownBrokerEpoch;
  Offset log_end = kNoOffset;
  Offset log_start = kNoOffset;
  Offset local_start = kNoOffset;   ///< -1 unless its log is tiered; see tiering_exit_rules.h
  std::int64_t switch_serial = -1;  ///< received before this report; see `has_all_consents`
};

/// The content of an AlterPartition request. It always reports the leader as recovered.
struct IsrProposal {
  struct Member {
    std::int32_t node = -1;
    std::int64_t broker_epoch = kUnknownBrokerEpoch;
  };
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::int32_t partition_epoch = -1;
  std::vector<Member> isr = {};
};

/// The controller's response. A lost one counts as an error, such as NETWORK_EXCEPTION.
struct IsrResponse {
  KafkaError error = KafkaError::kNone;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::int32_t partition_epoch = -1;
  std::vector<std::int32_t> isr = {};
  bool is_recovering = false;
};

enum class IsrOutcome : std::uint8_t {
  kCommitted,
  kRolledBack,      ///< the controller has certainly not applied the proposal
  kRetry,           ///< it may have: send the same proposal again
  kAwaitsMetadata,  ///< the proposal stays pending until newer metadata arrives
  kSuperseded,      ///< newer metadata arrived first
};

IsrOutcome outcome_of_rejection(KafkaError error);

/// After any `on_` call, and periodically, call `advance_high_watermark` and then `propose`.
class LeaderState {
 public:
  struct Settings {
    std::int32_t node = 0;
    std::int64_t broker_epoch = kUnknownBrokerEpoch;
    std::int64_t lag_time_max_ms = 0;
    std::int64_t rollback_pause_ms = 0;  ///< before the next proposal
  };
  /// The leader's log when its epoch has been assigned.
  struct Start {
    Offset epoch_start = 0;
    Offset log_end = 0;
    Offset high_watermark = 0;
  };
  struct Follower {
    FollowerPosition position;
    std::optional<std::int64_t> caught_up_ms = {};  ///< when it last had all of the leader's log
    std::int64_t fetch_ms = 0;
    std::optional<Offset> leader_end_at_fetch = {};
  };

  /// LIFETIME  borrows `brokers`, which the caller keeps current.
  LeaderState(Settings settings, const BrokerStates& brokers, PartitionState partition, Start start,
              std::int64_t now_ms);

  /// REQUIRES: the leader epoch is unchanged.
  void on_metadata(const PartitionState& partition);
  /// `end` is durable, and is never lowered within the epoch.
  void on_log_end(Offset end, std::int64_t now_ms);
  /// NOT_LEADER_OR_FOLLOWER if `node` has no replica, or a later process has replaced the sender.
  KafkaError check_follower(std::int32_t node, std::int64_t broker_epoch) const;
  /// REQUIRES: `check_follower` accepts it, and it does not diverge. Its end can be past `log_end`,
  /// because followers fetch while the leader flushes.
  void on_fetch(const FollowerPosition& position, std::int64_t now_ms);
  /// `partition_epoch` is that of the proposal that was sent.
  IsrOutcome on_isr_response(std::int32_t partition_epoch, const IsrResponse& response,
                             std::int64_t now_ms);

  /// Returns whether it has moved.
  bool advance_high_watermark(std::int64_t now_ms);
  /// Returns true if there is a new `proposal` to send. At most one is pending.
  bool propose(std::int64_t now_ms);

  const std::optional<IsrProposal>& proposal() const { return proposal_; }
  const PartitionState& partition() const { return partition_; }
  const std::vector<Follower>& followers() const { return followers_; }
  Offset log_end() const { return log_end_; }
  Offset epoch_start() const { return epoch_start_; }
  Offset high_watermark() const { return high_watermark_; }
  /// Whether `node` is in the committed ISR.
  bool is_in_isr(std::int32_t node) const;
  bool has_min_isr() const;
  /// Whether every assigned replica keeps the hashes of recent batches.
  bool do_all_search_duplicates() const;
  /// The lowest log start of the live replicas; -1 while one of them has not reported its own.
  Offset low_watermark(Offset own_log_start) const;

 private:
  void match_followers();
  bool is_replicated_to_isr(Offset end) const;
  bool is_in_maximal_isr(std::int32_t node) const;
  bool is_caught_up(const Follower& follower, std::int64_t now_ms) const;
  bool is_eligible(const Follower& follower) const;
  bool belongs_in_isr(const Follower& follower, std::int64_t now_ms) const;

  const Settings settings_;
  const BrokerStates& brokers_;
  const Offset epoch_start_;
  PartitionState partition_;  // its ISR can come from a response, and be ahead of the metadata
  std::vector<Follower> followers_;
  std::optional<IsrProposal> proposal_;
  std::optional<std::int64_t> rolled_back_ms_;
  Offset log_end_;
  Offset high_watermark_;
};

/// min.insync.replicas, capped by the number of replicas.
std::int32_t effective_min_isr(const PartitionState& partition);

}  // namespace oncelog::tools::broker
