// The controllers of a cluster, and which one is active.
//
// Everything in this folder is built on one ControllerQuorum, which must outlive it:
//
//   ControllerQuorum quorum(loop, network, options);
//   MetadataFollower follower(quorum, on_metadata, on_fatal);  // also finds the active controller
//   Lifecycle lifecycle(quorum, follower, lifecycle_options, events);
//   ControllerChannel channel(quorum);  // one connection for each purpose
//
// THREADS  the loop's, for all classes in this folder. Destroying an object drops its pending
// callbacks. Except for Peer and ControllerChannel, a callback must not destroy its caller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/broker/controller_client/subscribers.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/net/network.h"
#include "tools/broker/options/cluster_options.h"
#include "tools/broker/protocol/messages/quorum.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// Parses controller.quorum.voters, "1@host:9093,2@...". Fails with kInvalidArgument.
Result<std::vector<ControllerAddress>> parse_quorum_voters(std::string_view value);
/// Parses controller.quorum.bootstrap.servers, "host:9093,...". Fails with kInvalidArgument.
Result<std::vector<ControllerAddress>> parse_bootstrap_controllers(std::string_view value);

struct QuorumOptions {
  std::string cluster_id;
  std::int32_t node = -1;                           ///< this broker
  std::vector<ControllerAddress> controllers = {};  ///< at least one
  std::string listener_name = "CONTROLLER";         ///< the first of controller.listener.names
  /// controller.quorum.request.timeout.ms: a controller that is silent for this long is skipped.
  std::int64_t request_timeout_ms = 2000;
  std::string principal = "User:ANONYMOUS";  ///< of this broker at the controllers, for messages
};

/// Explains a denial by the controller, and how to grant `operation` on the cluster.
std::string missing_grant(const QuorumOptions& options, std::string_view operation);

/// Returns the broker's current epoch, or -1 before it has registered.
using BrokerEpochSource = std::function<std::int64_t()>;

class ControllerQuorum {
 public:
  ControllerQuorum(Loop& loop, Network& network, QuorumOptions options);

  Loop& loop() const { return loop_; }
  Network& network() const { return network_; }
  const QuorumOptions& options() const { return options_; }

  /// The controller that served the metadata log last; none before the first fetch.
  const std::optional<Endpoint>& active() const { return active_; }
  /// The newest leader that a controller has named; node -1 before the first.
  const QuorumLeader& leader() const { return leader_; }
  /// A time of the wall clock such that the follower's listeners have received all metadata that
  /// was committed before it; 0 until they first have.
  std::int64_t metadata_time_ms() const { return metadata_time_ms_; }
  /// Calls `changed` whenever `active` changes.
  [[nodiscard]] Subscription subscribe(std::function<void()> changed) {
    return subscribers_.add(std::move(changed));
  }

  // The rest is for the MetadataFollower, which alone discovers the active controller.

  /// The controller to fetch from next.
  const Endpoint& candidate() const { return candidate_; }
  /// The candidate served the metadata log.
  void confirm_candidate(const QuorumLeader& leader);
  /// The candidate failed or knows no leader: moves on to the next known controller.
  void skip_candidate();
  /// Takes the leader that a response names as the candidate, unless its epoch is outdated. Returns
  /// whether the epoch or the candidate changed.
  bool follow_hint(const QuorumLeader& leader, const std::vector<QuorumEndpoint>& endpoints);
  /// Adds the registered controllers to the bootstrap servers, which may list only some of them.
  void learn_controllers(const ClusterMetadata& image);
  void set_metadata_time(std::int64_t time_ms) { metadata_time_ms_ = time_ms; }

 private:
  Loop& loop_;
  Network& network_;
  const QuorumOptions options_;
  std::vector<Endpoint> known_;  // the configured controllers, then the registered ones
  std::size_t next_ = 0;         // index into known_
  Endpoint candidate_;
  std::optional<Endpoint> active_;
  QuorumLeader leader_{-1, 0};
  std::int64_t metadata_time_ms_ = 0;
  Subscribers<> subscribers_;
};

}  // namespace oncelog::tools::broker
