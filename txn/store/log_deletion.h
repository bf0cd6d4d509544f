// Deletes logs: renames their directories, commits once per data directory, then removes the files.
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

}  // namespace oncelog
