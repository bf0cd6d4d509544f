// A load result with known figures.
#pragma once

#include <cstddef>
#include <cstdint>

#include "tools/bench/measure/load.h"

namespace oncelog::tools::bench {

/// One second in which `completed` operations took `latency_us` each.
inline LoadResult steady_second(std::int64_t rate, std::int64_t completed,
                                std::int64_t latency_us) {
  LoadResult result;
  result.rate = rate;
  result.run_ms = 1000;
  result.slices.assign(10, 0);
  result.timeline = Timeline(result.run_ms, rate);
  for (std::int64_t i = 0; i < completed; ++i) {
    ++result.slices[static_cast<std::size_t>(i * 10 / completed)];
    result.latency.record(latency_us * 1000);
    result.timeline.record(i * 1'000'000'000 / completed, latency_us * 1000);
  }
  return result;
}

}  // namespace oncelog::tools::bench
