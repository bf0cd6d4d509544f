// Backup and restore: copies a log into a data directory that no store has open.
//
// INVARIANTS  A crash leaves no partial copy under the partition's name. The copy is built in a
// `-delete` directory, which every loader removes, and is renamed once it is durable and checked.
// THREADS  any thread; blocks.
#pragma once

#include <string>

#include "oncelog/io.h"
#include "oncelog/partition_copy.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/log/copy/copy_source.h"
#include "txn/log/copy/directory_copy.h"

namespace oncelog {

/// Copies `source` to `data_dir`/`name`, creating the data directory if it is missing. A corrupt
/// source is copied as it is, without a sidecar. Errors are those of `copy_partition_directory`.
Result<PartitionCopy> back_up_log(Io& io, CopySource& source, const TopicPartition& name,
                                  const std::string& data_dir);
/// The same for one of many logs. The copy's name and checkpoints are durable only after
/// `DataDirCopy::finish`. With shared syncs, it has that name only after `DataDirCopy::place_logs`.
Result<PartitionCopy> back_up_log(Io& io, CopySource& source, const TopicPartition& name,
                                  DataDirCopy& destination);

}  // namespace oncelog
