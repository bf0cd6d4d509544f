// The settings that make a broker a member of a KRaft cluster. cluster_settings.cc binds them to
// Kafka's names.
//
// Some differ from their meaning in a Java broker. Fencing follows the controller's own
// broker.session.timeout.ms. initial.broker.registration.timeout.ms also limits the wait for the
// topics of groups. offsets.commit.timeout.ms limits both coordinators' waits for replication.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/net/network.h"
#include "tools/broker/options/coordination_options.h"
#include "tools/broker/options/listener.h"
#include "tools/broker/options/replication_options.h"

namespace oncelog::tools::broker {

struct ControllerAddress {
  std::int32_t node = -1;  ///< -1 for a bootstrap server
  Endpoint endpoint;
};

struct ClusterOptions {
  /// If set, empty data directories are formatted with it. Otherwise they must be formatted.
  std::string cluster_id = {};
  std::vector<Listener> listeners = {};  ///< at least one
  std::string inter_broker_listener = "PLAINTEXT";
  std::string controller_listener = "CONTROLLER";
  std::vector<ControllerAddress> controllers = {};  ///< at least one
  std::optional<std::string> rack = {};

  std::int32_t heartbeat_interval_ms = 2'000;
  std::int32_t session_timeout_ms = 9'000;
  std::int32_t registration_timeout_ms = 60'000;
  std::int32_t request_timeout_ms = 30'000;  ///< to other brokers; doubled for forwarded requests
  std::int32_t quorum_request_timeout_ms = 2'000;
  bool controlled_shutdown = true;  ///< waits for at most twice the session timeout

  /// Of topics that are created automatically; -1: the controller's default.
  std::int32_t partitions = -1;
  std::int32_t replication_factor = -1;
  std::int32_t min_isr = 1;  ///< unless the topic or the cluster sets it
  std::int32_t offsets_replication_factor = 3;
  std::int32_t offsets_segment_bytes = 100 << 20;
  std::int32_t transaction_replication_factor = 3;
  std::int32_t transaction_min_isr = 2;
  std::int32_t transaction_segment_bytes = 100 << 20;
  ReplicationOptions replication = {};
  CoordinationOptions coordination = {};

  std::shared_ptr<Network> network = nullptr;             ///< required
  std::shared_ptr<Network> controller_network = nullptr;  ///< null: `network`
  /// Like `network`, for each of `BrokerOptions::network_loops`.
  std::vector<std::shared_ptr<Network>> loop_networks = {};
  /// Determines the incarnation id. It must differ at each start.
  std::uint64_t seed = 0;
};

}  // namespace oncelog::tools::broker
