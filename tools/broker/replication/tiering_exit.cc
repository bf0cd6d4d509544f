// The broker stores nothing for a switch. Its metadata can be outdated, so it only passes the
// replicas' consent to the log, whose conditional write of the manifest decides. Only a leader that
// has given its bucket up raises the log start itself. After a restart, a log that is still tiered
// shows that the switch is pending.
#include "tools/broker/replication/tiering_exit.h"

#include <algorithm>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/context.h"
#include "tools/broker/replication/copy_source_check.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

TieringExit::TieringExit(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log,
                         std::shared_ptr<ReplicaCondition> condition)
    : context_(std::move(context)), log_(std::move(log)), condition_(std::move(condition)) {
  log_->set_tiering_consent({});
}

void TieringExit::apply(const PartitionState& partition) {
  const bool was_tiered = std::exchange(is_tiered_, log_->options().remote_storage_enable);
  if (was_tiered && !is_tiered_) {
    is_sync_due_ = true;
    log_event(Level::kInfo, "tiering_ended", to_string(log_->name()),
              text("the replica starts at offset {}, and no longer needs the bucket",
                   log_->offsets().log_start));
  }
  is_wanted_ = partition.ends_tiering;
  if (!is_wanted_) disk_check_ = nullptr;
  is_allowed_ = is_pending() && is_allowed_;
  has_left_bucket_ = is_pending() && has_left_bucket_;
}

/// Options are set on another thread, before `apply` learns of them, so this asks the log.
Offset TieringExit::local_start() const {
  if (!log_->remote_state().manifest) return kNoOffset;
  if (!is_wanted_ || !holds_tiering(log_->options())) return kUnsettledLocalStart;
  if (is_allowed_) return kNoOffset;
  const Offset start = log_->offsets().local_start;  // first, because corruption can raise it
  return !condition_->health().is_damaged && log_->integrity().ok() ? start : kUnsettledLocalStart;
}

FollowerPosition TieringExit::own_position(const LeaderState& leader) const {
  return {.node = leader.partition().leader,
          .log_start = log_->offsets().log_start,
          .local_start = local_start()};
}

TieringExitStep TieringExit::next_step(const LeaderState& leader) const {
  TieringExitStep step = next_exit_step(leader, own_position(leader));
  if (condition_->health().is_damaged) step.copied = -1;  // a follower is copied from this disk
  return step;
}

/// Whether any successor of this leader can serve it all remaining records.
bool TieringExit::can_be_copied(const LeaderState& leader) {
  const FollowerPosition own = own_position(leader);
  const std::optional<LocalStarts> starts = reported_local_starts(leader, own);
  if (!starts) return false;
  if (starts->highest <= own.log_start) return true;
  const std::pair range{own.log_start, starts->highest};
  if (std::exchange(checked_range_, range) != range || !bucket_check_)
    bucket_check_ = CopySourceCheck::of_bucket(context_, *log_, range.first, range.second);
  return bucket_check_->has_passed();
}

/// The bucket can fail after the check that let the previous leader be copied. No sync shows that.
bool TieringExit::is_copy_stalled(const LeaderState& leader) {
  constexpr std::int64_t kStalledMs = 10'000;
  const Offset end = is_wanted_ ? end_behind_disk(leader, own_position(leader)) : kNoOffset;
  if (std::exchange(copied_end_, end) != end) copied_ms_ = context_->now_ms();
  return end != kNoOffset && context_->now_ms() - copied_ms_ >= kStalledMs;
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
    reported_wait_.clear();
  }
  // This only saves the wait for the periodic sync, which also repeats a failed attempt.
  if (std::exchange(is_sync_due_, false)) log_->sync_remote([](const Status&) {});
  if (step.copied != leader.partition().leader) {
    bucket_check_ = nullptr;
    if (is_wanted_ && step.copied >= 0 && !disk_check_)
      disk_check_ = CopySourceCheck::of_disk(context_, log_);
  } else if (can_be_copied(leader)) {
    obey(kCopyOrder);
  }
  const bool sync_fails =
      !remote.last_sync.ok() && remote.last_sync.error().code != ErrorCode::kBusy;
  if (sync_fails && step.log_start != kNoOffset && has_left_bucket_) {
    log_->delete_records(step.log_start, [](const Result<Offset>&) {});  // or at the next tick
  } else if (is_copy_stalled(leader) ||
             (bucket_check_ ? bucket_check_->is_failing() : sync_fails)) {
    report_wait(leader);
  }
  if (step.may_disable) obey(kDisableOrder);
  return std::ranges::any_of(leader.followers(), [&](const LeaderState::Follower& follower) {
    const FollowerPosition& it = follower.position;
    return serial_to_send(it.switch_serial) > 0 ||
           (it.local_start != kNoOffset && order_for(leader, it.node) != KafkaError::kNone);
  });
}

/// Names a deletion after which the switch ends without the bucket.
void TieringExit::report_wait(const LeaderState& leader) {
  const FollowerPosition own = own_position(leader);
  const std::optional<LocalStarts> starts = reported_local_starts(leader, own);
  if (!starts) return;
  const bool has_choice =
      starts->keeper != own.node && starts->highest > std::max(starts->lowest, own.log_start);
  if ((has_choice ? own.local_start : starts->lowest) <= own.log_start) return;
  const std::string wait =
      has_choice ? text(
                       "; if it is lost, elect broker {}, whose disk has offsets {} to {}, or "
                       "delete the records before offset {}",
                       starts->keeper, starts->lowest, own.local_start - 1, own.local_start)
                 : text(
                       ", which has the only copy of the records before offset {}; if the bucket "
                       "is lost, delete those records",
                       starts->lowest);
  if (std::exchange(reported_wait_, wait) == wait) return;
  log_event(
      Level::kWarn, "tiering_paused", to_string(log_->name()),
      text("turning tiered storage off waits for the bucket{} with kafka-delete-records.sh", wait));
}

void TieringExit::stop_leading() {
  has_left_bucket_ = false;
  bucket_check_ = nullptr;
  disk_check_ = nullptr;
  copied_end_ = kNoOffset;
  reported_wait_.clear();
  switch_serial_ = 0;
  consent_ = {};
  log_->set_tiering_consent(consent_);
}

KafkaError TieringExit::order_for(const LeaderState& leader, std::int32_t node) const {
  if (!is_wanted_) return KafkaError::kNone;
  const TieringExitStep step = next_step(leader);
  if (step.copied == node && disk_check_ && disk_check_->has_passed()) return kCopyOrder;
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

void TieringExit::lead_without_bucket() {
  has_left_bucket_ = is_pending();
  obey(kDisableOrder);
}

}  // namespace oncelog::tools::broker
