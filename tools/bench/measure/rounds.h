// Interleaved rounds of several contenders, so that a drift in the machine's speed affects all.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/base/assert.h"

namespace oncelog::tools::bench {

/// Calls `run(contender, round)` for each contender in each round, and starts each round with the
/// next contender. Returns the results by contender and round, or the first error.
template <class T, class Run>
Result<std::vector<std::vector<T>>> run_interleaved(std::size_t contenders, std::int64_t rounds,
                                                    const Run& run) {
  std::vector<std::vector<T>> results(contenders);
  for (std::size_t round = 0; std::cmp_less(round, rounds); ++round) {
    for (std::size_t i = 0; i < contenders; ++i) {
      const std::size_t contender = (round + i) % contenders;
      ONCELOG_TRY_ASSIGN(T result, run(contender, round));
      results[contender].push_back(std::move(result));
    }
  }
  return results;
}

/// REQUIRES: at least one value.
inline double median(std::vector<double> values) {
  ONCELOG_ASSERT(!values.empty());
  std::sort(values.begin(), values.end());
  const std::size_t middle = values.size() / 2;
  return values.size() % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
}

}  // namespace oncelog::tools::bench
