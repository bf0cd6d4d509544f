// This broker's replica of one partition: its role, and the requests that wait for replication.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log.h"
#include "oncelog/types.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/protocol/wire.h"
#include "tools/broker/replication/offset_waiters.h"
#include "tools/broker/replication/replica_condition.h"
#include "tools/broker/replication/replica_status.h"
#include "tools/broker/replication/rules/health_rules.h"
#include "tools/broker/replication/rules/partition_state.h"
#include "tools/broker/topics/arrivals.h"

namespace oncelog::tools::broker {

class FollowerRole;
class LeaderRole;
class RemoteTakeover;
class StallWatch;
class SurveyRole;
class TieringExit;
struct ReplicationContext;

/// Each leader epoch gets a new `LeaderRole` or `FollowerRole`. The old role stops at once, and the
/// new one starts when the old one's last operation on the log has ended. So a truncation never
/// overlaps the appends of a later epoch. A `SurveyRole` precedes the first leadership of a replica
/// that may lack records, and in a tiered log also a `RemoteTakeover`.
///
/// THREADS  any loop; the functions for ReplicaManager from the main one. It may be destroyed on
/// any thread after `stop`.
class Replica : public std::enable_shared_from_this<Replica> {
 public:
  using Done = std::function<void(KafkaError)>;
  using Ticket = std::uint64_t;  ///< > 0

  Replica(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log, TopicId topic_id,
          ReplicaHealth health);

  /// Hold it to combine several calls; see context.h.
  std::unique_lock<std::recursive_mutex> lock() const;
  const TopicPartition& name() const { return log_->name(); }
  const TopicId& topic_id() const { return topic_id_; }
  const std::shared_ptr<Log>& log() const { return log_; }

  /// True once the metadata names this broker and the log has started the epoch.
  bool is_leader() const;
  /// The epoch in the metadata. Pass it to the log with every append.
  LeaderEpoch leader_epoch() const;
  /// Compares a request's epoch, unless that is -1: FENCED_LEADER_EPOCH or UNKNOWN_LEADER_EPOCH.
  KafkaError check_epoch(LeaderEpoch client_epoch) const;
  /// As `check_epoch`, and then NOT_LEADER_OR_FOLLOWER unless `is_leader`.
  KafkaError check_leader(LeaderEpoch client_epoch) const;
  /// False if this is the leader and its ISR is too small for `acks=all`.
  bool has_min_isr() const;
  /// Whether an idempotent producer's next request may start before its last one is committed.
  bool may_overlap_requests() const;
  ReplicaStatus status() const;

  ReplicaHealth health() const;
  /// Whether consumers may read. Its offsets could otherwise make them reset their position.
  bool is_readable() const { return is_leader() || health().is_sound(); }
  /// Whether a follower that restarts from the bucket is known to get this log's history.
  bool agrees_with_bucket() const;
  /// For `FetchPartitionsResponse::Partition::forked_from`. REQUIRES: the lock, and `leader`.
  Offset forked_from() const { return forked_from_; }
  /// Call with each fetch of a follower in the current epoch. Returns whether to serve it.
  bool admit_follower(std::int32_t node, const Survey::Report& report);
  /// Returns whether the replica must not be elected, mainly because it is damaged or incomplete,
  /// its disk is full or stalled, or it has resigned. Unless it has resigned, a leader continues
  /// until another replica can lead. `should_withdraw` has the exact conditions.
  bool update_withdrawal(bool is_full);
  /// Whether to report the directory although the controller has it. Only a report makes it remove
  /// a withdrawn replica that has rejoined the ISR, or elect one that has ended its withdrawal.
  bool must_repeat_directory() const;

