// Role changes, and the waits that outlast a leader epoch.
//
// Metadata can change the role at any time, but the log's operations end later. A follower's
// truncation or append must have ended before the replica leads, and so must the start of an epoch
// before it follows. `is_log_busy_` is set while such an operation runs. A new epoch calls
// `end_role` and then `start_role`, which does nothing while the log is busy. The end of the
// operation calls it again, and it then reads the newest metadata, so no changes are queued.
//
//   state       members that are set             next state
//   idle        none                             following if not elected; starting if it is known
//                                                to have all records; otherwise surveying
//   following   follower_                        idle at a new epoch, through retiring if an
//                                                operation is running
//   retiring    follower_, is_log_busy_          idle, in `on_log_idle`
//   surveying   survey_, and takeover_ if the    starting, once the check of the followers' log
//               bucket may have more records     ends has decided; idle at a new epoch
//   starting    is_log_busy_, and any takeover_  leading; idle if the epoch is outdated, or until
//                                                the retry after a failure
//   leading     leader_                          idle at a new epoch or after `resign`; surveying
//                                                if it is damaged and no follower can join the ISR
//
// At most one of leader_, follower_ and survey_ is set. After `resign`, the replica does not lead
// again until the controller starts a new epoch.
#include "tools/broker/replication/replica.h"

#include <algorithm>
#include <utility>

#include "oncelog/bucket_history.h"

#include "storage/base/assert.h"
#include "tools/broker/controller_client/controller_quorum.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/replication/follower_role.h"
#include "tools/broker/replication/in_sync_times.h"
#include "tools/broker/replication/leader_role.h"
#include "tools/broker/replication/remote_takeover.h"
#include "tools/broker/replication/stall_watch.h"
#include "tools/broker/replication/survey_role.h"
#include "tools/broker/replication/tiering_exit.h"
#include "tools/common/failure_cause.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

Replica::Replica(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log,
                 TopicId topic_id, ReplicaHealth health)
    : context_(std::move(context)),
      log_(std::move(log)),
      topic_id_(topic_id),
      condition_(std::make_shared<ReplicaCondition>(log_, health, context_->loop.now_ms())),
      stall_(std::make_shared<StallWatch>(context_, log_)),
      tiering_exit_(std::make_shared<TieringExit>(context_, log_, condition_)) {}

bool Replica::is_elected() const {
  return !is_stopped_ && state_.leader == context_->options.node_id;
}

void Replica::apply(PartitionState state) {
  const auto lock = context_->lock();
  if (is_stopped_ || state.leader_epoch < state_.leader_epoch) return;
  const bool is_new_epoch = state.leader_epoch != state_.leader_epoch;
  const bool is_first_state = state_.leader_epoch == kNoLeaderEpoch;
  state_ = std::move(state);
  update_health();
  update_age();
  tiering_exit_->apply(state_);
  if (!is_new_epoch) {
    if (leader_) leader_->apply(state_);
    if (follower_) follower_->reconfigure(state_);
    continue_tiering_exit();
    return continue_survey();
  }
  failures_ = 0;
  if (!is_elected()) {
    abandon_waiters();
  } else if (elected_since_ == kNoLeaderEpoch) {
    elected_since_ = state_.leader_epoch;
    elected_ms_ = context_->now_ms();
  }
  // A starting broker is fenced, and so cannot have been elected.
  const auto self = context_->brokers.find(state_.leader);
  if (is_first_state && is_elected() && self != context_->brokers.end() && self->second.is_fenced)
    return resign("an earlier process led in it, and its followers may have batches that it lost");
  end_role();
  start_role();
}

void Replica::resign(std::string_view reason) {
  ONCELOG_ASSERT(is_elected());
  resigned_epoch_ = state_.leader_epoch;
  log_event(Level::kWarn, "replica_withdrawn", to_string(name()),
            text("giving up leader epoch {}, because {}", resigned_epoch_, reason));
  abandon_waiters();
  end_role();
}

