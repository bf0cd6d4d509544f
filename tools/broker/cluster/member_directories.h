// Checks that data directories may join a cluster, before the store opens them.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog::tools::broker {

/// Blocks and modifies nothing. `cluster_id` is empty if the setting is missing. Errors:
/// - kInvalidArgument: a single-node broker has served a directory. Its records may differ from
///   those of other replicas in the same leader epoch, which replication cannot detect.
/// - kInvalidArgument: `cluster_id` differs from a stored one, or is malformed and would be stored.
/// - kNotFound: no directory is formatted, and there is no `cluster_id`.
Status check_member_directories(FileSystem& files, const std::vector<std::string>& data_dirs,
                                const std::string& cluster_id);

}  // namespace oncelog::tools::broker
