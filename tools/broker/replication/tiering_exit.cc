// The broker stores nothing for a switch, and deletes nothing itself. Its metadata can be outdated,
// so it only passes the replicas' consent to the log, whose conditional write of the manifest
// decides. After a restart, a log that is still tiered shows that the switch is pending.
#include "tools/broker/replication/tiering_exit.h"

#include <algorithm>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

TieringExit::TieringExit(std::shared_ptr<Log> log, std::shared_ptr<ReplicaCondition> condition)
    : log_(std::move(log)), condition_(std::move(condition)) {
  log_->set_tiering_consent({});
}

void TieringExit::apply(const PartitionState& partition) {
  const bool was_tiered = std::exchange(is_tiered_, log_->options().remote_storage_enable);
  is_sync_due_ = is_sync_due_ || (was_tiered && !is_tiered_);
  is_wanted_ = partition.ends_tiering;
  is_allowed_ = is_pending() && is_allowed_;
}

/// Options are set on another thread, before `apply` learns of them, so this asks the log.
Offset TieringExit::local_start() const {
  if (!log_->remote_state().manifest) return kNoOffset;
  if (!is_wanted_ || !holds_tiering(log_->options())) return kUnsettledLocalStart;
  if (is_allowed_) return kNoOffset;
  const Offset start = log_->offsets().local_start;  // first, because corruption can raise it
  return !condition_->health().is_damaged && log_->integrity().ok() ? start : kUnsettledLocalStart;
}

TieringExitStep TieringExit::next_step(const LeaderState& leader) const {
  const FollowerPosition own{.node = leader.partition().leader,
                             .log_start = log_->offsets().log_start,
                             .local_start = local_start()};
  return next_exit_step(leader, own);
}

bool TieringExit::lead(const LeaderState& leader) {
  const RemoteState remote = log_->remote_state();
  switch_serial_ = remote.manifest ? 0 : remote.switch_serial;
  // Once the log is untiered, the deletion continues even if the topic no longer has the setting.
  const TieringExitStep step =
      is_wanted_ || switch_serial_ > 0 ? next_step(leader) : TieringExitStep();
  TieringConsent consent{.log_start = step.log_start};
  if (step.may_disable && condition_->health().is_sound() &&
      has_all_consents(leader, switch_serial_))
    consent.switch_serial = switch_serial_;
  for (const LeaderState::Follower& follower : leader.followers()) {
    if (follower.position.local_start == kUnsettledLocalStart)
      consent.awaited_serial = std::max(consent.awaited_serial, follower.position.switch_serial);
  }
  if (std::exchange(consent_, consent) != consent) {
    log_->set_tiering_consent(consent);
    is_sync_due_ = is_sync_due_ || consent != TieringConsent();
    has_reported_wait_ = false;
  }
  // This only saves the wait for the periodic sync, which also repeats a failed attempt.
  if (std::exchange(is_sync_due_, false)) log_->sync_remote([](const Status&) {});
  report_wait(remote.last_sync);
  if (step.copied == leader.partition().leader) obey(kCopyOrder);
  if (step.may_disable) obey(kDisableOrder);
  return std::ranges::any_of(leader.followers(), [&](const LeaderState::Follower& follower) {
    const FollowerPosition& it = follower.position;
    return serial_to_send(it.switch_serial) > 0 ||
           (it.local_start != kNoOffset && order_for(leader, it.node) != KafkaError::kNone);
  });
}

void TieringExit::report_wait(const Status& last_sync) {
  if (consent_.log_start == kNoOffset || last_sync.ok() ||
      last_sync.error().code == ErrorCode::kBusy || std::exchange(has_reported_wait_, true))
    return;
  log_event(Level::kWarn, "tiering_paused", to_string(log_->name()),
            text("turning tiered storage off waits for the bucket, which has the only copy of the "
                 "records before offset {}; if the bucket is lost, delete those records with "
                 "kafka-delete-records.sh",
                 consent_.log_start));
}

void TieringExit::stop_leading() {
  switch_serial_ = 0;
  consent_ = {};
  log_->set_tiering_consent(consent_);
}

KafkaError TieringExit::order_for(const LeaderState& leader, std::int32_t node) const {
  if (!is_wanted_) return KafkaError::kNone;
  const TieringExitStep step = next_step(leader);
  if (step.copied == node) return kCopyOrder;
  return step.may_disable ? kDisableOrder : KafkaError::kNone;
}

bool TieringExit::obey(KafkaError error) {
  if (!is_pending() || may_disable()) return false;
  const LogOffsets offsets = log_->offsets();
  const bool needs_bucket = offsets.local_start > offsets.log_start;
  // A delayed order can be from an earlier switch, since which the log has deleted segments.
  is_allowed_ = error == kDisableOrder && !needs_bucket;
  if (error != kCopyOrder || !needs_bucket) return is_allowed_;
  condition_->set_damaged(
      text("tiered storage is being turned off, and the replica must be copied again because its "
           "disk lacks the records before offset {}",
           offsets.local_start));
  return true;
}

void TieringExit::on_takeover_failure(bool is_unclean) {
  if (is_unclean) is_allowed_ = is_pending();
  obey(kDisableOrder);
}

}  // namespace oncelog::tools::broker
