// The results of one workload at one rate, reduced to the figures that reports show and save.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/measure/load.h"

namespace oncelog::tools::bench {

struct Percentile {
  const char* key;  ///< in JSON
  const char* label;
  double fraction;
  std::uint64_t samples_min;  ///< leaves ten samples above the percentile
};
inline constexpr std::array<Percentile, 5> kPercentiles{{{"p50", "p50", 0.5, 20},
                                                         {"p90", "p90", 0.9, 100},
                                                         {"p99", "p99", 0.99, 1000},
                                                         {"p99_9", "p99.9", 0.999, 10'000},
                                                         {"p99_99", "p99.99", 0.9999, 100'000}}};
inline constexpr std::size_t kP50 = 0;
inline constexpr std::size_t kP99 = 2;
/// In place of a latency that has too few samples.
inline constexpr double kOmitted = -1;

using Points = std::vector<std::pair<double, double>>;

/// Latencies are in microseconds. On the time axes, in seconds, rounds follow one another.
struct Series {
  std::string name;
  std::int64_t rate = 0;  ///< offered operations per second; 0: closed loop
  double per_second = 0;  ///< completed
  std::int64_t samples = 0;
  std::int64_t unbegun = 0;  ///< see LoadResult
  std::int64_t rounds = 1;
  std::int64_t overloaded_rounds = 0;
  /// Of all rounds' samples together, as in `kPercentiles`.
  std::array<double, kPercentiles.size()> percentiles{kOmitted, kOmitted, kOmitted, kOmitted,
                                                      kOmitted};
  double max = kOmitted;
  /// These are by round number, and empty unless every round has enough samples.
  std::array<Points, kPercentiles.size()> round_percentiles = {};
  Points round_max = {};
  Points round_per_second = {};
  Points by_percentile = {};  ///< x is 1 / (1 - fraction)
  Points p50_over_time = {};
  Points p99_over_time = {};
  Points max_over_time = {};
  Points rate_over_time = {};
  std::optional<Tail> tail = {};  ///< unset if the run was not observed

  /// Whether most rounds were overloaded.
  bool saturated() const { return 2 * overloaded_rounds > rounds; }
  /// Whether the latencies are only lower bounds, because many operations never started. A healthy
  /// run may also leave a few that were due in its last instant.
  bool is_lower_bound() const { return unbegun > samples / 100; }
};

/// REQUIRES: at least one round, and all at the same rate.
Series summarize(std::string name, std::span<const LoadResult> rounds);
inline Series summarize(std::string name, const LoadResult& result) {
  return summarize(std::move(name), std::span(&result, 1));
}

/// The median of the y values, or kOmitted if there are none.
double median_of(const Points& points);

struct Spread {
  double lowest = kOmitted;
  double highest = kOmitted;
};
/// The extremes of the y values, or kOmitted if there are none.
Spread spread_of(const Points& points);

/// The series of each name, by rising rate. Names are in order of first appearance.
std::vector<std::vector<const Series*>> group_by_name(const std::vector<Series>& all);
/// The series of each rate, in their order. Rates are rising.
std::vector<std::vector<const Series*>> group_by_rate(const std::vector<Series>& all);

}  // namespace oncelog::tools::bench
