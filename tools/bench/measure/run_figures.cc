// Reduces a load, or several runs, to one set of figures.
#include "tools/bench/measure/run_figures.h"

#include <utility>

#include "tools/bench/measure/rounds.h"

namespace oncelog::tools::bench {

RunFigures figures_of(const LoadResult& result) {
  const auto started = static_cast<double>(result.latency.count() - result.unbegun);
  return {.per_second = result.per_second(),
          .p50_us = result.latency.quantile_us(0.5),
          .p99_us = result.latency.quantile_us(0.99),
          .cpu_us = result.cpu_ms * 1000 / started};
}

RunFigures median_figures(const std::vector<RunFigures>& runs) {
  RunFigures medians;
  for (const auto figure :
       {&RunFigures::per_second, &RunFigures::p50_us, &RunFigures::p99_us, &RunFigures::cpu_us,
        &RunFigures::read_ms, &RunFigures::read_bytes, &RunFigures::read_device_bytes,
        &RunFigures::p90_us, &RunFigures::p99_9_us}) {
    std::vector<double> values;
    values.reserve(runs.size());
    for (const RunFigures& run : runs)
      values.push_back(run.*figure);
    medians.*figure = median(std::move(values));
  }
  return medians;
}

}  // namespace oncelog::tools::bench
