// Deletes logs: renames their directories, commits once per data directory, then removes the files.
//
// The synced rename commits a deletion, so that Kafka sees it too. If the log has a copy that
// cannot be renamed, the catalog commits the deletion first and the copy is set aside when it
// returns.
//
// A store with one data directory does not wait for the offset checkpoints, which list every log.
// The same sync makes an empty `-delete` directory durable, which is kept until they omit the log.
//
// INVARIANTS  A log's journal entries, checkpoints and files are kept until its rename is durable.
// THREADS  any thread outside a callback; blocks.
#pragma once

#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/store/data_dir_set.h"
#include "txn/store/log_registry.h"

namespace oncelog {

/// Returns one status per name, in order. Errors: see Store::delete_log.
std::vector<Status> delete_together(Io& io, DataDirSet& directories, LogRegistry& registry,
                                    const std::vector<TopicPartition>& names);

/// Finishes the deletion of a log that `is_deleting`, and does nothing for any other.
/// REQUIRES: the caller has claimed the name.
Status resume_deletion(Io& io, DataDirSet& directories, const TopicPartition& name,
                       RegisteredLog& log);

}  // namespace oncelog
