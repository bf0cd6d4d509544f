// Finds the reasons for which the target would reject or alter a group's offsets.
#pragma once

#include <string>

#include "tools/cli/migrate/cluster_limits.h"
#include "tools/cli/migrate/findings.h"
#include "tools/cli/migrate/target_groups.h"

namespace oncelog::tools::migrate {

/// Empty if librdkafka can send the offsets and the cluster can store them unchanged.
std::string obstacle_to_storing(const std::string& group, const GroupOffsets& offsets,
                                const ClusterLimits& limits);

/// Refuses groups that cannot be stored, are denied, or have members. Errors: kBusy.
Status check_groups(TargetGroups& target, const Groups& groups, const ClusterLimits& limits,
                    Findings& findings);

}  // namespace oncelog::tools::migrate
