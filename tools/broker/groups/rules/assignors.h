// The assignors of KIP-848 groups. Targets are stored, so they need not equal those of Java
// brokers.
#pragma once

#include <cstddef>
#include <vector>

#include "tools/broker/groups/rules/consumer_state.h"

namespace oncelog::tools::broker {

struct AssignedTopic {
  TopicId id = {};
  std::int32_t partitions = 0;
  std::vector<std::size_t> subscribers = {};  ///< indexes of members, ascending; at least one
};

/// The partitions of each member.
using Targets = std::vector<PartitionSet>;

/// No member ends with two partitions more than another that could take one of them. With equal
/// subscriptions, as few partitions as possible leave their `previous` member.
Targets assign_uniformly(const std::vector<AssignedTopic>& topics, const Targets& previous);

/// Divides each topic into ranges, so topics with equal subscribers and partition counts keep equal
/// partition numbers together.
Targets assign_ranges(const std::vector<AssignedTopic>& topics, std::size_t members);

}  // namespace oncelog::tools::broker
