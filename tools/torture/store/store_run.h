// One seed of the simulated store, which uses the whole public API and checks it against a model.
//
// The disk is cloned at some of the run's I/O operations. Each clone is crashed, opened and
// compared with the model as it was then. Some clones run further steps and crash again.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tools/torture/check/tally.h"
#include "tools/torture/harness/machine.h"
#include "tools/torture/store/store_swarm.h"

namespace oncelog::torture::store_level {

struct StoreRunResult {
  Tally tally;  ///< a run ends at its first violation
  std::uint64_t trace_hash = 0;
};

/// `wrap_io` and `trace` may be null.
StoreRunResult run_store_workload(const StoreSwarm& swarm, const std::vector<Step>& steps,
                                  const WrapIo& wrap_io,
                                  const std::function<void(const std::string&)>& trace);

}  // namespace oncelog::torture::store_level
