// Logs that have had records according to the offset checkpoints, and have no directory.
//
// A deletion or a move first gives a directory a suffix such as `-delete`, and then updates the
// checkpoints. Such a directory therefore shows that an entry is outdated. Accepting the loss
// creates an empty one, the *marker*, which works whether or not a store is open. A deletion that
// does not update the checkpoints at once leaves the same marker. Creating the log again removes
// it, or it would hide the new log's loss.
//
// A backup gives each partition that it lacks the recovery point 1, so that it is lost there too.
//
// THREADS  any thread; calls that take a `FileSystem` block.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/text_files.h"

namespace oncelog {

/// The entries of one data directory's offset checkpoints.
struct CheckpointEntries {
  const OffsetCheckpoint& recovery_points;
  const OffsetCheckpoint& high_watermarks;
  const OffsetCheckpoint& log_starts;

  bool show_records(const TopicPartition& name) const;
  std::vector<TopicPartition> logs_with_records() const;
};

/// Whether `directory` is the name that a deletion or a move has given to the log's directory.
bool is_renamed_directory_of(const std::string& directory, const TopicPartition& name);
/// Erases the logs whose directory is in the listing of a data directory, under any of its names.
void erase_logs_with_directory(std::span<const DirEntry> entries,
                               std::vector<TopicPartition>& names);

Result<std::vector<TopicPartition>> find_missing_logs(FileSystem& files,
                                                      const std::string& data_dir);
std::string deletion_marker_path(const std::string& data_dir, const TopicPartition& name);
/// Durably marks the log as deleted.
Status accept_missing_log(FileSystem& files, const std::string& data_dir,
                          const TopicPartition& name);

}  // namespace oncelog
