// Classic consumers in a KIP-848 group, and the conversion of a group between the protocols.
//
// The member epoch serves as a classic member's generation. The coordinator assigns, so none of
// them is the leader, and only those whose epoch must change are asked to join again.
#pragma once

#include "oncelog/group_metadata.h"
#include "oncelog/result.h"

#include "tools/broker/groups/rules/heartbeats.h"

namespace oncelog::tools::broker {

struct ClassicJoin {
  JoinGroupRequest request;
  GroupClient client = {};
  std::string id = {};             ///< that of the request, or a new one
  bool can_rejoin_with_id = true;  ///< from version 4
};

/// A response with an error has changed nothing.
JoinGroupResponse apply_classic_join(ConsumerState& state, const RuleInput& input,
                                     const ClassicJoin& join);
SyncGroupResponse classic_sync(const ConsumerState& state, const ClusterMetadata& image,
                               const SyncGroupRequest& request);
/// Changes nothing that is stored.
KafkaError classic_heartbeat(ConsumerState& state, const RuleInput& input,
                             const HeartbeatRequest& request);

/// By member id.
using MemberProtocols = std::map<std::string, std::vector<GroupProtocol>>;

/// The members keep their ids and partitions. Errors:
/// - kUnsupported: the migration policy forbids it, the members are not consumers, or their
/// assignor passes data of its own.
Result<ConsumerState> upgrade_group(const GroupMetadata& classic, const MemberProtocols& protocols,
                                    const RuleInput& input);
/// The result has no name, and must rebalance. REQUIRES: all members are classic.
GroupMetadata downgrade_group(const ConsumerState& state, const ClusterMetadata& image);

}  // namespace oncelog::tools::broker
