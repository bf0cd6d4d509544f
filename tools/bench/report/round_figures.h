// The rounds of one contender of `bench compare`, reported as medians with their ranges.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/bench/measure/run_figures.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

class RoundFigures {
 public:
  using Figure = double RunFigures::*;

  /// REQUIRES: at least one run.
  explicit RoundFigures(std::vector<RunFigures> runs) : runs_(std::move(runs)) {}

  /// Rounds whose `per_second` is this rate over that of `base` in the same round, so that a drift
  /// in the machine's speed cancels out. REQUIRES: `base` has as many rounds.
  RoundFigures rates_over(const RoundFigures& base) const;

  /// The figure of each round, in rising order.
  std::vector<double> sorted(Figure figure) const;
  /// `scale` times `dividend` over `divisor` in each round, or 0 if `divisor` is 0.
  std::vector<double> quotients(Figure dividend, Figure divisor, double scale) const;
  double median_of(Figure figure) const;
  /// "12.5 (11.0 to 14.2)", or only the value if there is one round.
  std::string cell(Figure figure, int decimals) const;
  /// The cell of a latency, or "-" if `samples` are too few for `kPercentiles[percentile]`.
  std::string latency_cell(Figure figure, std::size_t percentile, double samples) const;
  /// Sets the member `key` to the median, and `key`_range to the lowest and the highest value.
  void add_to(Json& object, const std::string& key, Figure figure) const;

 private:
  std::vector<RunFigures> runs_;
};

/// "medians (ranges) of 3 runs", or "1 run".
std::string rounds_caption(std::int64_t rounds);
/// "oncelog, round 1 of 3", for the progress line. `round` counts from 0.
std::string round_label(std::string_view name, std::size_t round, std::int64_t rounds);

}  // namespace oncelog::tools::bench
