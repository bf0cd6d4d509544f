// Tracks the baseline and counts slow commits.
#include "storage/scheduler/commit_latency.h"

#include <algorithm>

namespace oncelog {

std::int64_t CommitLatency::limit_ns() const {
  constexpr std::int64_t kJitterNs = 200'000;  // of thread scheduling, on even the fastest device
  return baseline_ns_ * 3 / 2 + kJitterNs;
}

void CommitLatency::record(std::int64_t begun_ns, std::int64_t ended_ns) {
  const std::int64_t latency_ns = std::max<std::int64_t>(ended_ns - begun_ns, 8);
  const std::int64_t baseline = baseline_ns_;
  const bool is_alone = begun_ns >= quiet_since_ns_;
  if (baseline == 0) {
    baseline_ns_ = latency_ns;
  } else if (is_alone) {
    // Bounded steps ignore outliers. Those down are larger, so that errors favour the commits.
    const std::int64_t next =
        std::clamp(latency_ns, baseline - baseline / 4, baseline + baseline / 8);
    baseline_ns_.store(next, std::memory_order_relaxed);
    if (next == latency_ns) ++settled_;
  }
  ++(is_alone ? alone_ : overlapped_);
  if (is_alone || latency_ns <= limit_ns()) return;
  slow_ns_ += latency_ns;
  ++slow_;
}

CommitSamples CommitLatency::take() {
  return {alone_.exchange(0), settled_.exchange(0), overlapped_.exchange(0), slow_.exchange(0),
          slow_ns_.exchange(0)};
}

}  // namespace oncelog
