// Role changes, and the waits that outlast a leader epoch.
#include "tools/broker/replication/replica.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/mutant.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/replication/follower_role.h"
#include "tools/broker/replication/leader_role.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

Replica::Replica(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log,
                 TopicId topic_id)
    : context_(std::move(context)), log_(std::move(log)), topic_id_(topic_id) {}

bool Replica::is_elected() const {
  return !is_stopped_ && state_.leader == context_->options.node_id;
}

void Replica::apply(PartitionState state) {
  if (is_stopped_ || state.leader_epoch < state_.leader_epoch) return;
  const bool is_new_epoch = state.leader_epoch != state_.leader_epoch;
  state_ = std::move(state);
  if (!is_new_epoch) {
    if (leader_) leader_->apply(state_);
    if (follower_) follower_->reconfigure();
    return;
  }
  failures_ = 0;
  if (!is_elected()) {
    abandon_waiters();
  } else if (elected_since_ == kNoLeaderEpoch) {
    elected_since_ = state_.leader_epoch;
  }
  end_role();
  start_role();
}

void Replica::stop() {
  if (std::exchange(is_stopped_, true)) return;
  const bool may_lead = elected_since_ != kNoLeaderEpoch;
  abandon_waiters();
  end_role();
  follower_ = nullptr;
  if (may_lead) log_->resign_leadership(nullptr);
}

void Replica::tick() {
  if (!leader_) return;
  leader_->tick();
  // A follower that has been fenced no longer holds the low watermark back.
  if (!deletion_waiters_.empty())
    context_->loop.post(guard(weak_from_this(), [this] { on_leader_changed(); }));
}

/// They fail in a later task, because the caller is in the middle of applying metadata.
void Replica::abandon_waiters() {
  elected_since_ = kNoLeaderEpoch;
  if (commit_waiters_.empty() && deletion_waiters_.empty()) return;
  if (ONCELOG_MUTANT(kDeposedLeaderAcks))
    commit_waiters_.complete(log_->offsets().log_end, KafkaError::kNone);
  commit_waiters_.abandon();
  deletion_waiters_.abandon();
  context_->loop.post([self = shared_from_this()] {
    self->commit_waiters_.fail_abandoned();
    self->deletion_waiters_.fail_abandoned();
  });
}

void Replica::end_role() {
  if (leader_) {
    leader_ = nullptr;
    if (context_->leadership_changed)
      context_->leadership_changed(name(), log_, state_.leader_epoch, false);
  }
  if (follower_) {
    is_log_busy_ = follower_->retire(guard(weak_from_this(), [this] { on_log_idle(); }));
    if (!is_log_busy_) follower_ = nullptr;
  }
  notify_watchers();
}

void Replica::on_log_idle() {
  is_log_busy_ = false;
  follower_ = nullptr;
  start_role();
}

void Replica::start_role() {
  if (is_stopped_ || is_log_busy_ || leader_ || follower_) return;
  const LeaderEpoch epoch = state_.leader_epoch;
  if (!is_elected()) {
    follower_ = std::make_shared<FollowerRole>(context_, log_, topic_id_, epoch);
    return follower_->start(state_.leader);
  }
  is_log_busy_ = true;
  log_->assign_leader_epoch(
      epoch,
      on_loop<Status>(context_->loop, guard(weak_from_this(), [this, epoch](const Status& status) {
                        on_epoch_assigned(epoch, status);
                      })));
}

void Replica::on_epoch_assigned(LeaderEpoch epoch, const Status& status) {
  ONCELOG_ASSERT(is_log_busy_ && !leader_ && !follower_);
  if (is_stopped_ || epoch != state_.leader_epoch) return on_log_idle();
  is_log_busy_ = false;
  if (!status.ok()) {
    if (failures_ == 0) {
      log_event(Level::kError, "leadership_delayed", to_string(name()),
                text("cannot start leader epoch {}: {}", epoch, to_string(status.error())));
    }
    failures_ = std::min(failures_ + 1, ReplicationContext::kFailuresToLongestBackoff);
    context_->loop.after(context_->backoff_ms(failures_),
                         guard(weak_from_this(), [this] { start_role(); }));
    return;
  }
  leader_ = std::make_shared<LeaderRole>(context_, log_, topic_id_, state_,
                                         guard(weak_from_this(), [this] { on_leader_changed(); }));
  leader_->tick();
  if (context_->leadership_changed) context_->leadership_changed(name(), log_, epoch, true);
  on_leader_changed();
}

