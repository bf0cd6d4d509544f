// The figures by which `bench compare` and the targets compare oncelog with its peers.
#pragma once

#include "tools/bench/measure/load.h"

namespace oncelog::tools::bench {

struct RunFigures {
  double per_second = 0;  ///< operations, or MB for a workload that reads
  double p50_us = 0;
  double p99_us = 0;
  double cpu_us = 0;  ///< CPU time of the process per operation
  // The read of one whole, uncached log after the run, or the mean timed fetch; otherwise 0.
  double read_ms = 0;
  double read_bytes = 0;
  double read_device_bytes = 0;
  // Only in a comparison at a fixed rate.
  double p90_us = 0;
  double p99_9_us = 0;
  // The totals of a cold read of several logs. The `read_` figures are those of its first log.
  double cold_logs = 0;
  double cold_ms = 0;
  double cold_bytes = 0;
  double cold_device_bytes = 0;
  double restart_ms = 0;  ///< only in a comparison of restarts
  double operations = 0;  ///< their number; only in the event-store workload
};

/// REQUIRES: `result` is from `measure_load`.
RunFigures figures_of(const LoadResult& result);

}  // namespace oncelog::tools::bench
