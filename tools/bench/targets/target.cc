// Compares oncelog with a baseline.
#include "tools/bench/targets/target.h"

#include <utility>

namespace oncelog::tools::bench {

Result<Outcome> measure_pairs(int rounds, std::string unit,
                              const std::function<Result<double>()>& ours,
                              const std::function<Result<double>()>& baseline) {
  const auto run = [&](std::size_t side, std::size_t /*round*/) {
    return side == 0 ? ours() : baseline();
  };
  ONCELOG_TRY_ASSIGN(const auto figures, run_interleaved<double>(2, rounds, run));
  Outcome outcome;
  outcome.unit = std::move(unit);
  outcome.ours = median(figures[0]);
  outcome.baseline = median(figures[1]);
  if (outcome.baseline <= 0)
    return make_error(ErrorCode::kInvalidArgument, "the baseline measured 0 " + outcome.unit);
  outcome.value = outcome.ours / outcome.baseline;
  return outcome;
}

Result<Outcome> measure_strategies(int rounds, std::string unit,
                                   const std::function<Result<double>(CommitStrategy)>& run) {
  return measure_pairs(
      rounds, std::move(unit), [&] { return run(CommitStrategy::kSharedJournal); },
      [&] { return run(CommitStrategy::kPerLog); });
}

}  // namespace oncelog::tools::bench