void Replica::on_leader_changed() {
  const std::shared_ptr<LeaderRole> leader = leader_;
  if (!leader) return;
  notify_watchers();
  commit_waiters_.complete(
      leader->committed_end(),
      has_min_isr() ? KafkaError::kNone : KafkaError::kNotEnoughReplicasAfterAppend);
  if (!deletion_waiters_.empty())
    deletion_waiters_.complete(leader->low_watermark(), KafkaError::kNone);
}

void Replica::watch(std::weak_ptr<ReplicaWatcher> watcher) {
  std::erase_if(watchers_, [](const std::weak_ptr<ReplicaWatcher>& it) { return it.expired(); });
  watchers_.push_back(std::move(watcher));
}

void Replica::notify_watchers() {
  for (const std::weak_ptr<ReplicaWatcher>& watcher : watchers_) {
    if (const std::shared_ptr<ReplicaWatcher> alive = watcher.lock()) alive->on_replica_changed();
  }
}

KafkaError Replica::check_epoch(LeaderEpoch client_epoch) const {
  if (is_stopped_) return KafkaError::kNotLeaderOrFollower;
  if (client_epoch == kNoLeaderEpoch || client_epoch == leader_epoch()) return KafkaError::kNone;
  return client_epoch < leader_epoch() ? KafkaError::kFencedLeaderEpoch
                                       : KafkaError::kUnknownLeaderEpoch;
}

KafkaError Replica::check_leader(LeaderEpoch client_epoch) const {
  const KafkaError error = check_epoch(client_epoch);
  return error == KafkaError::kNone && !is_leader() ? KafkaError::kNotLeaderOrFollower : error;
}

bool Replica::has_min_isr() const {
  return !leader_ || leader_->rules().has_min_isr();
}

ReplicaStatus Replica::status() const {
  const PartitionState& state = leader_ ? leader_->rules().partition() : state_;
  ReplicaStatus status{is_leader(),    state.leader, state.leader_epoch,
                       state.replicas, state.isr,    effective_min_isr(state)};
  if (leader_) status.followers = leader_->followers();
  if (follower_) status.lag = follower_->lag();
  return status;
}

std::optional<KafkaError> Replica::commit_outcome(Offset end, LeaderEpoch epoch) const {
  // Only a follower truncates. So the append is still in the log, also in a later epoch.
  if (elected_since_ == kNoLeaderEpoch || epoch < elected_since_)
    return KafkaError::kNotLeaderOrFollower;
  if (!leader_ || leader_->committed_end() < end) return std::nullopt;
  return has_min_isr() ? KafkaError::kNone : KafkaError::kNotEnoughReplicasAfterAppend;
}

void Replica::await_committed(Offset end, LeaderEpoch epoch, std::int64_t timeout_ms, Done done) {
  Loop& loop = context_->loop;
  if (const std::optional<KafkaError> outcome = commit_outcome(end, epoch))
    return loop.post([done = std::move(done), error = *outcome] { done(error); });
  const auto timer = std::make_shared<Loop::Timer>(0);
  const Ticket ticket = await_committed(end, [&loop, timer, done](KafkaError outcome) {
    loop.cancel(*timer);
    done(outcome);
  });
  *timer = loop.after(timeout_ms, [self = shared_from_this(), ticket, done = std::move(done)] {
    self->cancel(ticket);
    done(KafkaError::kRequestTimedOut);
  });
}

Replica::Ticket Replica::await_committed(Offset end, Done done) {
  ONCELOG_ASSERT(is_elected() && (!leader_ || leader_->committed_end() < end));
  commit_waiters_.add(++last_ticket_, end, std::move(done));
  return last_ticket_;
}

Replica::Ticket Replica::await_low_watermark(Offset start, Done done) {
  ONCELOG_ASSERT(leader_ && leader_->low_watermark() < start);
  deletion_waiters_.add(++last_ticket_, start, std::move(done));
  return last_ticket_;
}

void Replica::cancel(Ticket ticket) {
  deletion_waiters_.cancel(ticket);
  commit_waiters_.cancel(ticket);
}

}  // namespace oncelog::tools::broker
