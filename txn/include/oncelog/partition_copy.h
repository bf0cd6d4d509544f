// Makes a consistent copy of a partition directory, even while another process appends to it.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct PartitionCopy {
  std::string path;      ///< the new partition directory
  Offset log_start = 0;  ///< the checkpointed log start offset, or 0
  Offset log_end = 0;
  std::int64_t segments = 0;
};

/// Copies the partition at `path` into `data_dir`, which is created if missing. Sealed segments are
/// hard-linked where possible. The copy appears atomically and is durable on return. Blocks.
/// Errors:
/// - those of `find_partition` (oncelog/partition_directory.h).
/// - kInvalidArgument: the source is not named <topic>-<partition>.
/// - kNotFound: it has no segment.
/// - kDamaged: the active segment is corrupt below the recovery point, or has an invalid offset.
/// - kAlreadyExists: `data_dir` already contains the partition.
/// - kLocked: `data_dir` is in use.
/// - kBusy: the writer deleted or replaced segments during every attempt.
/// - kIo, kDiskFull: a read or write failed.
Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir);

}  // namespace oncelog
