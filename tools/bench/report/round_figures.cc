// Medians and ranges as text and as JSON.
#include "tools/bench/report/round_figures.h"

#include <algorithm>

#include "storage/base/assert.h"
#include "tools/bench/measure/rounds.h"
#include "tools/bench/report/series.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {

std::vector<double> RoundFigures::sorted(Figure figure) const {
  std::vector<double> values;
  values.reserve(runs_.size());
  for (const RunFigures& run : runs_)
    values.push_back(run.*figure);
  std::ranges::sort(values);
  return values;
}

std::vector<double> RoundFigures::quotients(Figure dividend, Figure divisor, double scale) const {
  std::vector<double> values;
  values.reserve(runs_.size());
  for (const RunFigures& run : runs_)
    values.push_back(run.*divisor > 0 ? scale * run.*dividend / run.*divisor : 0);
  return values;
}

RoundFigures RoundFigures::rates_over(const RoundFigures& base) const {
  ONCELOG_ASSERT(base.runs_.size() == runs_.size());
  std::vector<RunFigures> ratios(runs_.size());
  for (std::size_t round = 0; round < runs_.size(); ++round) {
    const double divisor = base.runs_[round].per_second;
    if (divisor > 0) ratios[round].per_second = runs_[round].per_second / divisor;
  }
  return RoundFigures(std::move(ratios));
}

double RoundFigures::median_of(Figure figure) const {
  return median(sorted(figure));
}

std::string RoundFigures::cell(Figure figure, int decimals) const {
  const auto rounded = [decimals](double value) { return text("{:.{}f}", value, decimals); };
  const std::vector<double> values = sorted(figure);
  if (values.size() == 1) return rounded(values.front());
  return text("{} ({} to {})", rounded(median(values)), rounded(values.front()),
              rounded(values.back()));
}

std::string RoundFigures::latency_cell(Figure figure, std::size_t percentile,
                                       double samples) const {
  if (samples < static_cast<double>(kPercentiles[percentile].samples_min)) return "-";
  return cell(figure, 1);
}

void RoundFigures::add_to(Json& object, const std::string& key, Figure figure) const {
  const std::vector<double> values = sorted(figure);
  object.set(key, median(values));
  object.set(key + "_range", Json::array({values.front(), values.back()}));
}

std::string rounds_caption(std::int64_t rounds) {
  return rounds == 1 ? "1 run" : text("medians (ranges) of {} runs", rounds);
}

std::string round_label(std::string_view name, std::size_t round, std::int64_t rounds) {
  return text("{}, round {} of {}", name, round + 1, rounds);
}

}  // namespace oncelog::tools::bench
