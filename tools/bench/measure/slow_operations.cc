// Counts operations by their level of latency.
#include "tools/bench/measure/slow_operations.h"

#include <utility>

namespace oncelog::tools::bench {

void SlowOperations::record(std::int64_t end_ns, std::int64_t latency_ns) {
  if (!any_.load(std::memory_order_relaxed)) any_.store(true, std::memory_order_relaxed);
  if (latency_ns < EndedOperations::level_ns(0)) return;
  std::size_t level = 0;
  while (level + 1 < EndedOperations::kLevels && latency_ns >= EndedOperations::level_ns(level + 1))
    ++level;
  const std::lock_guard lock(mutex_);
  ++ended_.counts[level];
  if (latency_ns <= ended_.worst_ns) return;
  ended_.worst_ns = latency_ns;
  ended_.worst_end_ns = end_ns;
}

EndedOperations SlowOperations::take() {
  const std::lock_guard lock(mutex_);
  ended_.any = any_.exchange(false, std::memory_order_relaxed);
  return std::exchange(ended_, {});
}

}  // namespace oncelog::tools::bench