/// The high watermark never passes this offset, so the poll ends only with an error or the role.
void Replica::watch_resignation() {
  const auto ended = [this](const Result<WaitOutcome>& outcome) {
    if (outcome.ok()) return;
    if (outcome.error().code == ErrorCode::kBusy) return watch_resignation();
    if (outcome.error().code == ErrorCode::kNotLeader)
      resign("a failed write has discarded batches that followers may have");
  };
  resignation_poll_ = log_->when_replicated(
      kUnlimited, state_.leader_epoch, -1,
      on_loop<Result<WaitOutcome>>(context_->loop, context_->guard(std::weak_ptr(leader_), ended)));
}

void Replica::stop() {
  const auto lock = context_->lock();
  if (std::exchange(is_stopped_, true)) return;
  const bool may_lead = elected_since_ != kNoLeaderEpoch;
  abandon_waiters();
  end_role();
  follower_ = nullptr;
  if (may_lead) log_->resign_leadership(nullptr);
}

bool Replica::tick() {
  const auto lock = context_->lock();
  if (is_stopped_) return false;
  update_health();
  update_age();
  watch_disk();
  continue_survey();
  look_for_successor();
  resign_if_behind_bucket();
  report_fork();
  if (leader_) leader_->tick();
  if (follower_) follower_->tick();
  continue_tiering_exit();
  // A follower that has been fenced no longer holds the low watermark back.
  if (leader_ && !deletion_waiters_.empty())
    context_->loop.post(context_->guard(weak_from_this(), [this] { on_leader_changed(); }));
  return !health().is_sound() || health() != reported_health_ || is_full_ || is_withdrawn_ ||
         survey_ || stall_->is_stalled() || has_resigned() || must_repeat_directory() ||
         tiering_exit_->is_pending();
}

void Replica::update_health() {
  condition_->check_log(state_.leader_epoch);
  const bool is_caught_up = follower_ && follower_->is_caught_up();
  const bool is_in_isr = has_node(state_.isr, context_->options.node_id);
  if (!is_in_isr || is_elected() || state_.leader < 0 || health().is_damaged) return;
  // The leader may add this replica to the ISR because of a fetch that it sent before it discarded
  // its files. So an incomplete replica in the ISR counts as complete only once it has caught up.
  if (is_caught_up || !health().is_incomplete()) condition_->set_complete();
}

/// Metadata can be outdated, so the membership counts for the time at which it was last current.
void Replica::update_age() {
  if (health().is_sound() && has_node(state_.isr, context_->options.node_id))
    condition_->on_in_sync(context_->quorum->metadata_time_ms());
  if (!is_replicated()) return;
  if (const std::optional<std::int64_t> time_ms = condition_->take_unsaved_time())
    context_->in_sync_times->save(*log_, *time_ms);
}

void Replica::watch_disk() {
  const bool waits_for_bucket = takeover_ || (follower_ && follower_->waits_for_bucket());
  stall_->tick(is_log_busy_ && !waits_for_bucket && (is_elected() || stall_->is_stalled()));
  if (leader_ && !condition_->is_read_only()) stall_->probe(state_.leader_epoch);
}

void Replica::continue_tiering_exit() {
  if (leader_ && tiering_exit_->lead(leader_->rules())) arrivals_->notify();
  if (follower_) follower_->report_switch_serial(log_->remote_state().switch_serial);
}

bool Replica::update_withdrawal(bool is_full) {
  const auto lock = context_->lock();
  is_full_ = is_full;
  reported_health_ = health();
  const bool is_just_elected =
      context_->now_ms() - elected_ms_ < context_->options.replication.fetch_backoff_ms;
  const bool withdraws =
      should_withdraw({context_->options.node_id, health(), is_full, survey_ != nullptr,
                       is_just_elected, stall_->is_stalled(), has_resigned()},
                      state_, context_->brokers);
  if (!std::exchange(is_withdrawn_, withdraws) && withdraws && is_leader()) {
    const char* const disk = is_full ? "the disk is full" : "the disk is stalled";
    log_event(Level::kWarn, "replica_withdrawn", to_string(name()),
              text("giving up the leadership, because {}",
                   health().is_damaged ? "the replica is damaged" : disk));
  }
  // The repair will close the log, and one more fetch would make the leader wait for this replica
  // until it ends. A leader that has not served it yet may need its position for a survey.
  if (withdraws && health().is_damaged && follower_ && follower_->knows_lag())
    follower_->stop_fetching();
  return withdraws;
}

