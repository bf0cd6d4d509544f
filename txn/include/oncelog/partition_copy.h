// Makes a consistent copy of a partition directory, even while another process appends to it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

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

struct CopyOptions {
  /// Hard-link sealed segments where possible. Corruption, or a truncation by Kafka, then affects
  /// both the source and the copy.
  bool hard_links = false;
  /// Read the source through this file system, such as that of a JournalView.
  FileSystem* source_files = nullptr;
};

/// Copies the partition at `path` into `data_dir`, which is created if missing. The copy is
/// independent of the source, and uses reflinks where possible. It appears atomically and is
/// durable on return. `data_dir` keeps its clean-shutdown marker unless the copy is corrupt.
/// Blocks. Errors:
/// - those of `find_partition` (oncelog/partition_directory.h).
/// - kInvalidArgument: the source is not named <topic>-<partition>.
/// - kNotFound: it has no segment.
/// - kDamaged: the active segment is corrupt below the recovery point, or has an invalid offset.
/// - kAlreadyExists: `data_dir` already contains the partition, or a journal with its records.
/// - kLocked: `data_dir` is in use.
/// - kBusy: the writer deleted or replaced segments during every attempt.
/// - kIo, kDiskFull: a read or write failed.
Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir);
Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir,
                                               const CopyOptions& options);

/// Copies every partition of the data directory `path`, and its identity, topic configuration,
/// producer ids and Kafka metadata log. Partitions are consistent with each other only if the
/// source is not in use. After an error `data_dir` is incomplete. Blocks. Errors:
/// - those of `list_partitions` and `copy_partition_directory`.
/// - kAlreadyExists: `data_dir` is not empty.
Result<std::vector<PartitionCopy>> copy_data_directory(Io& io, const std::string& path,
                                                       const std::string& data_dir,
                                                       const CopyOptions& options = {});

/// Sets the producer id and leader epoch of one v2 batch, for a copy that joins another cluster.
/// Errors: kCorruptBatch if `batch` is not exactly one batch with a valid CRC.
Status relabel_batch(std::span<std::byte> batch, ProducerId producer_id, LeaderEpoch leader_epoch);

}  // namespace oncelog
