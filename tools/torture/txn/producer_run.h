// One seed of transactions through `Producer`, whose syncs are deferred until it commits.
#pragma once

#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture {

/// After a crash the producer either continues or is replaced, and logs may open only after that.
TxnRunResult run_producer_seed(const TxnRunOptions& options);

}  // namespace oncelog::torture
