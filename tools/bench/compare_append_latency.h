// `oncelog bench compare --rate`: durable appends at a fixed rate, on the device and each engine.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/result.h"

#include "tools/bench/measure/load.h"
#include "tools/bench/report/load_arguments.h"
#include "tools/bench/workloads/append_work.h"

namespace oncelog::tools::bench {

struct AppendLatencyComparison {
  AppendWork work;
  LoadTimes times;  ///< of an open loop
  std::int64_t rounds = 1;
  std::string directory;
};

/// Runs the engines interleaved, and reports their medians.
/// Errors:
/// - kInvalidArgument: a run would have too many appends, or a batch is too large.
/// - those of the engines.
Result<LoadOutput> compare_append_latency(const AppendLatencyComparison& comparison);

}  // namespace oncelog::tools::bench
