// Resets or deletes the positions of a consumer group in a stopped store.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/common/partition/group_positions.h"

namespace oncelog::tools {

using ShowPositions = std::function<void(const std::vector<GroupPosition>&)>;

/// Errors: kPolicyViolation if the directories are those of one broker in a cluster.
Status check_groups_are_local(const std::vector<std::string>& data_dirs);

/// Locks the store, reads the positions and passes them to `show`. Then commits their targets
/// atomically, or without `query.reset` deletes them. Either overrides a pending commit.
Status edit_group(const PositionQuery& query, const ShowPositions& show);

}  // namespace oncelog::tools
