// Settings and requests that name data directories.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::broker {

inline constexpr const char* kCordonedLogDirs = "cordoned.log.dirs";

/// The entry that `path` names, or null. Clients have its absolute path from DescribeLogDirs.
const std::string* find_data_dir(const std::vector<std::string>& data_dirs,
                                 const std::string& path);
/// The directories that `cordoned`, a value of cordoned.log.dirs, leaves for new replicas.
std::vector<std::string> uncordoned_directories(const std::vector<std::string>& data_dirs,
                                                const std::string& cordoned);
/// kInvalidArgument for an unknown directory, or if none is left.
Status check_cordoned_directories(const std::vector<std::string>& data_dirs,
                                  const std::string& cordoned);

}  // namespace oncelog::tools::broker
