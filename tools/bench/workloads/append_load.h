// Runs a load of appends: blocking callers, or appends in flight.
#pragma once

#include <cstdint>

#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/append_work.h"

namespace oncelog::tools::bench {

/// One of them is 0.
struct Concurrency {
  std::int64_t callers = 0;    ///< threads, each waiting for its append
  std::int64_t in_flight = 0;  ///< appends under way, begun by the thread that runs the load
};

/// Returns when the load has ended and every append is answered.
LoadResult run_appends(Load& load, const ScratchStore& scratch, const AppendWork& work,
                       const Concurrency& concurrency);

}  // namespace oncelog::tools::bench
