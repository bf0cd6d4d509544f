// Configures the brokers, and chooses which machine takes the next step.
#include "tools/torture/cluster/machines/sim_cluster.h"

#include <algorithm>

#include "tools/broker/cluster/member.h"
#include "tools/broker/replication/replica.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::int64_t kSimNsPerMs = 1'000'000;
/// More steps than this within one millisecond are a busy loop.
constexpr std::uint64_t kStepsPerMsMax = 200'000;

BrokerOptions simulated_broker_options(NodeId node, const SimClusterOptions& cluster_options,
                                       std::vector<ControllerAddress> controllers) {
  BrokerOptions options;
  options.node_id = node;
  options.data_dirs = {"/data"};
  options.driver = Driver::kCaller;
  options.journal_bytes_max = 64 << 10;
  options.journal_memory_bytes = 16 << 10;
  options.reserve_bytes = 32 << 10;
  options.offsets_partitions = 1;
  options.transaction_partitions = 1;
  options.group.consumer.session_timeout.ms = 2500;
  options.group.consumer.assignment_interval.ms = 100;
  options.log.zero_ahead_commits = kUnlimited;  // fewer operations
  ClusterOptions& cluster = options.cluster.emplace();
  cluster.cluster_id = kSimClusterId;
  cluster.listeners = {{"PLAINTEXT", endpoint_of(node)}};
  cluster.controllers = std::move(controllers);
  cluster.offsets_replication_factor = std::min(cluster_options.brokers, 3);
  cluster.transaction_replication_factor = cluster.offsets_replication_factor;
  cluster.request_timeout_ms = 1000;
  cluster.quorum_request_timeout_ms = 600;
  cluster.session_timeout_ms =
      static_cast<std::int32_t>(cluster_options.controller.session_timeout_ms);
  cluster.heartbeat_interval_ms = cluster.session_timeout_ms / 4;
  cluster.coordination = {
      .commit_timeout_ms = 500, .concurrent_wait_ms = 100, .retry_interval_ms = 100};
  cluster.replication.lag_time_max_ms = 1000;
  cluster.replication.fetch_wait_max_ms = 300;
  cluster.replication.fetch_backoff_ms = 200;
  cluster.replication.survey_timeout_ms = 900;
  cluster.replication.socket_timeout_ms = 800;
  cluster.replication.searches_duplicates = !has_node(cluster_options.older_members, node);
  if (!has_node(cluster_options.older_members, node)) options.remote = cluster_options.remote;
  if (cluster_options.adjust) cluster_options.adjust(options);
  return options;
}

}  // namespace

SimCluster::SimCluster(const SimClusterOptions& options)
    : random_(options.seed),
      trace_(*clock_, options.trace),
      loop_(*clock_),
      network_(loop_, *clock_, random_.next()),
      captured_log_([this](const std::string& line) { trace_log_line(line); }),
      controller_(options.controller, trace_),
      context_{clock_, network_, trace_,
               [this](NodeId node, const std::string& what) { report(node, what); },
               options.wrap_io},
      quorum_(std::make_unique<ControllerNodes>(
          controller_, network_, loop_, options.controllers,
          [this](const std::string& what) { report(kFirstControllerNode, what); })),
      older_members_(options.older_members),
      client_(new_client()) {
  for (NodeId node = 1; node <= options.brokers; ++node) {
    nodes_.push_back(node);
    machines_.push_back(std::make_unique<BrokerMachine>(
        context_, simulated_broker_options(node, options, quorum_->addresses()), random_.next()));
    machines_.back()->start();
  }
}

SimCluster::~SimCluster() {
  client_.reset();
  machines_.clear();
  quorum_.reset();
  loop_.clear();
}

std::unique_ptr<WireClient> SimCluster::new_client(std::int64_t timeout_ms) {
  return std::make_unique<WireClient>(
      network_.attach(kClientNode, loop_), timeout_ms,
      [this](const std::string& what) { report(kClientNode, what); });
}

void SimCluster::report(NodeId node, const std::string& what) {
  trace_.line("node {}: {}", node, what);
  problems_.push_back({node, what});
}

/// Leaves out the line's time, which may be that of the real clock.
void SimCluster::trace_log_line(const std::string& line) const {
  const NodeId node = running_ != kNoNode ? running_ : network_.receiver();
  const std::string_view rest = std::string_view(line).substr(line.find(' ') + 1);
  if (on_event_) on_event_(node, rest);
  if (node == kNoNode) return trace_.line("  {}", rest);
  trace_.line("broker {}: {}", node, rest);
}

std::shared_ptr<Log> SimCluster::log(NodeId node, const TopicPartition& name) {
  Broker* const broker = machine(node).broker();
  const Topic* const topic = broker == nullptr ? nullptr : broker->topics().find(name.topic);
  if (topic == nullptr || controller_.topic_name(topic->id).empty()) return nullptr;
  const auto partition = broker->topics().find(name.topic, name.partition);
  return partition ? partition->log : nullptr;
}

