// Backs up a replica while its broker runs, and checks the copy.
#pragma once

#include "oncelog/log.h"

#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

/// Unless the backup fails or the log reports corruption, the copy must have all that the replica
/// knew to be committed. It is removed afterwards. Blocks, so call it from a job of the machine.
void back_up_replica(RunContext& run, Ledger& ledger, BrokerMachine& machine, Log& log);

}  // namespace oncelog::tools::broker::simulation
