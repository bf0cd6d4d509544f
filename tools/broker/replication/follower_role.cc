// Applies a leader's fetch responses to the local log, and chooses the next fetch position.
//
// After any failure the role pauses and makes the log resign again. That call waits for a reload of
// the log, so the next position describes the reloaded log.
#include "tools/broker/replication/follower_role.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/replication/fetcher.h"
#include "tools/broker/replication/in_sync_times.h"
#include "tools/broker/replication/kept_records.h"
#include "tools/broker/replication/tiering_exit.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

FollowerRole::FollowerRole(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log,
                           std::shared_ptr<ReplicaCondition> condition,
                           std::shared_ptr<TieringExit> tiering_exit, TopicId topic_id,
                           const PartitionState& partition)
    : context_(std::move(context)),
      log_(std::move(log)),
      condition_(std::move(condition)),
      tiering_exit_(std::move(tiering_exit)),
      topic_id_(topic_id),
      epoch_(partition.leader_epoch),
      loop_(&context_->loop),
      had_changed_bucket_(log_->remote_state().manifest && history() == BucketHistory::kChanged) {
  reconfigure(partition);
}

void FollowerRole::start(std::int32_t leader) {
  ONCELOG_ASSERT(leader != context_->options.node_id && fetcher_ == nullptr && !is_retired_);
  if (leader >= 0) {
    fetcher_ =
        &context_->fetchers->of(leader, ReplicationContext::slot_of(topic_id_, name().partition));
    loop_ = &fetcher_->loop();
    fetcher_->add(shared_from_this());
  }
  settle();
}

void FollowerRole::reconfigure(const PartitionState& partition) {
  may_have_gaps_ = partition.may_have_gaps;
  segment_bytes_ = log_->options().segment_bytes;
  // The next fetch may have another local start to report.
  if (fetcher_ != nullptr && phase_ == Phase::kReady) fetcher_->on_changed(*this);
}

void FollowerRole::report_switch_serial(std::int64_t serial) {
  if (serial <= switch_serial_) return;
  switch_serial_ = serial;
  if (fetcher_ != nullptr && phase_ == Phase::kReady) fetcher_->on_changed(*this);
}

void FollowerRole::stop_fetching() {
  if (fetcher_ != nullptr) std::exchange(fetcher_, nullptr)->remove(*this);
}

bool FollowerRole::retire(std::function<void()> idle) {
  is_retired_ = true;
  stop_fetching();
  if (phase_ != Phase::kBusy) return false;
  if (waits_for_bucket_) log_->resign_leadership(nullptr);  // ends the wait
  idle_ = std::move(idle);
  return true;
}

Offset FollowerRole::lag() const {
  return std::max<Offset>(leader_.high_watermark - log_->offsets().acknowledged_end, 0);
}

/// A new leader's high watermark can lag. The log is past the previous one's if it has a batch of
/// this epoch, or if a whole round brought no batch.
bool FollowerRole::is_caught_up() const {
  if (fetcher_ == nullptr || leader_.high_watermark == kNoOffset || lag() > 0 || is_failing())
    return false;
  return log_->leader_epoch() == epoch_ ||
         (phase_ == Phase::kReady && fetcher_->rounds() >= ready_round_ + 2);
}

std::optional<FetchPosition> FollowerRole::position() const {
  if (phase_ != Phase::kReady) return std::nullopt;
  const LogOffsets offsets = log_->offsets();
  ONCELOG_ASSERT(offsets.acknowledged_end <= offsets.durable_end);
  const std::int64_t bytes_max =
      std::min<std::int64_t>(context_->options.replication.fetch_bytes_max, segment_bytes_);
  return FetchPosition{epoch_,
                       offsets.acknowledged_end,
                       log_->leader_epoch(),
                       offsets.log_start,
                       static_cast<std::int32_t>(bytes_max),
                       tiering_exit_->local_start(),
                       context_->options.bucket ? switch_serial_ : -1};
}

std::vector<FetchPartitionsRequest::EpochEnd> FollowerRole::earlier_epochs() const {
  std::vector<FetchPartitionsRequest::EpochEnd> ends;
  if (knows_lag()) return ends;
  const Offset start = log_->offsets().log_start;
  for (LeaderEpoch later = log_->leader_epoch(); later > 0 && ends.size() < kEarlierEpochsMax;) {
    const Result<LeaderEpochEnd> found = log_->end_offset_for_epoch(later - 1);
    if (!found.ok() || found->end_offset <= start) break;
    ends.push_back({found->epoch, found->end_offset});
    later = found->epoch;
  }
  return ends;
}

