// Initialises, renames and removes partition directories. All functions block.
#pragma once

#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/segment/file_names.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

struct LogLocation {
  DataDir* data_dir = nullptr;  ///< null: the log does not exist, or its data directory is absent
  std::string directory;        ///< empty: the log does not exist
};

/// Where the data directory stores the log of that name.
inline std::string partition_path(const DataDir& data_dir, const TopicPartition& name) {
  return data_dir.path() + '/' + to_string(name);
}

/// Writes the metadata files into a new directory, and makes them and the directory durable.
Status initialise_partition_directory(Io& io, const LogLocation& location);
/// Renames the directory to Kafka's `-delete` or `-stray` form, without a sync. Returns its path.
Result<std::string> mark_partition_directory(Io& io, const LogLocation& location,
                                             const TopicPartition& name, DirectoryState state);
/// Removes the directory's files. kAlreadyExists if it contains a subdirectory, other than those in
/// which new logs are built.
Status empty_partition_directory(FileSystem& files, const std::string& directory);
/// As `empty_partition_directory`, and then removes the directory.
Status remove_partition_directory(FileSystem& files, const std::string& directory);
/// Frees the files of a deleted log that a checkpoint may still list, and leaves its marker
/// (missing_logs.h). `location` becomes that of the marker.
Status reduce_to_marker(FileSystem& files, LogLocation& location, const TopicPartition& name);

}  // namespace oncelog
