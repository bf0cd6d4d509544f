// Nothing is stored: after a restart, a log that is still tiered shows that the exit is pending.
#include "tools/broker/replication/tiering_exit.h"

#include <algorithm>
#include <utility>

#include "tools/broker/topics/tiered_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

TieringExit::TieringExit(std::shared_ptr<Log> log, std::shared_ptr<ReplicaCondition> condition)
    : log_(std::move(log)), condition_(std::move(condition)) {}

void TieringExit::apply(const PartitionState& partition) {
  const LogOptions options = log_->options();
  is_wanted_ = partition.ends_tiering;
  if (!options.remote_storage_enable) {
    phase_ = Phase::kUntiered;
  } else if (is_wanted_ && (may_disable() || partition.replicas.size() == 1)) {
    phase_ = Phase::kAllowed;
  } else {
    phase_ = is_wanted_ && holds_tiering(options) ? Phase::kHeld : Phase::kTiered;
  }
}

Offset TieringExit::local_start() const {
  if (phase_ != Phase::kHeld) return phase_ == Phase::kTiered ? kUnsettledLocalStart : kNoOffset;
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
  if (!is_wanted_) return false;
  const TieringExitStep step = next_step(leader);
  // The next call repeats a deletion that has failed.
  if (step.log_start != kNoOffset)
    log_->delete_records(step.log_start, [](const Result<Offset>&) {});
  if (step.copied == leader.partition().leader) obey(kCopyOrder);
  if (step.may_disable) obey(kDisableOrder);
  return std::ranges::any_of(leader.followers(), [&](const LeaderState::Follower& follower) {
    return follower.position.local_start != kNoOffset &&
           order_for(leader, follower.position.node) != KafkaError::kNone;
  });
}

KafkaError TieringExit::order_for(const LeaderState& leader, std::int32_t node) const {
  if (!is_wanted_) return KafkaError::kNone;
  const TieringExitStep step = next_step(leader);
  if (step.copied == node) return kCopyOrder;
  return step.may_disable ? kDisableOrder : KafkaError::kNone;
}

bool TieringExit::obey(KafkaError error) {
  if (!is_pending() || may_disable()) return false;
  if (error == kDisableOrder) phase_ = Phase::kAllowed;
  const LogOffsets offsets = log_->offsets();
  if (error != kCopyOrder || offsets.local_start == offsets.log_start) return may_disable();
  condition_->set_damaged(
      text("tiered storage is being turned off, and the replica must be copied again because its "
           "disk lacks the records before offset {}",
           offsets.local_start));
  return true;
}

void TieringExit::on_takeover_failure(bool is_unclean) {
  const LogOffsets offsets = log_->offsets();
  if (is_unclean || offsets.local_start == offsets.log_start) obey(kDisableOrder);
}

}  // namespace oncelog::tools::broker
