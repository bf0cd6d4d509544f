// `oncelog bench compare --workload event-store`: a stream per user, on oncelog and RocksDB.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/result.h"

#include "tools/bench/report/load_arguments.h"
#include "tools/bench/workloads/event_script.h"

namespace oncelog::tools::bench {

struct EventStoreComparison {
  EventStoreWork work;
  std::string commit;  ///< as in --commit
  std::int64_t rounds = 3;
  std::string directory;
};

/// Runs the engines interleaved, and reports the medians and ranges of each operation.
Result<LoadOutput> compare_event_store(const EventStoreComparison& comparison);

}  // namespace oncelog::tools::bench