bool FollowerRole::is_at(const FetchPosition& sent) const {
  return phase_ == Phase::kReady && sent.leader_epoch == epoch_ &&
         sent.offset == log_->offsets().acknowledged_end && sent.last_epoch == log_->leader_epoch();
}

void FollowerRole::become(Phase phase) {
  phase_ = phase;
  if (fetcher_ == nullptr) return;
  ready_round_ = fetcher_->rounds();
  fetcher_->on_changed(*this);
}

void FollowerRole::settle() {
  ONCELOG_ASSERT(!is_retired_);  // its successor may have started an epoch
  become(Phase::kBusy);
  log_->resign_leadership(
      on_loop<Status>(*loop_, context_->guard(weak_from_this(), [this](const Status& status) {
        if (end_operation(status)) become(Phase::kReady);
      })));
}

/// Returns whether the role continues with its next step.
bool FollowerRole::end_operation(const Status& status) {
  ONCELOG_ASSERT(phase_ == Phase::kBusy);
  if (!status.ok() && shows_damage(status.error()))
    condition_->set_damaged(to_string(status.error()));
  if (is_retired_) {
    phase_ = Phase::kPausing;
    if (idle_) std::exchange(idle_, nullptr)();
    return false;
  }
  if (!status.ok()) back_off(to_string(status.error()));
  return status.ok();
}

void FollowerRole::back_off(const std::string& reason) {
  constexpr int kLongest = ReplicationContext::kFailuresToLongestBackoff;
  failures_ = std::min(failures_ + 1, kLongest);
  if (failures_ == kLongest && fetcher_ != nullptr) fetcher_->report_stall(name(), reason);
  become(Phase::kPausing);
  loop_->after(context_->backoff_ms(failures_), context_->guard(weak_from_this(), [this] {
    if (!is_retired_) settle();
  }));
}

bool FollowerRole::on_response(const FetchPartitionsResponse::Partition& response,
                               const ResponseFrame& frame) {
  ONCELOG_ASSERT(phase_ == Phase::kReady);
  if (response.error != KafkaError::kNone) {
    on_error(response.error);
    return false;
  }
  report_switch_serial(response.switch_serial);
  const LogOffsets offsets = log_->offsets();
  if (response.diverging_end != kNoOffset) {
    const Result<LeaderEpochEnd> own = log_->end_offset_for_epoch(response.diverging_epoch);
    if (!own.ok()) {
      back_off(to_string(own.error()));
      return false;
    }
    keep_and_repair(repair_divergence(response.diverging_end, *own, offsets.acknowledged_end),
                    text("epoch {} ends at offset {} on the leader", response.diverging_epoch,
                         response.diverging_end),
                    nullptr);
    return false;
  }
  leader_forked_from_ = response.forked_from;
  if (first_forked() != kNoOffset) {
    confirm_fork();
    return false;
  }
  if (log_->remote_state().needs_restart) {
    restart_from_remote("the log lacks its copy of the manifest");
    return false;
  }
  const LogRepair unverified =
      repair_unverified(offsets, log_->leader_epoch() == epoch_, response.log_start);
  if (unverified.kind != LogRepair::Kind::kNone) {
    repair(unverified, "the leader has deleted the records that would show a divergence", nullptr);
    return false;
  }
  const Result<AppendPlan> plan =
      plan_append(response.records.bytes, {offsets.log_start, offsets.acknowledged_end},
                  response.log_start, segment_bytes_);
  if (!plan.ok()) {
    back_off(text("invalid batch from the leader at offset {}: {}", offsets.acknowledged_end,
                  to_string(plan.error())));
    return false;
  }
  if (!accepts(*plan)) return false;
  leader_ = {response.log_start, response.high_watermark};
  if (plan->first.kind != LogRepair::Kind::kNone) {
    keep_and_repair(
        plan->first, "the leader's next batch begins there",
        [batches = plan->batches, frame](FollowerRole& role) { role.append(batches, frame); });
    return false;
  }
  adopt_leader_offsets();  // also before an append, so that DeleteRecords can free a full disk
  if (plan->batches.empty()) {
    failures_ = 0;
    return false;
  }
  append(plan->batches, frame);
  return true;
}

void FollowerRole::on_error(KafkaError error) {
  if (tiering_exit_->obey(error)) return become(Phase::kReady);
  if (error == KafkaError::kOffsetMovedToTieredStorage)
    return restart_from_remote("the leader has the next records only in its bucket");
  const bool is_denied = error == KafkaError::kTopicAuthorizationFailed ||
                         error == KafkaError::kClusterAuthorizationFailed;
  back_off(text("the leader of epoch {} returns {}{}", epoch_, error_name(error),
                is_denied ? "; grant this broker's principal ClusterAction on the cluster" : ""));
}

