// Makes a consistent copy of a partition directory, even while another process appends to it.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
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
  /// Set if the source is corrupt. It was copied as it is, so the copy needs a repair too.
  std::optional<Error> corruption = {};
};

/// A partition that a data directory should contain.
struct ExpectedPartition {
  TopicPartition name;
  std::string listed_in;  ///< for messages, such as "oncelog.topics"
};

struct MissingPartition {
  TopicPartition name;
  Error reason;  ///< why the copy failed; kDamaged if the source has no such directory
};

struct DataDirectoryCopy {
  std::vector<PartitionCopy> partitions;
  std::vector<MissingPartition> missing;  ///< the copy is complete only if this is empty
};

struct CopyOptions {
  /// Hard-link sealed segments where possible. Corruption, or a truncation by Kafka, then affects
  /// both the source and the copy.
  bool hard_links = false;
  /// Read the source through this file system, such as one from oncelog/journal_view.h.
  FileSystem* source_files = nullptr;
  /// Copy a data directory that is in use although it has transactions or group offsets. A job that
  /// runs on the copy can then duplicate or lose records.
  bool allows_inconsistent = false;
};

/// Copies the partition at `path` into `data_dir`, which is created if missing, with mode 0770 less
/// the umask. The copy is independent of the source, uses reflinks where possible, and includes the
/// batches that are only in the source's journal. Every batch is checked and the derived files are
/// written; then the copy appears atomically, and is durable on return. It may lack segments that
/// retention deletes meanwhile. `data_dir` keeps its clean-shutdown marker unless the copy is
/// corrupt. The copy gives its group and others no permission that the source lacks, and its owner
/// can write it. Blocks.
/// Errors:
/// - those of `find_partition` (oncelog/partition_directory.h).
/// - kInvalidArgument: the source is not named <topic>-<partition>, or is the obsolete copy of a
///   log that was moved or deleted.
/// - kNotFound: it has no segment.
/// - kDamaged: the active segment has an invalid batch that is not an unfinished write, or the
///   source's catalog is corrupt.
/// - kAlreadyExists: `data_dir` already contains the partition, a future replica of it, or a
///   journal with its records.
/// - kLocked: `data_dir` is in use.
/// - kBusy: a truncation or compaction interrupted every attempt.
/// - kIo, kDiskFull: a read or write failed.
Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir);
Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir,
                                               const CopyOptions& options);

/// Copies every partition of the data directory `path`, and its identity, topic configuration,
/// producer ids and Kafka metadata log. Each partition is copied at another moment. The result
/// names each partition that could not be copied, and each that has no directory although the
/// source's offset checkpoints or `expected` list it. The library does not interpret oncelog.topics
/// or the metadata log; `oncelog checkpoint` passes their partitions as `expected`. Each partition
/// that the copy lacks counts as lost there; see recorded_loss.h.
///
/// A new `data_dir` has mode 0770 less the umask. A broker's ACLs and users, in oncelog.security,
/// are copied with mode 0600. After an error or a crash, `data_dir` is incomplete and has the file
/// `oncelog.restore`. Blocks. Errors:
/// - those of `list_partitions`.
/// - kDamaged: the source has `oncelog.restore`.
/// - kPolicyViolation: the source is in use, and has transactions or group offsets. Call
///   `Store::back_up` in its program.
/// - kNotFound: `data_dir` is below a mount point that /etc/fstab lists and that is not mounted.
///   Nothing is created.
/// - kAlreadyExists: `data_dir` is not empty.
/// - kLocked: `data_dir` is in use.
/// - kIo, kDiskFull: a read or write failed.
Result<DataDirectoryCopy> back_up_data_directory(
    Io& io, const std::string& path, const std::string& data_dir, const CopyOptions& options = {},
    const std::vector<ExpectedPartition>& expected = {});

/// Sets the producer id and leader epoch of one v2 batch, for a copy that joins another cluster.
/// Errors: kCorruptBatch if `batch` is not exactly one batch with a valid CRC.
Status relabel_batch(std::span<std::byte> batch, ProducerId producer_id, LeaderEpoch leader_epoch);

}  // namespace oncelog