  /// The `acks=all` rule for an append in leader epoch `epoch` whose last offset is `end` - 1.
  /// Returns nothing while the high watermark is below `end`. Errors:
  /// - NOT_LEADER_OR_FOLLOWER: this broker has not led without interruption since `epoch`.
  /// - NOT_ENOUGH_REPLICAS_AFTER_APPEND: the append is committed, but the ISR is now too small.
  std::optional<KafkaError> commit_outcome(Offset end, LeaderEpoch epoch) const;
  /// Main loop only. Calls `done` once, in a later task: with that outcome or with
  /// REQUEST_TIMED_OUT.
  void await_committed(Offset end, LeaderEpoch epoch, std::int64_t timeout_ms, Done done);
  /// The form without a timer, for a request with many partitions.
  /// REQUIRES: `commit_outcome` has returned nothing under the same `lock`.
  Ticket await_committed(Offset end, Loop& loop, Done done);
  /// For DeleteRecords: calls `done` when all live replicas start at `start` or later, or with
  /// NOT_LEADER_OR_FOLLOWER. REQUIRES: `is_leader`, and the low watermark is below `start`.
  Ticket await_low_watermark(Offset start, Loop& loop, Done done);
  /// Drops the `done` of a wait, unless it has been posted to its loop.
  void cancel(Ticket ticket);

  /// Null unless `is_leader`. Use it only under `lock`.
  LeaderRole* leader() const { return leader_.get(); }
  /// Use it only under `lock`.
  const TieringExit& tiering_exit() const { return *tiering_exit_; }
  /// Notified when the role, the ISR or an offset of the leader changes.
  const std::shared_ptr<Arrivals>& arrivals() const { return arrivals_; }

  // For ReplicaManager.
  void apply(PartitionState state);
  /// Returns whether the health, the withdrawal or the exit from tiered storage may have changed.
  bool tick();
  /// Fails the waiting requests. Every later request gets NOT_LEADER_OR_FOLLOWER.
  void stop();
  bool is_stopped() const { return is_stopped_; }

 private:
  bool is_elected() const;
  bool is_replicated() const { return state_.replicas.size() > 1; }
  bool has_resigned() const { return is_elected() && resigned_epoch_ == state_.leader_epoch; }
  void resign(std::string_view reason);
  void watch_resignation();
  void end_role();
  void abandon_waiters();
  void on_log_idle();
  void start_role();
  bool may_lack_uploaded_records() const;
  void resign_if_behind_bucket();
  void report_fork();
  void start_takeover();
  void start_leading();
  void start_survey(bool is_unusable);
  void continue_survey();
  void look_for_successor();
  void update_health();
  void update_age();
  void watch_disk();
  void continue_tiering_exit();
  void on_epoch_assigned(LeaderEpoch epoch, const Status& status);
  void on_leader_changed();

  const std::shared_ptr<ReplicationContext> context_;
  const std::shared_ptr<Log> log_;
  const TopicId topic_id_;
  const std::shared_ptr<ReplicaCondition> condition_;
  const std::shared_ptr<StallWatch> stall_;
  const std::shared_ptr<TieringExit> tiering_exit_;
  PartitionState state_;
  std::shared_ptr<SurveyRole> survey_;
  std::shared_ptr<RemoteTakeover> takeover_;  // with the survey, and until the epoch has started
  std::int64_t elected_ms_ = 0;
  std::optional<std::int64_t> stranded_ms_;  // since when it is a damaged leader without followers
  ReplicaHealth reported_health_;            // at the last `update_withdrawal`
  bool is_full_ = false;
  bool is_withdrawn_ = false;
  LeaderEpoch elected_since_ = kNoLeaderEpoch;  // -1 unless the metadata names this broker
  LeaderEpoch resigned_epoch_ = kNoLeaderEpoch;
  LeaderEpoch takeover_epoch_ = kNoLeaderEpoch;  // the last that began with a takeover
  Offset forked_from_ = kNoOffset;               // set when it starts to lead
  WaitId resignation_poll_ = 0;
  std::shared_ptr<LeaderRole> leader_;
  std::shared_ptr<FollowerRole> follower_;
  bool is_log_busy_ = false;  // with an epoch change, or the last operation of a follower
  bool is_stopped_ = false;
  int failures_ = 0;  // of epoch changes in a row
  std::string logged_cause_;
  Ticket last_ticket_ = 0;
  OffsetWaiters commit_waiters_;
  OffsetWaiters deletion_waiters_;
  const std::shared_ptr<Arrivals> arrivals_ = std::make_shared<Arrivals>(log_);
};

}  // namespace oncelog::tools::broker
