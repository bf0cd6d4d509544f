// The state of the broker's data directories, and the directory of a partition.
//
// THREADS  any thread. Calls that take a store or a file system block.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/store.h"

namespace oncelog::tools::broker {

struct DataDirectories {
  std::vector<std::string> online = {};   ///< in the order in which they were given
  std::vector<std::string> offline = {};  ///< failed, missing, or left out although they hold logs
};
DataDirectories data_directories_of(const Store& store);

/// The parent of a partition directory.
std::string data_dir_of(const std::string& partition_dir);

/// The first directory that has Kafka's metadata log; empty if none has.
std::string find_metadata_dir(FileSystem& files, const std::vector<std::string>& data_dirs);
/// The directories that have a journal. Before the store opens, that means an unclean shutdown.
std::vector<std::string> find_journals(FileSystem& files,
                                       const std::vector<std::string>& data_dirs);

}  // namespace oncelog::tools::broker
