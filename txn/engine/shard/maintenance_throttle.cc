// Computes the pauses of background maintenance.
#include "txn/engine/shard/maintenance_throttle.h"

#include <algorithm>
#include <utility>

#include "storage/io/background_thread.h"

namespace oncelog {
namespace {

/// Maintenance pauses for this many times as long as it worked.
constexpr std::int64_t kPauseFactor = 5;
constexpr std::int64_t kQuietAfterNs = 1'000'000'000;
/// Limits the time that counts as work on one step. The interval since the last step may include
/// other pauses, and a long sleep would keep other tasks off the thread.
constexpr std::int64_t kWorkMaxNs = 2'000'000;

}  // namespace

MaintenanceThrottle::MaintenanceThrottle(const MetricsRecorder& metrics)
    : metrics_(metrics),
      sampled_at_ns_(metrics.now_ns()),
      appended_(metrics.appended_bytes()),
      quiet_from_ns_(sampled_at_ns_),
      paused_until_ns_(sampled_at_ns_) {}

std::int64_t MaintenanceThrottle::pause_after(std::int64_t bytes, std::int64_t took_ns) {
  const std::int64_t now_ns = metrics_.now_ns();
  const std::uint64_t appended = metrics_.appended_bytes();
  const auto elapsed_ns = static_cast<double>(now_ns - std::exchange(sampled_at_ns_, now_ns));
  const auto new_bytes = static_cast<double>(appended - std::exchange(appended_, appended));
  if (new_bytes > 0) quiet_from_ns_ = now_ns + kQuietAfterNs;
  const double keep_up_ns = static_cast<double>(bytes) / 2 * elapsed_ns / std::max(new_bytes, 1.0);
  return static_cast<std::int64_t>(
      std::min(static_cast<double>(took_ns * kPauseFactor), keep_up_ns));
}

void MaintenanceThrottle::pause(std::int64_t bytes) {
  const std::int64_t took_ns = std::min(metrics_.now_ns() - paused_until_ns_, kWorkMaxNs);
  const std::int64_t pause_ns = pause_after(bytes, took_ns);
  if (has_recent_appends()) {
    metrics_.clock().sleep_ns(pause_ns);
  } else {
    yield_cpu();
  }
  paused_until_ns_ = metrics_.now_ns();
}

}  // namespace oncelog
