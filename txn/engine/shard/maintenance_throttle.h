// Limits background maintenance to one sixth of the CPU and disk time, or to twice the append byte
// rate if that allows more.
//
// THREADS  one at a time.
#pragma once

#include <cstdint>

#include "txn/engine/shard/metrics_recorder.h"

namespace oncelog {

class MaintenanceThrottle {
 public:
  /// `metrics` supplies the append rate, and must outlive this object.
  explicit MaintenanceThrottle(const MetricsRecorder& metrics);

  /// Returns the pause in nanoseconds after processing `bytes` in `took_ns`. It is at most the time
  /// that appending half as many bytes takes, at the rate since the previous call.
  std::int64_t pause_after(std::int64_t bytes, std::int64_t took_ns);
  /// Whether the last `pause_after`, or one in the second before it, found new appends.
  bool has_recent_appends() const { return sampled_at_ns_ < quiet_from_ns_; }
  /// Call between steps of work, on a thread that may block. Sleeps for the pause if there are
  /// appends, and otherwise only yields the CPU.
  void pause(std::int64_t bytes);

 private:
  const MetricsRecorder& metrics_;
  std::int64_t sampled_at_ns_;    // when `appended_` was read
  std::uint64_t appended_;        // total bytes appended
  std::int64_t quiet_from_ns_;    // one second after appends were last seen
  std::int64_t paused_until_ns_;  // when the last `pause` returned
};

}  // namespace oncelog
