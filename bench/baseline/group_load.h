// The load of the many-log comparison for contenders that commit one group of appends at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "bench/baseline/baseline.h"

namespace oncelog::baseline {

struct GroupLoad {
  explicit GroupLoad(const Arguments& arguments);

  std::int64_t logs;
  std::int64_t group;  ///< appends per commit; with `rate`, the maximum
  std::int64_t bytes;  ///< per append
  std::int64_t journal_bytes;
  std::int64_t run_ns;
  std::int64_t rate;  ///< appends per second; 0 for a closed loop
};

/// Makes `count` appends durable.
using CommitGroup = std::function<void(std::int64_t count)>;

/// Returns further members of the printed JSON object, each preceded by a comma.
using FurtherFigures = std::function<std::string()>;

/// Commits `warm_up_bytes` unmeasured, runs the load, and prints per_second, p50_us, p99_us and
/// cpu_us, the CPU time of the process per append. `after_run` may be null.
void measure_groups(const GroupLoad& load, std::int64_t warm_up_bytes, const CommitGroup& commit,
                    const FurtherFigures& after_run = nullptr);

}  // namespace oncelog::baseline
