// The first and the last step of copying whole data directories. The logs are copied in between.
//
// THREADS  any thread; blocks.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/partition_copy.h"
#include "oncelog/result.h"

namespace oncelog {

/// Creates `to` if it is missing, and durably marks it as unfinished. kAlreadyExists unless it is
/// empty.
Status begin_data_directory(FileSystem& files, const std::string& to);

/// Copies the directories' own files, each from the first that has it, and removes that mark. It
/// runs last, so that the copy knows every topic and producer id that its partitions contain.
Status finish_data_directory(FileSystem& files, std::span<const std::string> from,
                             const std::string& to, const std::vector<MissingPartition>& missing);

}  // namespace oncelog
