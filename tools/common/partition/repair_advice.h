// The steps that an operator has to take after a repair or a truncation.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/repair.h"

namespace oncelog::tools {

/// The remedy for a replica in the directory of a cluster's broker.
inline constexpr const char* kCopyReplicaAgain =
    "if another replica is in sync, move the partition's directory out of the data directory and "
    "start the broker, which copies it from the leader";
/// The step after such a replica has been truncated.
inline constexpr const char* kCatchUpReplica =
    "start the broker, which copies the removed records from the leader; only if no other replica "
    "has them, reset the consumers that had read them and run `kafka-transactions.sh find-hanging`";

/// Quotes a path if a shell would otherwise interpret it.
std::string as_shell_argument(const std::string& path);

std::string step_for_recorded_loss(const std::string& directory);
/// For each transaction, one line with its producer and the command that ends it.
std::vector<std::string> steps_for_open_transactions(FileSystem& files, const std::string& data_dir,
                                                     const std::string& directory,
                                                     const std::vector<TruncatedTxn>& transactions);
/// Not empty if errors remain, records were removed or a transaction is left open.
std::vector<std::string> steps_after_repair(FileSystem& files, const PartitionRepair& repair);

}  // namespace oncelog::tools