bool Replica::must_repeat_directory() const {
  const auto lock = context_->lock();
  const std::int32_t node = context_->options.node_id;
  if (is_withdrawn_)
    return has_node(state_.isr, node) && follower_ && follower_->is_failing() && is_full_;
  const bool has_no_candidates = state_.isr.empty() && state_.eligible_leaders.empty();
  return state_.leader < 0 && is_live(context_->brokers, node) &&
         (has_no_candidates || has_node(state_.isr, node) ||
          has_node(state_.eligible_leaders, node));
}

/// They fail in a later task, because the caller is in the middle of applying metadata.
void Replica::abandon_waiters() {
  elected_since_ = kNoLeaderEpoch;
  if (commit_waiters_.empty() && deletion_waiters_.empty()) return;
  commit_waiters_.abandon();
  deletion_waiters_.abandon();
  context_->loop.post([self = shared_from_this()] {
    const auto lock = self->lock();
    self->commit_waiters_.fail_abandoned();
    self->deletion_waiters_.fail_abandoned();
  });
}

void Replica::end_role() {
  if (takeover_) takeover_->cancel();
  if (!is_log_busy_) takeover_ = nullptr;
  survey_ = nullptr;
  if (leader_) {
    leader_ = nullptr;
    tiering_exit_->stop_leading();
    log_->cancel_wait(std::exchange(resignation_poll_, 0));
    if (context_->leadership_changed)
      context_->leadership_changed(name(), log_, state_.leader_epoch, false);
  }
  if (follower_) {
    is_log_busy_ = follower_->retire(context_->guard(weak_from_this(), [this] { on_log_idle(); }));
    if (!is_log_busy_) follower_ = nullptr;
  }
  arrivals_->notify();
}

void Replica::on_log_idle() {
  is_log_busy_ = false;
  follower_ = nullptr;
  takeover_ = nullptr;
  start_role();
}

void Replica::start_role() {
  if (is_stopped_ || is_log_busy_ || leader_ || follower_ || survey_) return;
  if (!is_elected()) {
    ONCELOG_ASSERT(commit_waiters_.empty());  // a follower may truncate their records
    follower_ = std::make_shared<FollowerRole>(context_, log_, condition_, tiering_exit_, topic_id_,
                                               state_);
    return follower_->start(condition_->is_read_only() ? -1 : state_.leader);
  }
  if (may_lack_uploaded_records()) {
    start_takeover();
  } else if (health().completeness == Completeness::kComplete) {
    return start_leading();
  }
  start_survey(condition_->is_read_only());
}

/// A clean election never waits for the bucket, also after a crash.
bool Replica::may_lack_uploaded_records() const {
  const RemoteState remote = log_->remote_state();
  if (!remote.manifest || condition_->is_read_only() || has_resigned()) return false;
  if (remote.awaits_bucket) return true;  // it was restored from a backup or a snapshot
  return remote.needs_restart || state_.is_recovering || health().is_incomplete();
}

