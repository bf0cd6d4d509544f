// The requests that only read a KIP-848 group: descriptions, and the checks of offset requests.
#pragma once

#include <span>
#include <string_view>

#include "tools/broker/groups/rules/rebalance.h"
#include "tools/broker/protocol/messages/group_offsets.h"

namespace oncelog::tools::broker {

/// "Empty", "Assigning", "Reconciling" or "Stable".
std::string_view state_name(const ConsumerState& state);
/// Without the group's name.
ConsumerDescribeResponse::Group describe_consumers(const ConsumerState& state,
                                                   const RuleInput& input);
/// Omits deleted topics.
std::vector<ByTopic<std::int32_t>> with_topic_names(const ClusterMetadata& image,
                                                    const PartitionSet& partitions);

struct CommitScope {
  std::span<const CommittedOffsets> topics = {};
  bool is_transactional = false;
  bool knows_epochs = true;  ///< false for OffsetCommit before version 9
};

/// An earlier epoch is valid for partitions that the member has held since, so a rebalance aborts
/// only the transactions whose partitions move.
KafkaError check_offset_commit(const ConsumerState& state, const ClusterMetadata& image,
                               const Committer& who, const CommitScope& scope);
KafkaError check_offset_fetch(const ConsumerState& state, const OffsetFetchRequest& request);

}  // namespace oncelog::tools::broker
