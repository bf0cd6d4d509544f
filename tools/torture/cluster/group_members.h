// The members of a KIP-848 group, which join, leave, stall and change their subscriptions.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tools/broker/groups/rules/consumer_state.h"
#include "tools/torture/cluster/cluster_client.h"

namespace oncelog::tools::broker::simulation {

/// Checks that no partition has two owners, and that each has one in the end.
///
/// A member owns a partition from the response that assigns it until it decides to release it. That
/// is certain only during its lease: until the session or rebalance timeout, counted from the
/// sending of an acknowledged heartbeat.
class GroupMembers final : public Actor {
 public:
  explicit GroupMembers(RunContext& run);

  std::string unfinished() override;

 private:
  struct Member {
    std::unique_ptr<ClusterClient> client;
    ConsumerHeartbeatRequest request = {};
    PartitionSet assigned = {};
    PartitionSet owned = {};
    std::int64_t lease_end_ms = 0;
    std::int64_t reconciled_ms =
        0;  ///< when it sent the last heartbeat that left nothing to revoke
  };

  void restart(Member& member);
  void choose_subscription(ConsumerHeartbeatRequest& request);
  void act(Member& member);
  void send(Member& member);
  void on_response(Member& member, std::int64_t sent_ms, const ConsumerHeartbeatResponse& response);
  void check_sole_owner(const Member& member);
  bool has_lease(const Member& member);

  RunContext& run_;
  std::vector<Member> members_;
  int starts_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
