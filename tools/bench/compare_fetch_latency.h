// `oncelog bench compare --workload fetch-latency`: single fetches from oncelog, RocksDB and Kafka.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/result.h"

#include "tools/bench/workloads/timed_fetches.h"

namespace oncelog::tools::bench {

struct FetchLatencyComparison {
  TimedFetches work;
  std::int64_t rounds = 1;
  std::string kafka_class_path;  ///< empty: Kafka is not measured
  std::int64_t warm_up_ms = 0;   ///< the minimum for Kafka's JVM
  std::string directory;
  bool json = false;
};

/// Runs the engines interleaved, and prints their medians for each kind of fetch.
Status compare_fetch_latency(const FetchLatencyComparison& comparison);

}  // namespace oncelog::tools::bench
