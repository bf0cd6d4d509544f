// Finds the transactions that Kafka would never end. A `Producer` can write a batch before
// __transaction_state lists its partition, and a crash can leave it so.
//
// The check starts from the interrupted epochs in __transaction_state. The logs alone would not do,
// because the producer ids of `serve`'s clients look like those of a `Producer`.
//
// THREADS  any thread outside a callback. Calls block.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// Whether the files show that __transaction_state lists every transaction that a `Producer` has
/// left open. False if one cannot be read. The `settled` logs are known to have none, and are not
/// read. REQUIRES: these are all data directories of a store.
bool are_transactions_listed(FileSystem& files, const std::vector<std::string>& data_dirs,
                             const std::set<TopicPartition>& settled = {});

/// Call when a backup of a whole store is complete. Its batches are intact, so it keeps the guard
/// that it has got from its source only for such transactions.
Status release_guard_of_copy(FileSystem& files, const std::string& copy);

}  // namespace oncelog
