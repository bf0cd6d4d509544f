// The step of `oncelog recover` that ends a crashed `Producer`'s transactions, and its report.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oncelog/partition_directory.h"
#include "oncelog/transaction_recovery.h"

#include "tools/common/json.h"

namespace oncelog::tools {

/// Whether it is the directory that stops Kafka until a transaction recovery has finished.
bool is_transaction_guard(const PartitionListing::Skipped& skipped);

/// Null if the directories hold a cluster's replicas, which only their leaders may change.
std::unique_ptr<TransactionRecovery> begin_transaction_recovery(
    const std::shared_ptr<Store>& store, FileSystem& files,
    const std::vector<PartitionListing>& listings, bool accepts_losses);

/// Opens the logs as the other commands do. A checkpointed high watermark that was at the log end
/// offset advances past the markers.
Result<TransactionRecoveryReport> finish_transaction_recovery(
    TransactionRecovery& recovery, Store& store, FileSystem& files,
    const std::vector<PartitionListing>& listings);

/// What the operator must do after an obstacle.
std::string step_for_obstacles(const Store& store);

void print_transactions(const TransactionRecoveryReport& report, const std::string& step);
Json transactions_json(const TransactionRecoveryReport& report, const std::string& step);

}  // namespace oncelog::tools