/// After a cluster is restored from disk snapshots, the bucket can have a later leader epoch than
/// the controller. The leader then resigns, and each election raises the epoch, until it reaches
/// the bucket's. A log that could not be compared before its election takes over in the next one.
///
/// A log that has lost its copy of the manifest has lost its start offset too. If the bucket cannot
/// supply that, another leader can. It resigns only once, because the bucket may be at fault.
void Replica::resign_if_behind_bucket() {
  if (!leader_ || condition_->is_read_only() || takeover_epoch_ == state_.leader_epoch) return;
  const RemoteState remote = log_->remote_state();
  const bool lacks_start = remote.manifest && !remote.last_sync.ok() &&
                           remote.last_sync.error().code == ErrorCode::kRemoteCorrupt &&
                           remote.manifest->end < log_->offsets().local_start;
  if (remote.awaits_bucket) {
    resign("the bucket has later or different records, or a later leader epoch");
  } else if (lacks_start && state_.isr.size() > 1 && resigned_epoch_ == kNoLeaderEpoch) {
    resign("neither its copy of the manifest nor the bucket reaches its local segments");
  } else {
    return;
  }
  log_->resign_leadership(nullptr);
}

/// Followers compare this with their own view of the bucket; see `FollowerRole::first_forked`. An
/// agreement from before this epoch's claim of the manifest may be outdated.
void Replica::report_fork() {
  if (!leader_) return;
  Offset from = kLeaderMayBeForked;
  if (const auto copy = log_->remote_state().manifest) {
    const BucketHistory history = bucket_history(*context_->options.store, name());
    if (history == BucketHistory::kForked) {
      from = copy->end;
    } else if (history == BucketHistory::kSame && copy->writer_epoch == state_.leader_epoch) {
      from = kLeaderIsNotForked;
    }
  }
  if (std::exchange(forked_from_, from) != from) arrivals_->notify();
}

/// A takeover can replace the log. The metadata may have skipped another leader's epoch, so appends
/// of earlier epochs can still be waiting.
void Replica::start_takeover() {
  abandon_waiters();
  elected_since_ = takeover_epoch_ = state_.leader_epoch;
  takeover_ = std::make_shared<RemoteTakeover>(context_, log_, tiering_exit_, state_.leader_epoch);
  takeover_->read_manifest(context_->guard(weak_from_this(), [this](LogEnd uploaded) {
    survey_->set_uploaded(uploaded);
    continue_survey();
  }));
}

/// Followers that need a corrupt batch never join the ISR, so the leader could never withdraw.
void Replica::look_for_successor() {
  const bool is_stranded =
      is_elected() && health().is_damaged && !survey_ && !(leader_ && leader_->proposal()) &&
      can_followers_take_over(leader_ ? leader_->rules().partition() : state_, context_->brokers);
  if (!is_stranded) return stranded_ms_.reset();
  if (!stranded_ms_) stranded_ms_ = context_->now_ms();
  if (is_log_busy_ ||
      context_->now_ms() - *stranded_ms_ < context_->options.replication.lag_time_max_ms)
    return;
  stranded_ms_.reset();
  end_role();
  start_survey(true);
}

void Replica::start_survey(bool is_unusable) {
  const LogOffsets offsets = log_->offsets();
  Survey survey{health().completeness,
                {log_->leader_epoch(), offsets.acknowledged_end},
                offsets.high_watermark,
                is_unusable};
  if (takeover_) {
    survey.completeness = std::max(survey.completeness, Completeness::kUnconfirmed);
    survey.uploaded.reset();
  }
  survey_ = std::make_shared<SurveyRole>(context_, name(), topic_id_, std::move(survey));
  continue_survey();
}

void Replica::continue_survey() {
  if (!survey_ || !survey_->decide(state_)) return;
  survey_ = nullptr;
  if (!condition_->is_read_only() && !takeover_) condition_->set_complete();
  start_leading();
}

/// A read-only log may start or end at a wrong offset, which followers would adopt.
bool Replica::admit_follower(std::int32_t node, const Survey::Report& report) {
  const auto lock = context_->lock();
  if (survey_ && has_node(state_.replicas, node)) {
    survey_->record_fetch(node, report);
    continue_survey();
  }
  return is_leader() && !condition_->is_read_only();
}

