// The rules of ConsumerGroupHeartbeat.
#pragma once

#include "tools/broker/groups/rules/rebalance.h"
#include "tools/broker/requests/refusal.h"

namespace oncelog::tools::broker {

struct GroupClient {
  std::string id;
  std::string host;
};

struct ConsumerHeartbeat {
  ConsumerHeartbeatRequest request;  ///< with a member id
  GroupClient client = {};
  std::string resolved_pattern = {};  ///< the pattern of `matches`; empty: none
  PatternMatches matches = {};
  bool may_be_replaced = false;  ///< the coordinator would not know if it had a successor
};

/// The checks that need no group.
Refusal check_heartbeat_form(const ConsumerHeartbeatRequest& request, std::int16_t version,
                             const ConsumerGroupOptions& options);
/// The checks of `apply_heartbeat`.
Refusal check_heartbeat(const ConsumerState& state, const RuleInput& input,
                        const ConsumerHeartbeat& heartbeat);
/// A response with an error has changed nothing.
ConsumerHeartbeatResponse apply_heartbeat(ConsumerState& state, const RuleInput& input,
                                          const ConsumerHeartbeat& heartbeat);

}  // namespace oncelog::tools::broker
