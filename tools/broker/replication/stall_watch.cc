// The probe repeats the assignment of the leader epoch. That changes nothing, and completes once
// all earlier appends have.
#include "tools/broker/replication/stall_watch.h"

#include <algorithm>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/context.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kStepsPerTimeout = 4;

}  // namespace

StallWatch::StallWatch(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log)
    : context_(std::move(context)),
      log_(std::move(log)),
      timeout_ms_(std::max(context_->options.replication.lag_time_max_ms, kStepsPerTimeout)),
      tick_ms_(context_->now_ms()),
      probe_ms_(tick_ms_) {}

void StallWatch::probe(LeaderEpoch epoch) {
  if (is_probing_ || context_->now_ms() - probe_ms_ < timeout_ms_ / kStepsPerTimeout) return;
  is_probing_ = true;
  probe_ms_ = context_->now_ms();
  const auto completed = [this](const Status&) {
    is_probing_ = false;
    waited_ms_ = 0;
  };
  log_->assign_leader_epoch(
      epoch, on_loop<Status>(context_->loop, context_->guard(weak_from_this(), completed)));
}

void StallWatch::tick(bool is_waiting) {
  const std::int64_t now_ms = context_->now_ms();
  // A pause of the whole process is not the disk's fault.
  const std::int64_t step_ms =
      std::min(now_ms - std::exchange(tick_ms_, now_ms), timeout_ms_ / kStepsPerTimeout);
  const bool was_stalled = is_stalled();
  waited_ms_ = is_probing_ || is_waiting ? waited_ms_ + step_ms : 0;
  if (was_stalled || !is_stalled()) return;
  log_event(Level::kWarn, "disk_stalled", to_string(log_->name()),
            text("a write to {} has not completed in {} ms (replica.lag.time.max.ms)",
                 log_->directory(), timeout_ms_));
}

}  // namespace oncelog::tools::broker
