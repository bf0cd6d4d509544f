// Minimizes a failing run by removing operations as long as it still fails.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "tools/torture/load/operation.h"
#include "tools/torture/sim/run.h"

namespace oncelog::torture {

struct Shrunk {
  RunOptions run;   ///< the failing workload alone, with no operation that can be left out
  Failure failure;  ///< how that run fails
  std::size_t operations = 0;
  std::size_t operations_before = 0;
  std::uint64_t runs = 0;
};

/// Returns nothing if the run has no violation. `progress` gets the number of remaining operations.
std::optional<Shrunk> shrink(const RunOptions& options,
                             const std::function<void(std::size_t)>& progress);

}  // namespace oncelog::torture