/// The log sets aside the committed records that the bucket lacks.
void FollowerRole::restart_from_remote(const std::string& cause) {
  if (!log_->remote_state().manifest) {
    return back_off(cause +
                    ", but this replica is not tiered; its broker needs the leader's "
                    "remote.storage.url, and its topic remote.storage.enable=true");
  }
  const auto restarted = [this, cause,
                          before = log_->offsets().acknowledged_end](const Status& status) {
    waits_for_bucket_ = false;
    if (!end_operation(status)) return;
    const Offset end = log_->offsets().acknowledged_end;
    if (end == before)
      return back_off(
          text("{}, but this broker's bucket has no records from offset {} on", cause, end));
    ++context_->counters.truncations;
    log_event(Level::kInfo, "replica_truncated", to_string(name()),
              text("restarted the log from end offset {} at the bucket's end {}: {}", before, end,
                   cause));
    become(Phase::kReady);
  };
  requested_watermark_ = kNoOffset;
  waits_for_bucket_ = true;
  become(Phase::kBusy);
  log_->restart_from_remote(kNoLeaderEpoch,
                            on_loop<Status>(*loop_, context_->guard(weak_from_this(), restarted)));
}

void FollowerRole::tick() {
  if (first_forked() == kNoOffset) return;
  loop_->post(context_->guard(weak_from_this(), [this] {
    if (first_forked() != kNoOffset && phase_ == Phase::kReady) confirm_fork();
  }));
}

BucketHistory FollowerRole::history() const {
  return bucket_history(*context_->options.store, name());
}

/// The offset from which the log may differ from its leader's although their epochs match, or -1.
///
/// That happens after a controller has returned from a snapshot, and has assigned its epochs again.
/// Only the bucket shows it: one of the two logs has the bucket's records, and the other does not.
/// If both differ from the bucket, the partition has diverged as a whole, and nothing is replaced.
///
/// The two read the bucket at different times, so a change of the bucket during this role does not
/// count. Once in an epoch is enough, because a leader changes its history only when one starts.
Offset FollowerRole::first_forked() {
  if (fetcher_ == nullptr || has_leaders_history_ || !leader_forked_from_) return kNoOffset;
  const RemoteState remote = log_->remote_state();
  if (!remote.manifest) return kNoOffset;
  const BucketHistory own = history();
  const LogOffsets offsets = log_->offsets();
  if (*leader_forked_from_ >= 0) {
    has_leaders_history_ = own == BucketHistory::kForked || own == BucketHistory::kChanged;
    const Offset first = std::max(*leader_forked_from_, offsets.log_start);
    return !has_leaders_history_ && offsets.remote_end > first ? first : kNoOffset;
  }
  // After `oncelog remote adopt`, the operator has already chosen the bucket.
  if (*leader_forked_from_ != kLeaderIsNotForked && !remote.awaits_bucket) return kNoOffset;
  const bool differs =
      own == BucketHistory::kForked || (own == BucketHistory::kChanged && had_changed_bucket_);
  return differs ? std::max(offsets.remote_end, offsets.local_start) : kNoOffset;
}

/// Compares with the bucket again, because an operator may have replaced its manifest since.
void FollowerRole::confirm_fork() {
  const auto compared = [this](const Status&) {
    waits_for_bucket_ = false;
    if (!end_operation({})) return;
    const Offset first = first_forked();
    first == kNoOffset ? become(Phase::kReady) : refetch_forked_records(first);
  };
  waits_for_bucket_ = true;
  become(Phase::kBusy);
  log_->sync_remote(on_loop<Status>(*loop_, context_->guard(weak_from_this(), compared)));
}

/// The log does not restart from the bucket, because its leader may have the other history. It
/// would then append that leader's records to the bucket's.
void FollowerRole::refetch_forked_records(Offset first) {
  const LogOffsets offsets = log_->offsets();
  const auto kept = [this, first,
                     end = offsets.acknowledged_end](const Result<std::string>& directory) {
    if (!end_operation(directory.status())) return;
    ++context_->counters.committed_truncations;
    log_event(Level::kError, "committed_records_truncated", to_string(name()),
              text("the leader has other records within offsets {} to {}; those on this disk are "
                   "kept in {}",
                   first, end - 1, *directory));
    repair({LogRepair::Kind::kTruncate, first}, "the leader has other records",
           [](FollowerRole& role) {
             role.has_leaders_history_ = true;
             role.become(Phase::kReady);
           });
  };
  leader_ = {kNoOffset, kNoOffset};
  condition_->set_incomplete();
  become(Phase::kBusy);
  ask_on(
      *loop_, data_dir_of(log_->directory()),
      [io = context_->options.io, log = log_, first] {
        return keep_records_from(*io, *log, first);
      },
      context_->guard(weak_from_this(), kept));
}

