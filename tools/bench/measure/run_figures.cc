// Reduces a load to one set of figures.
#include "tools/bench/measure/run_figures.h"

namespace oncelog::tools::bench {

RunFigures figures_of(const LoadResult& result) {
  const auto started = static_cast<double>(result.latency.count() - result.unbegun);
  return {.per_second = result.per_second(),
          .p50_us = result.latency.quantile_us(0.5),
          .p99_us = result.latency.quantile_us(0.99),
          .cpu_us = result.cpu_ms * 1000 / started};
}

}  // namespace oncelog::tools::bench
