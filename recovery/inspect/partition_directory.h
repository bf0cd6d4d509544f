// Connects the public description of a partition directory to recovery.
#pragma once

#include <type_traits>

#include "oncelog/partition_directory.h"

#include "recovery/plan/recover.h"

namespace oncelog {

/// kInvalidArgument if the directory has the files of a partition and none of a data directory.
Status refuse_partition_as_data_dir(FileSystem& files, const std::string& path);

/// Whether a broker or Store holds the data directory's lock.
bool is_data_dir_in_use(FileSystem& files, const std::string& data_dir);
/// Whether `directory` is named like a partition and its parent has a journal.
Result<bool> is_next_to_journal(FileSystem& files, const std::string& directory);

CheckpointedState checkpointed_state_of(const PartitionDirectory& directory);

/// Fails with the first I/O error on a checkpoint file. Without the recovery point, corrupt durable
/// data would be taken for a torn write.
Status require_checkpoints(const PartitionDirectory& directory);
/// kInvalidArgument unless the directory is named <topic>-<partition>.
Status require_partition_name(const PartitionDirectory& directory);

/// Finds the partition and calls `read` with it. Starts again on kNotFound, because a concurrent
/// writer may delete a segment or snapshot after it was listed.
template <class Read>
std::invoke_result_t<const Read&, const PartitionDirectory&> read_with_retries(
    FileSystem& files, const std::string& path, const Read& read) {
  constexpr int kAttemptsMax = 20;
  for (int attempt = 1;; ++attempt) {
    ONCELOG_TRY_ASSIGN(const PartitionDirectory directory, find_partition(files, path));
    auto result = read(directory);
    if (result.ok() || result.error().code != ErrorCode::kNotFound || attempt == kAttemptsMax)
      return result;
  }
}

}  // namespace oncelog
