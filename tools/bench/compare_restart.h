// `oncelog bench compare --workload restart`: the start after a power loss on the cloud volume.
#pragma once

#include <cstdint>

#include "oncelog/result.h"

#include "tools/bench/report/load_arguments.h"

namespace oncelog::tools::bench {

struct RestartComparison {
  std::int64_t logs = 0;
  std::int64_t fill_ms = 0;  ///< the duration of the appends before the power loss
  std::int64_t rounds = 0;
};

/// Runs oncelog and RocksDB interleaved, each run on a new disk, and reports their times.
Result<LoadOutput> compare_restart(const RestartComparison& comparison);

}  // namespace oncelog::tools::bench
