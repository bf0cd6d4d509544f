// The pace of upkeep.
#include "txn/shard/maintenance_throttle.h"

#include <algorithm>
#include <utility>

#include "storage/io/background_thread.h"

namespace oncelog {
namespace {

/// Of the time, one part goes to upkeep and so many to others.
constexpr std::int64_t kPartsForOthers = 5;
constexpr std::int64_t kQuietAfterNs = 1'000'000'000;
/// No more counts as work on one piece: between two there may be other pauses, and whoever sleeps
/// keeps others from the thread.
constexpr std::int64_t kWorkMaxNs = 2'000'000;

}  // namespace

UpkeepPace::UpkeepPace(const MetricsRecorder& metrics)
    : metrics_(metrics),
      looked_at_ns_(metrics.now_ns()),
      appended_(metrics.appended_bytes()),
      quiet_from_ns_(looked_at_ns_),
      rested_until_ns_(looked_at_ns_) {}

std::int64_t UpkeepPace::pause_after(std::int64_t bytes, std::int64_t took_ns) {
  const std::int64_t now_ns = metrics_.now_ns();
  const std::uint64_t appended = metrics_.appended_bytes();
  const auto passed_ns = static_cast<double>(now_ns - std::exchange(looked_at_ns_, now_ns));
  const auto came = static_cast<double>(appended - std::exchange(appended_, appended));
  if (came > 0) quiet_from_ns_ = now_ns + kQuietAfterNs;
  const double enough_ns = static_cast<double>(bytes) / 2 * passed_ns / std::max(came, 1.0);
  return static_cast<std::int64_t>(
      std::min(static_cast<double>(took_ns * kPartsForOthers), enough_ns));
}

void UpkeepPace::rest(std::int64_t bytes) {
  const std::int64_t took_ns = std::min(metrics_.now_ns() - rested_until_ns_, kWorkMaxNs);
  const std::int64_t pause_ns = pause_after(bytes, took_ns);
  if (is_beside_appends()) {
    metrics_.clock().sleep_ns(pause_ns);
  } else {
    give_way();
  }
  rested_until_ns_ = metrics_.now_ns();
}

}  // namespace oncelog
