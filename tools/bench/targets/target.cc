// Medians of runs in turns.
#include "tools/bench/targets/target.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog::tools::bench {

double median(std::vector<double> values) {
  ONCELOG_ASSERT(!values.empty());
  std::sort(values.begin(), values.end());
  const std::size_t middle = values.size() / 2;
  return values.size() % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
}

Result<Outcome> measure_pairs(int rounds, std::string unit,
                              const std::function<Result<double>()>& ours,
                              const std::function<Result<double>()>& baseline) {
  std::vector<double> our_figures;
  std::vector<double> baseline_figures;
  for (int round = 0; round < rounds; ++round) {
    const bool ours_first = round % 2 == 0;
    for (const bool run_ours : {ours_first, !ours_first}) {
      ONCELOG_TRY_ASSIGN(const double figure, run_ours ? ours() : baseline());
      (run_ours ? our_figures : baseline_figures).push_back(figure);
    }
  }
  Outcome outcome;
  outcome.unit = std::move(unit);
  outcome.ours = median(std::move(our_figures));
  outcome.baseline = median(std::move(baseline_figures));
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
