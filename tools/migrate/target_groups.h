// Reads and commits group offsets in the target cluster, without joining the group.
#pragma once

#include <string>

#include "tools/migrate/client.h"
#include "tools/migrate/group_offsets.h"

namespace oncelog::tools::migrate {

using PartitionList = Owned<rd_kafka_topic_partition_list_t>;
PartitionList partition_list_of(const GroupOffsets& offsets);

/// The committed offsets of the partitions in `wanted`. With `stable`, waits for transactions that
/// have pending offsets.
Result<GroupOffsets> fetch_group_offsets(const Connection& connection, const std::string& group,
                                         const GroupOffsets& wanted, bool stable);
/// Errors: kPolicyViolation if the group has active members.
Status commit_group_offsets(const Connection& connection, const std::string& group,
                            const GroupOffsets& offsets);

}  // namespace oncelog::tools::migrate