void Replica::start_leading() {
  ONCELOG_ASSERT(is_elected() && !is_log_busy_ && !leader_ && !follower_ && !survey_);
  ONCELOG_ASSERT(health().completeness == Completeness::kComplete || condition_->is_read_only() ||
                 takeover_);
  if (has_resigned()) return;
  const LeaderEpoch epoch = state_.leader_epoch;
  is_log_busy_ = true;
  if (condition_->is_read_only())
    return context_->loop.post(
        context_->guard(weak_from_this(), [this, epoch] { on_epoch_assigned(epoch, {}); }));
  const auto assigned = context_->guard(
      weak_from_this(), [this, epoch](const Status& status) { on_epoch_assigned(epoch, status); });
  if (takeover_) return takeover_->lead(assigned);
  log_->assign_leader_epoch(epoch, on_loop<Status>(context_->loop, assigned));
}

void Replica::on_epoch_assigned(LeaderEpoch epoch, const Status& status) {
  ONCELOG_ASSERT(is_log_busy_ && !leader_ && !follower_);
  if (is_stopped_ || epoch != state_.leader_epoch) return on_log_idle();
  is_log_busy_ = false;
  const bool has_left_bucket = takeover_ && takeover_->has_left_bucket();
  const bool has_read_bucket = std::exchange(takeover_, nullptr) != nullptr;
  if (has_read_bucket && status.ok()) condition_->set_complete();
  if (!status.ok() && status.error().code == ErrorCode::kFencedLeaderEpoch &&
      log_->leader_epoch() <= epoch)
    return resign(has_read_bucket ? status.error().message : "the log has resigned from it");
  if (!status.ok()) {
    if (is_new_cause(status.error(), logged_cause_) || failures_ == 0) {
      log_event(Level::kError, "leadership_delayed", to_string(name()),
                text("cannot start leader epoch {}: {}", epoch, to_string(status.error())));
    }
    failures_ = std::min(failures_ + 1, ReplicationContext::kFailuresToLongestBackoff);
    context_->loop.after(context_->backoff_ms(failures_),
                         context_->guard(weak_from_this(), [this] { start_role(); }));
    return;
  }
  ONCELOG_ASSERT(is_elected() && !has_resigned());
  leader_ = std::make_shared<LeaderRole>(
      context_, log_, topic_id_, state_,
      context_->guard(weak_from_this(), [this] { on_leader_changed(); }));
  leader_->tick();
  report_fork();
  if (has_left_bucket) tiering_exit_->lead_without_bucket();
  // A follower that needs the bucket would otherwise wait for the periodic sync.
  if (const LogOffsets offsets = log_->offsets(); offsets.local_start > offsets.log_start &&
                                                  !agrees_with_bucket() &&
                                                  !condition_->is_read_only())
    log_->sync_remote([](const Status&) {});
  if (!condition_->is_read_only()) watch_resignation();
  if (context_->leadership_changed) context_->leadership_changed(name(), log_, epoch, true);
  on_leader_changed();
}

void Replica::on_leader_changed() {
  const std::shared_ptr<LeaderRole> leader = leader_;
  if (!leader) return;
  arrivals_->notify();
  commit_waiters_.complete(
      leader->committed_end(),
      has_min_isr() ? KafkaError::kNone : KafkaError::kNotEnoughReplicasAfterAppend);
  if (!deletion_waiters_.empty())
    deletion_waiters_.complete(leader->low_watermark(), KafkaError::kNone);
}

std::unique_lock<std::recursive_mutex> Replica::lock() const {
  return context_->lock();
}

bool Replica::is_leader() const {
  const auto lock = context_->lock();
  return leader_ != nullptr;
}

LeaderEpoch Replica::leader_epoch() const {
  const auto lock = context_->lock();
  return state_.leader_epoch;
}

bool Replica::may_overlap_requests() const {
  const auto lock = context_->lock();
  return !is_replicated() || (leader_ && leader_->may_overlap_requests());
}

