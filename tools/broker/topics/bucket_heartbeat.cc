// One renewal is in flight at a time, so a slow bucket accumulates none.
#include "tools/broker/topics/bucket_heartbeat.h"

#include <algorithm>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kBucketBeatMsMin = 1000;

}  // namespace

BucketHeartbeat::BucketHeartbeat(Loop& loop, std::shared_ptr<Store> store,
                                 RemoteHeartbeat heartbeat, std::function<bool()> is_ready)
    : loop_(loop), store_(std::move(store)), heartbeat_(std::move(heartbeat)), timer_(loop) {
  heartbeat_.interval_ms =
      std::clamp(heartbeat_.interval_ms, kBucketBeatMsMin, RemoteHeartbeat::kIntervalMsMax);
  timer_.start(0, [this, is_ready = std::move(is_ready)] { start_when(is_ready); });
}

void BucketHeartbeat::start_when(const std::function<bool()>& is_ready) {
  constexpr std::int64_t kReadyPollMs = 20;
  if (is_ready()) return renew();
  timer_.start(kReadyPollMs, [this, is_ready] { start_when(is_ready); });
}

void BucketHeartbeat::renew() {
  const auto renewed = guard(lifetime_, [this](const Status& status) { on_renewed(status); });
  store_->renew_remote_heartbeat(heartbeat_, on_loop<Status>(loop_, renewed));
}

void BucketHeartbeat::report_ownership() {
  const BucketOwnership previous = std::exchange(ownership_, bucket_ownership(*store_));
  if (previous == ownership_) return;
  failures_ = 0;
  if (ownership_ == BucketOwnership::kWatching) {
    log_event(Level::kInfo, "bucket_watched", "broker",
              "uploads and deletions wait until the heartbeat shows that no other node is running");
  } else if (ownership_ == BucketOwnership::kOwner && previous == BucketOwnership::kWatching) {
    log_event(Level::kInfo, "bucket_claimed", "broker", "no other node renews the heartbeat");
  }
}

void BucketHeartbeat::on_renewed(const Status& renewed) {
  constexpr std::int64_t kFailuresPerEvent = 30;
  report_ownership();
  if (renewed.ok()) {
    failures_ = 0;
  } else if (failures_++ % kFailuresPerEvent == 0) {
    if (ownership_ == BucketOwnership::kBarred) {
      log_event(Level::kError, "remote_barred", "broker", renewed.error().message);
    } else {
      log_event(Level::kWarn, "remote_failed", "broker",
                text("cannot renew the heartbeat in the bucket: {}", to_string(renewed.error())));
    }
  }
  const bool watches = renewed.ok() && ownership_ == BucketOwnership::kWatching;
  timer_.start(watches ? kBucketBeatMsMin : heartbeat_.interval_ms, [this] { renew(); });
}

}  // namespace oncelog::tools::broker
