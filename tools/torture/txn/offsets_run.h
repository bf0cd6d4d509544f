// One seed of offset commits on the simulator, checked against a model: plain and transactional
// commits, deletions, compaction of __consumer_offsets, and power loss at any operation.
#pragma once

#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture {

TxnRunResult run_offsets_seed(const TxnRunOptions& options);

}  // namespace oncelog::torture
