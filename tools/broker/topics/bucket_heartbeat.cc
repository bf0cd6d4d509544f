// One renewal is in flight at a time, so a slow bucket accumulates none.
#include "tools/broker/topics/bucket_heartbeat.h"

#include <algorithm>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

BucketHeartbeat::BucketHeartbeat(Loop& loop, std::shared_ptr<Store> store,
                                 RemoteHeartbeat heartbeat)
    : loop_(loop), store_(std::move(store)), heartbeat_(std::move(heartbeat)), timer_(loop) {
  constexpr std::int64_t kIntervalMsMin = 1000;
  heartbeat_.interval_ms =
      std::clamp(heartbeat_.interval_ms, kIntervalMsMin, RemoteHeartbeat::kIntervalMsMax);
  timer_.start(0, [this] { renew(); });
}

void BucketHeartbeat::renew() {
  const auto renewed = guard(lifetime_, [this](const Status& status) { on_renewed(status); });
  store_->renew_remote_heartbeat(heartbeat_, on_loop<Status>(loop_, renewed));
}

void BucketHeartbeat::on_renewed(const Status& renewed) {
  constexpr std::int64_t kFailuresPerEvent = 30;
  if (renewed.ok()) {
    failures_ = 0;
  } else if (failures_++ % kFailuresPerEvent == 0) {
    log_event(Level::kWarn, "remote_failed", "broker",
              text("cannot renew the heartbeat in the bucket: {}", to_string(renewed.error())));
  }
  timer_.start(heartbeat_.interval_ms, [this] { renew(); });
}

}  // namespace oncelog::tools::broker
