// Initialises, renames and removes partition directories. All functions block.
#pragma once

#include <string>
#include <string_view>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/segment/file_names.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

/// Marks the destination of a move until the source directory has been retired.
inline constexpr std::string_view kMovedFile = "oncelog.moved";
/// Marks the source of a move that may have been committed. It holds the destination data
/// directory.
inline constexpr std::string_view kMovingFile = "oncelog.moving";

struct LogLocation {
  DataDir* root = nullptr;  ///< null: the log does not exist
  std::string directory;
};

/// Writes the metadata files into a new directory, and makes them and the directory durable.
Status initialise_partition_directory(Io& io, const LogLocation& location);
/// Durably removes a directory whose initialisation failed. Fails if it contains other files.
Status discard_partition_directory(FileSystem& files, const LogLocation& location);
/// Renames the directory to Kafka's `-delete` or `-stray` form, without a sync. Returns its path.
Result<std::string> mark_partition_directory(Io& io, const LogLocation& location,
                                             const TopicPartition& name, DirectoryState state);
/// Removes the directory and its files. kAlreadyExists if it contains a subdirectory.
Status remove_partition_directory(FileSystem& files, const std::string& directory);

}  // namespace oncelog
