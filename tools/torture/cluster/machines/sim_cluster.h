// Real brokers and a model of the controller, on one thread and in simulated time.
//
//   SimCluster cluster;
//   cluster.await_stable();
//   cluster.controller().create_topic("t", {{1, 2, 3}});
//   cluster.await_stable();
//   auto response = cluster.call<ProduceResponse>({1, api::kProduce, 12}, request);
//   cluster.machine(1).crash(Crash::kPowerLoss);
//   cluster.run_until([&] { return cluster.controller().leader_of({"t", 0}) == 2; });
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/rules/replica_health.h"
#include "tools/torture/cluster/machines/broker_machine.h"
#include "tools/torture/cluster/machines/controller_nodes.h"
#include "tools/torture/cluster/machines/wire_client.h"

namespace oncelog::tools::broker::simulation {

struct SimClusterOptions {
  std::uint64_t seed = 1;
  std::int32_t brokers = 3;
  std::int32_t controllers = 1;
  ControllerOptions controller = {};
  /// Brokers that, like Java brokers and earlier releases, know only a producer's last five
  /// batches, and have no bucket.
  NodeIds older_members = {};
  /// Changes each broker's options, whose timeouts are about a tenth of Kafka's defaults.
  std::function<void(BrokerOptions&)> adjust = nullptr;
  std::function<std::shared_ptr<Io>(NodeId node, std::shared_ptr<Io>)> wrap_io = nullptr;
  Trace::Sink trace = nullptr;  ///< also receives the brokers' log lines, which are never printed
  RemoteOptions remote = {};
};

class SimCluster {
 public:
  using EventListener = std::function<void(NodeId, std::string_view line)>;

  /// A failure of a broker, a connection that it closed, or a malformed message.
  struct Problem {
    NodeId node = kNoNode;
    std::string what;
  };

  /// Starts all brokers. Nothing else happens until one of the functions that run the cluster.
  explicit SimCluster(const SimClusterOptions& options = {});
  SimCluster(const SimCluster&) = delete;
  SimCluster& operator=(const SimCluster&) = delete;
  ~SimCluster();

  ControllerModel& controller() { return controller_; }
  ControllerNodes& quorum() { return *quorum_; }
  SimNetwork& network() { return network_; }
  /// The loop of the network, the controllers and the clients.
  SimLoop& loop() { return loop_; }
  const Trace& trace() const { return trace_; }
  BrokerMachine& machine(NodeId node) { return *machines_.at(static_cast<std::size_t>(node - 1)); }
  /// 1 to the number of brokers.
  const NodeIds& nodes() const { return nodes_; }
  const NodeIds& older_members() const { return older_members_; }
  /// The open log of a broker's replica. Null if it has none, or if the topic was deleted.
  std::shared_ptr<Log> log(NodeId node, const TopicPartition& name);
  /// REQUIRES: the replica has a `log`.
  ReplicaHealth health(NodeId node, const TopicPartition& name);
  std::int64_t elapsed_ms() const { return clock_->monotonic_ns() / 1'000'000; }
  std::uint64_t steps() const { return steps_; }
  const std::vector<Problem>& problems() const { return problems_; }
  /// Sets the function that is called whenever a log of that broker may have changed.
  void on_logs_changed(std::function<void(NodeId)> listener) { on_logs_ = std::move(listener); }
  /// Sets the function that receives each line of a broker's event log.
  void on_event(EventListener listener) { on_event_ = std::move(listener); }

  /// Returns false if `done` is still false after `limit_ms`, or if time stops advancing.
  bool run_until(const std::function<bool()>& done, std::int64_t limit_ms = 60'000);
  /// Returns false if time stops advancing.
  bool run_for(std::int64_t ms);
  /// Empty if every broker serves with current metadata and every partition has a leader and a full
  /// ISR. Otherwise, the first exception.
  std::string instability();
  bool await_stable(std::int64_t limit_ms = 60'000);

  /// LIFETIME  destroy it before the cluster.
  std::unique_ptr<WireClient> new_client(std::int64_t timeout_ms = 30'000);
  /// Sends a request and runs until its response arrives, or until its connection fails.
  template <class Response, class Request>
  std::optional<Response> call(const WireClient::Target& target, Request request) {
    const auto outcome = std::make_shared<std::optional<std::optional<Response>>>();
    client_->send<Response>(
        target, std::move(request),
        [outcome](std::optional<Response> response) { outcome->emplace(std::move(response)); });
    run_until([&] { return outcome->has_value(); });
    return outcome->value_or(std::nullopt);
  }

 private:
  void report(NodeId node, const std::string& what);
  void trace_log_line(const std::string& line) const;
  bool step(std::int64_t deadline_ns);
  std::string broker_instability(NodeId node);
  std::string partition_instability(const TopicPartition& name);

  const std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  sim::Random random_;
  const Trace trace_;
  NodeId running_ = kNoNode;  // the broker that takes a step
  std::vector<Problem> problems_;
  EventListener on_event_;
  SimLoop loop_;
  SimNetwork network_;
  const CapturedEventLog captured_log_;
  ControllerModel controller_;
  const MachineContext context_;
  std::unique_ptr<ControllerNodes> quorum_;
  NodeIds nodes_;
  const NodeIds older_members_;
  std::vector<std::unique_ptr<BrokerMachine>> machines_;
  std::unique_ptr<WireClient> client_;
  std::function<void(NodeId)> on_logs_;
  std::uint64_t steps_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
