// Draws what goes wrong with a simulated disk while the engine runs.
#pragma once

#include <cstdint>

#include "oncelog/fault_io.h"

#include "storage/sim/random.h"
#include "tools/torture/check/fault_kind.h"

namespace oncelog::torture {

struct AddedFault {
  FaultKind kind = FaultKind::kWriteError;
  bool is_enospc = false;  ///< the engine treats the disk as full, also after a sync error
};

/// Adds one temporary or permanent fault to `plan`, within about the next `operations` of its kind.
AddedFault add_fault(FaultPlan& plan, sim::Random& random, std::uint64_t operations);

}  // namespace oncelog::torture
