// The controller quorum on the simulated network. All its nodes share one model.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tools/broker/controller_client/controller_quorum.h"
#include "tools/torture/cluster/controller/broker_sessions.h"
#include "tools/torture/cluster/controller/controller_model.h"
#include "tools/torture/cluster/machines/sim_network.h"

namespace oncelog::tools::broker::simulation {

/// The active node serves requests; the others respond with NOT_CONTROLLER or name the leader.
class ControllerNodes {
 public:
  /// All arguments outlive this. `malformed` receives a description of each invalid request.
  ControllerNodes(ControllerModel& model, SimNetwork& network, Loop& loop, std::int32_t count,
                  std::function<void(const std::string&)> malformed);
  ControllerNodes(const ControllerNodes&) = delete;
  ControllerNodes& operator=(const ControllerNodes&) = delete;
  ~ControllerNodes();

  std::vector<ControllerAddress> addresses() const;
  /// kNoNode during an election.
  NodeId active() const { return active_; }
  /// The active node resigns, and the next one takes over after `election_ms`.
  void fail_over(std::int64_t election_ms);
  /// How often a broker has read a snapshot to its end.
  std::uint64_t snapshots_sent() const { return snapshots_sent_; }

 private:
  class End;

  void activate();
  void wake_fetches();

  ControllerModel& model_;
  SimNetwork& network_;
  Loop& loop_;
  const std::int32_t count_;
  const std::function<void(const std::string&)> malformed_;
  BrokerSessions sessions_;
  ScopedTimer election_;
  NodeId active_ = kNoNode;
  std::vector<End*> ends_;
  std::uint64_t snapshots_sent_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
