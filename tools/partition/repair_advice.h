// The steps that an operator has to take after a repair or a truncation.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/repair.h"

namespace oncelog::tools {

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
