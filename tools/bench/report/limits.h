// The limits of `bench report`, with which a CI job fails on a regression.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/report/saved_report.h"

namespace oncelog::tools::bench {

struct Limit {
  // The figures other than the indexes of `kPercentiles`.
  static constexpr std::size_t kMaxLatency = kPercentiles.size();
  static constexpr std::size_t kCompletedRate = kMaxLatency + 1;

  std::size_t figure = kP99;
  /// In microseconds, in operations per second, or a factor. It is the lowest allowed rate or the
  /// highest allowed latency.
  double bound = 0;
  bool is_relative = false;  ///< to the same figure of the first run
};

/// Parses "p99=5ms", "max=1s" or "p50=1.3x".
/// Errors:
/// - kInvalidArgument: the figure, the number or the unit is invalid.
Result<Limit> parse_latency_limit(std::string_view given);
/// Parses "4900" or "0.95x". Errors as above.
Result<Limit> parse_rate_limit(std::string_view given);

struct LimitResults {
  Table table;  ///< one row for each limit and series
  /// For each verdict that the choice of rounds could change, each run whose workload differs from
  /// the reference, and each rate that seems to be meant as a factor.
  std::vector<std::string> warnings;
  std::size_t failed = 0;
};

/// Checks every series of every run. If a limit is relative, the first run is only the reference.
/// A figure is the median of the rounds, or is taken from all samples if a round has too few. The
/// maximum is that of all rounds. An overloaded series fails every limit on latency.
/// Errors, which prevent a pass that would rest on a missing figure:
/// - kInvalidArgument: a run ended with an error, a percentile has too few samples, or a relative
///   limit has no reference, an overloaded one, or one with other rates or targets.
Result<LimitResults> check_limits(const std::vector<Limit>& limits,
                                  const std::vector<LabelledReport>& runs);

}  // namespace oncelog::tools::bench