bool Replica::agrees_with_bucket() const {
  const auto lock = context_->lock();
  return !is_stopped_ && bucket_history(*context_->options.store, name()) == BucketHistory::kSame;
}

ReplicaHealth Replica::health() const {
  const auto lock = context_->lock();
  return condition_->health();
}

KafkaError Replica::check_epoch(LeaderEpoch client_epoch) const {
  const auto lock = context_->lock();
  if (is_stopped_) return KafkaError::kNotLeaderOrFollower;
  if (client_epoch == kNoLeaderEpoch || client_epoch == leader_epoch()) return KafkaError::kNone;
  return client_epoch < leader_epoch() ? KafkaError::kFencedLeaderEpoch
                                       : KafkaError::kUnknownLeaderEpoch;
}

KafkaError Replica::check_leader(LeaderEpoch client_epoch) const {
  const auto lock = context_->lock();
  const KafkaError error = check_epoch(client_epoch);
  return error == KafkaError::kNone && !is_leader() ? KafkaError::kNotLeaderOrFollower : error;
}

bool Replica::has_min_isr() const {
  const auto lock = context_->lock();
  return !leader_ || leader_->rules().has_min_isr();
}

ReplicaStatus Replica::status() const {
  const auto lock = context_->lock();
  const PartitionState& state = leader_ ? leader_->rules().partition() : state_;
  ReplicaStatus status{is_leader(),    state.leader, state.leader_epoch,
                       state.replicas, state.isr,    effective_min_isr(state)};
  if (leader_) status.followers = leader_->followers();
  if (!leader_) status.lag = follower_ && follower_->knows_lag() ? follower_->lag() : kNoOffset;
  status.health = health();
  return status;
}

std::optional<KafkaError> Replica::commit_outcome(Offset end, LeaderEpoch epoch) const {
  const auto lock = context_->lock();
  // Only a follower or a takeover truncates, so otherwise the append outlasts its epoch.
  if (elected_since_ == kNoLeaderEpoch || epoch < elected_since_)
    return KafkaError::kNotLeaderOrFollower;
  if (!leader_ || leader_->committed_end() < end) return std::nullopt;
  return has_min_isr() ? KafkaError::kNone : KafkaError::kNotEnoughReplicasAfterAppend;
}

void Replica::await_committed(Offset end, LeaderEpoch epoch, std::int64_t timeout_ms, Done done) {
  const auto lock = context_->lock();
  Loop& loop = context_->loop;
  if (const std::optional<KafkaError> outcome = commit_outcome(end, epoch))
    return loop.post([done = std::move(done), error = *outcome] { done(error); });
  const auto timer = std::make_shared<Loop::Timer>(0);
  const Ticket ticket = await_committed(end, loop, [&loop, timer, done](KafkaError outcome) {
    if (*timer == 0) return;
    loop.cancel(*timer);
    done(outcome);
  });
  *timer =
      loop.after(timeout_ms, [self = shared_from_this(), ticket, timer, done = std::move(done)] {
        *timer = 0;
        self->cancel(ticket);
        done(KafkaError::kRequestTimedOut);
      });
}

Replica::Ticket Replica::await_committed(Offset end, Loop& loop, Done done) {
  const auto lock = context_->lock();
  ONCELOG_ASSERT(is_elected() && (!leader_ || leader_->committed_end() < end));
  commit_waiters_.add(++last_ticket_, end, on_loop(loop, std::move(done)));
  return last_ticket_;
}

Replica::Ticket Replica::await_low_watermark(Offset start, Loop& loop, Done done) {
  const auto lock = context_->lock();
  ONCELOG_ASSERT(leader_ && leader_->low_watermark() < start);
  deletion_waiters_.add(++last_ticket_, start, on_loop(loop, std::move(done)));
  return last_ticket_;
}

void Replica::cancel(Ticket ticket) {
  const auto lock = context_->lock();
  deletion_waiters_.cancel(ticket);
  commit_waiters_.cancel(ticket);
}

}  // namespace oncelog::tools::broker