ReplicaHealth SimCluster::health(NodeId node, const TopicPartition& name) {
  return machine(node).broker()->topics().find(name.topic, name.partition)->replica->health();
}

/// Runs the earliest task, and chooses at random among those that are due together. Returns false
/// if none is due by the deadline.
bool SimCluster::step(std::int64_t deadline_ns) {
  const std::int64_t now_ns = clock_->monotonic_ns();
  std::int64_t earliest_ns = std::max(loop_.next_due_ns(), now_ns);
  BrokerMachine* chosen = nullptr;
  std::uint64_t ties = 1;
  for (const std::unique_ptr<BrokerMachine>& machine : machines_) {
    const std::int64_t due_ns = std::max(machine->next_due_ns(), now_ns);
    if (due_ns > earliest_ns) continue;
    ties = due_ns == earliest_ns ? ties + 1 : 1;
    earliest_ns = due_ns;
    if (ties == 1 || random_.below(ties) == 0) chosen = machine.get();
  }
  clock_->sleep_ns(std::max(std::min(earliest_ns, deadline_ns), now_ns) - now_ns);
  if (earliest_ns > deadline_ns) return false;
  ++steps_;
  for (const std::unique_ptr<BrokerMachine>& machine : machines_)
    machine->take_cold_reads();  // of the checks between steps
  // A broker with a suspended job is in the middle of a step.
  const NodeId suspended = std::exchange(running_, chosen == nullptr ? kNoNode : chosen->id());
  if (chosen == nullptr && !loop_.run_one()) return false;
  const bool has_changed_logs = chosen != nullptr && chosen->step();
  for (const std::unique_ptr<BrokerMachine>& machine : machines_) {
    if (machine->take_cold_reads()) report(machine->id(), "read an uncached file on an event loop");
  }
  if (has_changed_logs && on_logs_) on_logs_(running_);
  running_ = suspended;
  return true;
}

bool SimCluster::run_until(const std::function<bool()>& done, std::int64_t limit_ms) {
  const std::int64_t deadline_ns = clock_->monotonic_ns() + limit_ms * kSimNsPerMs;
  std::int64_t current_ms = elapsed_ms();
  std::uint64_t steps_before = steps_;
  while (!done()) {
    if (!step(deadline_ns)) return false;
    if (std::exchange(current_ms, elapsed_ms()) != elapsed_ms()) steps_before = steps_;
    if (steps_ - steps_before < kStepsPerMsMax) continue;
    report(kNoNode, "a task runs in a busy loop");
    return false;
  }
  return true;
}

bool SimCluster::run_for(std::int64_t ms) {
  const std::int64_t end_ms = elapsed_ms() + ms;
  run_until([] { return false; }, ms);
  return elapsed_ms() >= end_ms;
}

std::string SimCluster::broker_instability(NodeId node) {
  const Broker* const broker = machine(node).broker();
  const ModelBroker* const registered = controller_.find_broker(node);
  if (broker == nullptr || !machine(node).is_serving() || machine(node).is_stopping())
    return text("broker {} does not serve", node);
  if (registered == nullptr || !registered->is_active()) return text("broker {} is fenced", node);
  if (broker->cluster()->image().log_end != controller_.log().end_offset())
    return text("broker {} has old metadata", node);
  return {};
}

std::string SimCluster::partition_instability(const TopicPartition& name) {
  const ModelPartition& partition = controller_.at(name);
  if (partition.leader == kNoNode || partition.is_recovering ||
      partition.isr.size() != partition.replicas.size())
    return text("{} has {}", to_string(name), partition_text(partition));
  for (std::size_t i = 0; i < partition.replicas.size(); ++i) {
    const NodeId node = partition.replicas[i];
    if (!log(node, name)) return text("broker {} has no log of {}", node, to_string(name));
    if (!health(node, name).is_sound())
      return text("broker {} has not repaired {}", node, to_string(name));
    const std::vector<TopicId>& online = controller_.state().brokers.at(node).directories;
    if (std::ranges::count(online, partition.directories[i]) == 0)
      return text("broker {} has not reported the directory of {}", node, to_string(name));
  }
  return {};
}

std::string SimCluster::instability() {
  for (const NodeId node : nodes_) {
    if (std::string found = broker_instability(node); !found.empty()) return found;
  }
  for (const TopicPartition& name : controller_.partitions()) {
    if (std::string found = partition_instability(name); !found.empty()) return found;
  }
  return {};
}

bool SimCluster::await_stable(std::int64_t limit_ms) {
  constexpr std::int64_t kIntervalMs = 20;
  for (std::int64_t ms = 0; ms < limit_ms && run_for(kIntervalMs); ms += kIntervalMs) {
    if (instability().empty()) return true;
  }
  return false;
}

}  // namespace oncelog::tools::broker::simulation
