// The last phase of a seed: changes of a broker's ACLs and SCRAM credentials in one to three data
// directories, with crashes and I/O errors. It has its own disk and random numbers.
#pragma once

#include "tools/torture/check/tally.h"
#include "tools/torture/sim/run.h"

namespace oncelog::torture {

/// Counts its crash states in `Tally::security_states`, not in `Tally::states`.
Tally run_security_workload(const RunOptions& options);

}  // namespace oncelog::torture
