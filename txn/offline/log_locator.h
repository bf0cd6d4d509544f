// Finds the logs of a store that may be running, from its directories and its catalog.
//
// THREADS  any; calls block.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// The log's partition directory, never the leftover of a move or deletion. Errors:
/// - kNotFound, with the name as its path: there is no such log.
/// - kIo: it is, or may be, on a missing disk.
/// - kBusy: it has two directories.
/// - those of `load_catalog`.
Result<std::string> locate_log(FileSystem& files, const std::vector<std::string>& data_dirs,
                               const TopicPartition& name);

/// Sorted. kIo if the disk of one of `data_dirs` is missing.
Result<std::vector<TopicPartition>> list_logs(FileSystem& files,
                                              const std::vector<std::string>& data_dirs);

}  // namespace oncelog