/// Finds the age of the log, and then fetches again.
void FollowerRole::read_age() {
  become(Phase::kBusy);
  ask(
      *loop_,
      [io = context_->options.io, data_dirs = context_->options.data_dirs, log = log_] {
        return std::max(InSyncTimes::load(io->files(), data_dirs, *log),
                        earliest_last_append_ms(*log));
      },
      context_->guard(weak_from_this(), [this](std::int64_t time_ms) {
        if (!end_operation({})) return;
        condition_->set_stored_time(time_ms);
        become(Phase::kReady);
      }));
}

/// If it returns false, the role fetches again later.
bool FollowerRole::accepts(const AppendPlan& plan) {
  if (plan.gap != kNoOffset && !may_have_gaps_) {
    back_off(
        text("the leader skips offset {} of a topic that is not compacted; move the leadership, "
             "or, if the "
             "topic was compacted before, set cleanup.policy=delete on it",
             plan.gap));
    return false;
  }
  if (plan.is_compacted && !condition_->knows_age()) {
    read_age();
    return false;
  }
  const std::int64_t now_ms = loop_->now_ms();
  if (plan.is_compacted && condition_->may_have_missed_deletions(
                               now_ms, context_->options.replication.lag_time_max_ms)) {
    condition_->set_damaged(
        "the replica was behind for longer than delete.retention.ms, so the leader may have "
        "removed tombstones and transaction markers that it lacks");
    back_off("the replica is outdated");
    return false;
  }
  condition_->on_contact(now_ms);
  return true;
}

void FollowerRole::keep_and_repair(LogRepair repair, const std::string& cause, Step next) {
  // The bucket can be ahead of the metadata. A truncation into it would lose the producer state.
  if (const auto copy = log_->remote_state().manifest; copy && copy->writer_epoch > epoch_)
    return back_off(text("the bucket has a leader of epoch {}, but the metadata is at epoch {}",
                         copy->writer_epoch, epoch_));
  const LogOffsets offsets = log_->offsets();
  // The leader has deleted the records that a restart removes, unless this log has other ones.
  const bool restarts = repair.kind == LogRepair::Kind::kRestart;
  const Offset first = std::max(restarts ? offsets.log_start : repair.offset, offsets.local_start);
  if ((restarts && history() != BucketHistory::kForked) || first >= offsets.high_watermark)
    return this->repair(repair, cause, std::move(next));
  const auto kept = [=, this, next = std::move(next)](const Result<std::string>& directory) {
    if (!end_operation(directory.status())) return;
    ++context_->counters.committed_truncations;
    log_event(Level::kError, "committed_records_truncated", to_string(name()),
              text("the leader lacks the committed offsets {} to {}: {}; they are kept in {}",
                   first, offsets.high_watermark - 1, cause, *directory));
    this->repair(repair, cause, next);
  };
  become(Phase::kBusy);
  ask_on(
      *loop_, data_dir_of(log_->directory()),
      [io = context_->options.io, log = log_, first] {
        return keep_records_from(*io, *log, first);
      },
      context_->guard(weak_from_this(), kept));
}

void FollowerRole::on_leader_range(LogRange leader) {
  ONCELOG_ASSERT(phase_ == Phase::kReady);
  const std::string cause = text("the leader has offsets {} to {}", leader.start, leader.end);
  const LogRepair needed = repair_range(log_->offsets().acknowledged_end, leader);
  if (needed.kind == LogRepair::Kind::kNone) return back_off("offset out of range, but " + cause);
  keep_and_repair(needed, cause, nullptr);
}

