// Finds the stalls and the calm windows.
#include "tools/bench/stalls/stall.h"

#include <algorithm>

namespace oncelog::tools::bench {
namespace {

std::span<const Window> windows_during(std::span<const Window> windows, std::int64_t begin_ns,
                                       std::int64_t end_ns) {
  // Work is counted when it completes, which can be just after the operation that it delayed.
  constexpr std::int64_t kCountingDelayNs = 1'000'000;
  const auto first = std::ranges::upper_bound(windows, begin_ns, {}, &Window::end_ns);
  return {first, std::ranges::lower_bound(first, windows.end(), end_ns + kCountingDelayNs, {},
                                          &Window::begin_ns)};
}

}  // namespace

Stalls find_stalls(std::span<const Window> windows, std::size_t load, std::size_t level) {
  Stalls found;
  std::int64_t stalled_until_ns = INT64_MIN;
  for (const Window& window : windows) {
    const EndedOperations& ended = window.loads[load];
    if (ended.worst_ns < EndedOperations::level_ns(level)) {
      if (ended.any) found.calm.push_back(&window);
      continue;
    }
    const std::int64_t begin_ns = ended.worst_end_ns - ended.worst_ns;
    while (!found.calm.empty() && found.calm.back()->end_ns > begin_ns)
      found.calm.pop_back();
    Stall& stall = begin_ns < stalled_until_ns ? found.all.back() : found.all.emplace_back();
    stalled_until_ns = ended.worst_end_ns;
    for (std::size_t i = level; i < EndedOperations::kLevels; ++i) {
      stall.operations += ended.counts[i];
      stall.total_us += ended.counts[i] * static_cast<double>(EndedOperations::level_ns(i)) / 1000;
    }
    if (ended.worst_ns <= stall.latency_ns) continue;
    stall.latency_ns = ended.worst_ns;
    stall.end_ns = ended.worst_end_ns;
    stall.windows = windows_during(windows, begin_ns, stall.end_ns);
  }
  return found;
}

}  // namespace oncelog::tools::bench
