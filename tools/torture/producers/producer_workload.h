// A workload of `torture sim` in which producer state outlives the batches that it came from.
//
// One log lives for weeks. Its producers use old timestamps and reuse their ids. It is compacted,
// loses its oldest segments, and is truncated at any offset while pages pin its files. Any step can
// meet a full disk, a failing file or a crash. It has its own disk and random numbers.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "tools/torture/check/tally.h"
#include "tools/torture/harness/machine.h"

namespace oncelog::torture {

struct ProducerRunOptions {
  std::uint64_t seed = 1;
  WrapIo wrap_io = nullptr;  ///< planted faults
  std::function<void(const std::string&)> trace = nullptr;
};

/// Also runs `run_pipeline_workload`. Counts its restarts in `Tally::producer_states`, not in
/// `Tally::states`.
Tally run_producer_workload(const ProducerRunOptions& options);

}  // namespace oncelog::torture