/// Continues with `next`, or with fetching.
void FollowerRole::repair(LogRepair repair, const std::string& cause, Step next) {
  ONCELOG_ASSERT(!is_retired_ && repair.kind != LogRepair::Kind::kNone);
  const Offset end = log_->offsets().acknowledged_end;
  const bool restarts = repair.kind == LogRepair::Kind::kRestart;
  if (restarts || repair.offset < end) {
    ++context_->counters.truncations;
    const bool loses_committed = !restarts && repair.offset < log_->offsets().high_watermark;
    log_event(
        loses_committed ? Level::kWarn : Level::kInfo, "replica_truncated", to_string(name()),
        text("{} the log from end offset {} to {}{}: {}", restarts ? "restarting" : "truncating",
             end, repair.offset, loses_committed ? ", below its high watermark" : "", cause));
  }
  requested_watermark_ = kNoOffset;
  const auto repaired = [this, before = position(), next = std::move(next)](const Status& status) {
    if (!end_operation(status)) return;
    // The records that remain can be forked too, and the periodic sync may be backing off.
    if (!log_->remote_state().last_sync.ok()) log_->sync_remote([](const Status&) {});
    if (next) return next(*this);
    become(Phase::kReady);
    if (position() == before) back_off("a truncation for the leader changed nothing");
  };
  become(Phase::kBusy);
  auto done = on_loop<Status>(*loop_, context_->guard(weak_from_this(), repaired));
  if (restarts) return log_->truncate_fully(repair.offset, std::move(done));
  log_->truncate(repair.offset, std::move(done));
}

void FollowerRole::append(std::span<std::byte> batches, const ResponseFrame& frame) {
  ONCELOG_ASSERT(!is_retired_ && !batches.empty());
  become(Phase::kBusy);
  AppendOptions options;
  options.origin = AppendOrigin::kReplica;
  options.durability = Durability::kDurable;
  options.leader_epoch = epoch_;
  options.validate_in_background = true;
  const auto appended = [this, bytes = std::ssize(batches)](const Result<AppendResult>& result) {
    if (!end_operation(result.status())) return;
    if (result->last_offset == kNoOffset)
      return back_off("the leader sent a batch of a later epoch");
    ONCELOG_ASSERT(result->durable);
    context_->counters.replicated_bytes += bytes;
    failures_ = 0;
    adopt_leader_offsets();
    Throttle& throttle = context_->follower_throttle;
    if (throttle.applies_to(name())) throttle.record(bytes, lag() == 0, context_->now_ms());
    if (condition_->health().is_incomplete()) {
      context_->counters.repaired_bytes += bytes;
      context_->repair_throttle.record(bytes, lag() == 0, context_->now_ms());
    }
    resume_unless_throttled();
  };
  log_->append(Buffer(batches, [frame] {}), options,
               on_loop<Result<AppendResult>>(*loop_, context_->guard(weak_from_this(), appended)));
}

void FollowerRole::resume_unless_throttled() {
  if (is_retired_) return;
  const Throttle& throttle = context_->follower_throttle;
  const std::int64_t now_ms = context_->now_ms();
  const std::int64_t delay_ms = std::max(
      throttle.applies_to(name()) ? throttle.delay_ms(now_ms) : 0,
      condition_->health().is_incomplete() ? context_->repair_throttle.delay_ms(now_ms) : 0);
  if (delay_ms == 0 || lag() == 0) return become(Phase::kReady);
  condition_->on_contact(loop_->now_ms());
  become(Phase::kPausing);
  // In steps, because the operator may raise the rate.
  loop_->after(
      std::min(delay_ms, context_->backoff_ms(ReplicationContext::kFailuresToLongestBackoff)),
      context_->guard(weak_from_this(), [this] { resume_unless_throttled(); }));
}

void FollowerRole::adopt_leader_offsets() {
  const LogOffsets offsets = log_->offsets();
  const AdoptedOffsets own{offsets.log_start,
                           std::max(offsets.high_watermark, requested_watermark_)};
  const AdoptedOffsets adopted = adopt_offsets(own, leader_, offsets.acknowledged_end);
  if (adopted.high_watermark > own.high_watermark) {
    ONCELOG_ASSERT(adopted.high_watermark <= std::min(leader_.high_watermark, offsets.durable_end));
    requested_watermark_ = adopted.high_watermark;
    log_->set_high_watermark(adopted.high_watermark, nullptr);
  }
  // This waits for a checkpoint, so fetching continues meanwhile.
  if (adopted.log_start > own.log_start && !std::exchange(is_deleting_, true)) {
    ONCELOG_ASSERT(adopted.log_start <= std::min(leader_.log_start, adopted.high_watermark));
    log_->delete_records(
        adopted.log_start,
        on_loop<Result<Offset>>(
            *loop_, context_->guard(weak_from_this(), [this](const Result<Offset>& result) {
              on_records_deleted(result);
            })));
  }
}

void FollowerRole::on_records_deleted(const Result<Offset>& start) {
  is_deleting_ = false;
  if (is_retired_ || phase_ != Phase::kReady) return;
  if (!start.ok()) return back_off(to_string(start.error()));
  adopt_leader_offsets();
  become(Phase::kReady);  // the next fetch reports the new start
}

}  // namespace oncelog::tools::broker
