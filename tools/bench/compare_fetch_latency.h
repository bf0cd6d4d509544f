// `oncelog bench compare --workload fetch-latency`: single fetches from oncelog, RocksDB and Kafka.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/result.h"

#include "tools/bench/report/load_arguments.h"
#include "tools/bench/workloads/timed_fetches.h"

namespace oncelog::tools::bench {

struct FetchLatencyComparison {
  TimedFetches work;
  std::int64_t rounds = 1;
  std::string kafka_class_path;  ///< empty: Kafka is not measured
  std::int64_t warm_up_ms = 0;   ///< the minimum for Kafka's JVM
  std::string directory;
};

/// Runs the engines interleaved, and reports their medians for each kind of fetch.
Result<LoadOutput> compare_fetch_latency(const FetchLatencyComparison& comparison);

}  // namespace oncelog::tools::bench
