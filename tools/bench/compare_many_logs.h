// `oncelog bench compare --workload many-logs`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/report/load_arguments.h"
#include "tools/bench/workloads/many_logs.h"

namespace oncelog::tools::bench {

struct ManyLogsComparison {
  ManyLogsWork work;  ///< `logs` is replaced by each of `log_counts`
  std::vector<std::int64_t> log_counts;
  std::int64_t rounds = 3;
  std::string only;         ///< comma-separated contenders; empty for all that are installed
  std::string raft_engine;  ///< the peer's program; empty to search for it
  std::string directory;
};

/// Runs the contenders interleaved and reports their medians and ranges. If a number of logs
/// fails after another has finished, the result is a report with an `error`.
Result<LoadOutput> compare_many_logs(const ManyLogsComparison& comparison);

}  // namespace oncelog::tools::bench
