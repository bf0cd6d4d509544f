// Describes transactional ids to the callers of `describe`, `list` and `summarize`.
//
// THREADS  the control shard's driver.
#pragma once

#include <memory>
#include <vector>

#include "oncelog/transaction_coordinator.h"

#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/partition_coordinator.h"

namespace oncelog {

using PartitionCoordinators = std::vector<std::shared_ptr<PartitionCoordinator>>;

TransactionInfo info_of(const TxnMetadata& txn);
TransactionSummary summarize_partitions(const PartitionCoordinators& partitions);
/// Copies `kIdsPerStep` ids in each round. Leaves out the rest of a partition that is unloaded
/// meanwhile. May call `done` before it returns.
void list_partitions(const CoordinatorContext& context, PartitionCoordinators partitions,
                     ResultCallback<std::vector<TransactionInfo>> done);

}  // namespace oncelog
