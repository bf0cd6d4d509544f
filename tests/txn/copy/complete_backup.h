// A backup of a data directory for tests that expect every partition in it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "oncelog/partition_copy.h"

namespace oncelog {

/// Fails with the reason of the first partition that is missing.
inline Result<std::vector<PartitionCopy>> back_up_completely(Io& io, const std::string& path,
                                                             const std::string& data_dir,
                                                             const CopyOptions& options = {}) {
  ONCELOG_TRY_ASSIGN(DataDirectoryCopy copy, back_up_data_directory(io, path, data_dir, options));
  if (!copy.missing.empty()) return copy.missing.front().reason;
  return std::move(copy.partitions);
}

}  // namespace oncelog
