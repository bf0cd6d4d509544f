// A replica's part in turning tiered storage off. Its log stays tiered until every replica has all
// remaining records on its disk; see docs/internals/tiered-storage.md#turning-tiering-off.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/log.h"

#include "tools/broker/protocol/errors.h"
#include "tools/broker/replication/replica_condition.h"
#include "tools/broker/replication/rules/tiering_exit_rules.h"

namespace oncelog::tools::broker {

class CopySourceCheck;
struct ReplicationContext;

/// THREADS  under the lock in context.h.
class TieringExit {
 public:
  /// A leader's orders are errors of Fetch. Only a follower that reports a local start gets them.
  static constexpr KafkaError kCopyOrder = KafkaError::kIneligibleReplica;
  static constexpr KafkaError kDisableOrder = KafkaError::kInvalidConfig;

  TieringExit(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log,
              std::shared_ptr<ReplicaCondition> condition);

  /// Call after the partition or the log's options have changed.
  void apply(const PartitionState& partition);
  /// The topic has turned tiered storage off, but the log has not.
  bool is_pending() const { return is_wanted_ && is_tiered_; }
  bool may_disable() const { return is_allowed_; }
  /// For `FollowerPosition::local_start`.
  Offset local_start() const;

  /// Takes the leader's next step. Returns whether a follower has an order or a serial number to
  /// fetch.
  bool lead(const LeaderState& leader);
  /// Forgets the followers' consent, which holds for one leader epoch.
  void stop_leading();
  /// For a follower whose fetch has `returned`; 0 if it needs none.
  std::int64_t serial_to_send(std::int64_t returned) const {
    return returned >= 0 && returned < switch_serial_ ? switch_serial_ : 0;
  }
  /// kNone if there is no order.
  KafkaError order_for(const LeaderState& leader, std::int32_t node) const;
  /// Returns false unless `error` is an order that still applies.
  bool obey(KafkaError error);
  /// The leader has given its bucket up. The log stays tiered if its start would otherwise rise.
  void lead_without_bucket();

 private:
  FollowerPosition own_position(const LeaderState& leader) const;
  TieringExitStep next_step(const LeaderState& leader) const;
  bool can_be_copied(const LeaderState& leader);
  bool is_copy_stalled(const LeaderState& leader);
  void report_wait(const LeaderState& leader);

  const std::shared_ptr<ReplicationContext> context_;
  const std::shared_ptr<Log> log_;
  const std::shared_ptr<ReplicaCondition> condition_;
  bool is_wanted_ = false;   // by the topic
  bool is_tiered_ = false;   // as of `apply`
  bool is_allowed_ = false;  // to turn tiering off, because no replica needs the bucket
  // These are for a leader.
  std::int64_t switch_serial_ = 0;
  TieringConsent consent_;
  bool is_sync_due_ = false;
  bool has_left_bucket_ = false;
  std::shared_ptr<CopySourceCheck> bucket_check_;  // while the leader itself is to be copied
  std::pair<Offset, Offset> checked_range_;        // of `bucket_check_`
  std::shared_ptr<CopySourceCheck> disk_check_;    // once a follower is to be copied
  Offset copied_end_ = kNoOffset;                  // see `end_behind_disk`
  std::int64_t copied_ms_ = 0;                     // when that last changed
  std::string reported_wait_;
};

}  // namespace oncelog::tools::broker
