// The kinds of faults, and the limits within which Kafka's protocol guarantees to survive them.
#include "tools/torture/cluster/cluster_faults.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "tools/torture/cluster/file_damage.h"

namespace oncelog::tools::broker::simulation {

ClusterFaults::ClusterFaults(RunContext& run, bool has_version_1)
    : run_(run), has_version_1_(has_version_1) {
  run_.cluster().network().intercept([this](const Packet& packet) { return filter(packet); });
}

std::vector<ClusterFaults::Kind> ClusterFaults::machine_kinds() {
  const auto stop = [this] {
    BrokerMachine& machine = run_.cluster().machine(choose_broker());
    if (!machine.is_running() || machine.is_stopping()) return false;
    machine.stop();
    return true;
  };
  const auto wipe = [this] {
    const NodeId node = run_.any_of(run_.cluster().nodes());
    hosts_[node].wants_wipe = run_.victim() == kNoNode;
    return crash(node, Crash::kPowerLoss);
  };
  return {{"kill", 2, [this] { return crash(choose_broker(), Crash::kKill); }},
          {"power_loss", 2, [this] { return crash(choose_broker(), Crash::kPowerLoss); }},
          {"power_loss", 2, wipe},
          {"power_loss_everywhere", 1, [this] { return crash_all(); }},
          {"clean_restart", 2, stop},
          {"pause", 2, [this] { return pause(choose_broker()); }},
          {"full_disk", 2, [this] { return fill_disk(choose_broker()); }},
          {"refused_writes", 3, [this] { return refuse_writes(choose_broker()); }},
          {"failed_directory", 1, [this] { return fail_directory(choose_broker()); }},
          {"slow_disk", 1, [this] { return slow_disk(choose_broker()); }},
          {"stalled_disk", 1, [this] { return stall_disk(choose_broker()); }}};
}

std::vector<ClusterFaults::Kind> ClusterFaults::network_kinds() {
  NodeIds controllers;
  for (const ControllerAddress& address : run_.cluster().quorum().addresses())
    controllers.push_back(address.node);
  const auto from_controllers = [this, controllers] {
    return block(controllers, {choose_broker()}, run_.random().percent(60));
  };
  const auto between_brokers = [this] {
    const NodeId node = choose_broker();
    NodeIds others = without_nodes(run_.cluster().nodes(), {node});
    if (run_.random().percent(50)) others = {run_.any_of(others)};
    return block({node}, others, run_.random().percent(50));
  };
  const auto from_cluster = [this, controllers] {
    const NodeId node = choose_broker();
    NodeIds others = without_nodes(run_.cluster().nodes(), {node});
    others.insert(others.end(), controllers.begin(), controllers.end());
    return block({node}, others, true);
  };
  return {{"partition_from_all", 1, [this] { return isolate(choose_broker()); }},
          {"partition_from_all_but_clients", 2, from_cluster},
          {"partition_from_controllers", 2, from_controllers},
          {"partition_between_brokers", 3, between_brokers},
          {"lossy_network", 1, [this] { return degrade_network({.loss_per_mille = 40}); }},
          {"slow_network", 2, [this] {
             return degrade_network({0, 60, run_.between(20, 1500)});
           }}};
}

std::vector<ClusterFaults::Kind> ClusterFaults::controller_kinds() {
  const auto elect = [this] {
    const TopicPartition name = run_.any_of(run_.controller().partitions());
    return run_.controller().move_leader(name, run_.any_of(run_.controller().at(name).replicas));
  };
  const auto fail_over = [this] {
    run_.cluster().quorum().fail_over(run_.between(0, 800));
    return true;
  };
  const auto snapshot = [this] {
    run_.controller().take_snapshot();
    return true;
  };
  return {{"leader_election", 4, elect},
          {"reassignment", 4, [this] { return reassign(); }},
          {"controller_failover", 1, fail_over},
          {"metadata_snapshot", 1, snapshot}};
}

void ClusterFaults::begin(std::vector<Kind> others, std::int64_t interval_ms_max,
                          std::string_view favoured) {
  constexpr std::size_t kFavouredWeight = 200;
  favoured_ = favoured;
  for (const std::vector<Kind>& group :
       {machine_kinds(), network_kinds(), controller_kinds(), std::move(others)}) {
    for (const Kind& kind : group) {
      run_.findings().faults.emplace(kind.name, 0);
      if (kinds_.empty() || run_.random().percent(50))
        kinds_.insert(kinds_.end(), kind.weight, kind);
      if (kind.name == favoured) kinds_.insert(kinds_.end(), kFavouredWeight, kind);
    }
  }
  for (const std::string_view name : {"wiped_disk", "crash_during_startup",
                                      "reassignment_cancelled", "lost_alter_partition_response"})
    run_.findings().faults.emplace(name, 0);
  declare_damage_kinds(run_);
  lost_isr_response_percent_ = run_.random().percent(40) ? 35 : 0;
  run_.after(50, 400, [this, interval_ms_max] { inject_next(interval_ms_max); });
  supervise();
}

void ClusterFaults::inject_next(std::int64_t interval_ms_max) {
  if (run_.is_calm()) return;
  const Kind kind = run_.any_of(kinds_);
  run_.trace().line("fault: {}", kind.name);
  if (kind.inject()) count(kind.name);
  // Some faults follow so closely that they hit the reaction to the previous one.
  run_.after(0, run_.random().percent(25) ? 20 : interval_ms_max,
             [this, interval_ms_max] { inject_next(interval_ms_max); });
}

void ClusterFaults::plan_damage(std::int64_t ms,
                                std::function<void(const TopicPartition&)> damaged) {
  damaged_ = std::move(damaged);
  run_.set_victim(choose_broker());
  run_.after(ms / 3, ms - 1, [this] { start_damage(); });
}

void ClusterFaults::start_damage() {
  BrokerMachine& machine = run_.cluster().machine(run_.victim());
  const std::int64_t way = run_.between(0, 5);
  if (way == 0 && machine.is_running()) return damage_victim();
  (way == 5 && run_.random().percent(50) ? hosts_[machine.id()].wants_wipe
                                         : hosts_[machine.id()].wants_damage) = true;
  if (way <= 2) return way == 1 ? machine.stop() : machine.crash(Crash::kPowerLoss);
  run_.note("outages_with_damage");
  crash_all();
}

void ClusterFaults::damage_victim() {
  if (const auto name = damage_replica(run_, run_.cluster().machine(run_.victim()), favoured_)) {
    hosts_[run_.victim()].corrupt_directory = '/' + to_string(*name) + '/';
    damaged_(*name);
  }
}

void ClusterFaults::end() {
  SimNetwork& network = run_.cluster().network();
  network.heal();
  network.set_conditions({});
  review_problems();
  for (const NodeId node : run_.cluster().nodes()) {
    BrokerMachine& machine = run_.cluster().machine(node);
    machine.set_paused(false);
    machine.set_disk_latency_us(BrokerMachine::kDiskLatencyUs);
    machine.set_disk_stalled(false);
    machine.cancel_crash();
    // What was to follow that crash would otherwise follow a later, deliberate one.
    if (machine.is_running() && !machine.is_stopping())
      hosts_[node].wants_wipe = hosts_[node].wants_damage = false;
    machine.allow_writes();
    free_disk(node);
  }
}

/// Prefers leaders.
NodeId ClusterFaults::choose_broker() {
  NodeId node = run_.controller().leader_of(run_.any_of(run_.controller().partitions()));
  if (node == kNoNode || run_.random().percent(40)) node = run_.any_of(run_.cluster().nodes());
  return node;
}

/// Also drops the late requests that Kafka's protocol cannot tell from current ones.
Fate ClusterFaults::filter(const Packet& packet) {
  if (packet.is_response) {
    if (packet.api != kAlterPartitionApi.key || run_.is_calm()) return Fate::kDelivered;
    if (!run_.random().percent(lost_isr_response_percent_)) return Fate::kDelivered;
    run_.trace().line("fault: the AlterPartition response to broker {} is lost", packet.to);
    count("lost_alter_partition_response");
    return Fate::kLost;
  }
  const bool is_ambiguous =
      packet.api == kBrokerRegistrationApi.key ||
      (packet.api == kBrokerHeartbeatApi.key && hosts_[packet.from].was_wiped) ||
      (packet.api == api::kWriteTxnMarkers && has_version_1_) ||
      (packet.api == api::kProduce && run_.may_forget_batches());
  return packet.is_abandoned && is_ambiguous ? Fate::kLost : Fate::kDelivered;
}

bool ClusterFaults::replace_leader(const TopicPartition& name) {
  const ModelPartition& partition = run_.controller().at(name);
  const NodeId leader = partition.leader;
  const NodeIds others = without_nodes(partition.isr, {leader});
  if (leader == kNoNode || others.empty()) return false;
  const NodeId successor = run_.any_of(others);
  const std::int64_t way = run_.between(0, 3);
  if (way == 1) run_.cluster().machine(leader).crash(Crash::kPowerLoss);
  if (way == 2) isolate(leader);
  if (way == 3) pause(leader);
  return run_.controller().move_leader(name, successor);
}

bool ClusterFaults::crash(NodeId node, Crash how) {
  BrokerMachine& machine = run_.cluster().machine(node);
  if (!machine.is_running()) return false;
  if (run_.random().percent(50)) {
    machine.crash(how);
  } else {
    machine.crash_soon(run_.random().below(12), how);
  }
  return true;
}

bool ClusterFaults::crash_all() {
  for (const NodeId node : run_.cluster().nodes())
    run_.cluster().machine(node).crash(Crash::kPowerLoss);
  return true;
}

bool ClusterFaults::pause(NodeId node) {
  BrokerMachine& machine = run_.cluster().machine(node);
  if (!machine.is_running()) return false;
  run_.trace().line("broker {}: paused", node);
  machine.set_paused(true);
  undo_later([this, &machine] {
    if (machine.is_paused()) run_.trace().line("broker {}: resumed", machine.id());
    machine.set_paused(false);
  });
  return true;
}

bool ClusterFaults::fill_disk(NodeId node) {
  if (node == run_.victim()) return false;
  BrokerMachine& machine = run_.cluster().machine(node);
  run_.trace().line("broker {}: its disk is full", node);
  machine.disk().set_capacity(machine.disk().used_bytes() + run_.between(0, 1) * 4096);
  hosts_[node].is_full = true;
  if (!machine.is_serving()) hosts_[node].has_started_full = true;
  hosts_[node].start_with_disk_fault = machine.starts();
  run_.after(500, 3000, [this, node] { free_disk(node); });
  return true;
}

void ClusterFaults::free_disk(NodeId node) {
  if (!hosts_[node].is_full) return;
  BrokerMachine& machine = run_.cluster().machine(node);
  run_.trace().line("broker {}: its disk has space", node);
  run_.note("writes_refused_by_full_disk", machine.disk().times_full());
  machine.disk().set_capacity(-1);
  hosts_[node].is_full = false;
  hosts_[node].start_with_disk_fault = machine.starts();
}

/// Unlike a full disk, a quota or a lack of memory also stops the journal, which is preallocated.
bool ClusterFaults::refuse_writes(NodeId node) {
  BrokerMachine& machine = run_.cluster().machine(node);
  if (!machine.is_serving() || node == run_.victim()) return false;
  // Only a failure that outlasts all retries makes a log discard its batches.
  const bool is_shortage = run_.random().percent(50);
  machine.fail_writes(is_shortage ? ENOMEM : ENOSPC, run_.between(1, is_shortage ? 1500 : 60));
  undo_later([&machine] { machine.allow_writes(); });
  hosts_[node].start_with_disk_fault = machine.starts();
  return true;
}

/// An operator later repairs the disk and restarts the broker.
bool ClusterFaults::fail_directory(NodeId node) {
  BrokerMachine& machine = run_.cluster().machine(node);
  if (!machine.is_running() || node == run_.victim()) return false;
  machine.fail_directory(run_.any_of(machine.options().data_dirs));
  hosts_[node].start_with_disk_fault = machine.starts();
  undo_later([&machine, start = machine.starts()] {
    if (machine.starts() == start) machine.stop();
  });
  return true;
}

bool ClusterFaults::slow_disk(NodeId node) {
  BrokerMachine& machine = run_.cluster().machine(node);
  run_.trace().line("broker {}: its disk is slow", node);
  machine.set_disk_latency_us(run_.between(5'000, 200'000));
  undo_later([&machine] { machine.set_disk_latency_us(BrokerMachine::kDiskLatencyUs); });
  return true;
}

bool ClusterFaults::stall_disk(NodeId node) {
  BrokerMachine& machine = run_.cluster().machine(node);
  if (!machine.is_running()) return false;
  run_.trace().line("broker {}: its disk stalls", node);
  machine.set_disk_stalled(true);
  undo_later([&machine] { machine.set_disk_stalled(false); });
  return true;
}

bool ClusterFaults::isolate(NodeId node) {
  run_.trace().line("broker {}: isolated", node);
  run_.cluster().network().isolate(node);
  return block({}, {}, false);
}

/// The end of one partition heals all of them.
bool ClusterFaults::block(const NodeIds& senders, const NodeIds& receivers, bool both_ways) {
  SimNetwork& network = run_.cluster().network();
  if (!senders.empty()) {
    run_.trace().line("network: blocks {} {} {}", list_text(senders), both_ways ? "<->" : "->",
                      list_text(receivers));
  }
  for (const NodeId sender : senders) {
    for (const NodeId receiver : receivers) {
      network.block(sender, receiver);
      if (both_ways) network.block(receiver, sender);
    }
  }
  run_.after(50, 2500, [this, &network] {
    run_.trace().line("network: healed");
    network.heal();
  });
  return true;
}

bool ClusterFaults::degrade_network(const NetworkConditions& conditions) {
  SimNetwork& network = run_.cluster().network();
  network.set_conditions(conditions);
  undo_later([&network] { network.set_conditions({}); });
  return true;
}

/// Replaces one replica, and sometimes cancels that.
bool ClusterFaults::reassign() {
  const TopicPartition name = run_.any_of(run_.controller().partitions());
  NodeIds target = run_.controller().at(name).replicas;
  NodeIds spare = without_nodes(run_.cluster().nodes(), target);
  // An older member could not copy the records that are only in the bucket.
  if (run_.is_tiered(name.topic)) spare = without_nodes(spare, run_.cluster().older_members());
  if (spare.empty()) return false;
  const NodeId added = run_.any_of(spare);
  target[run_.random().below(target.size())] = added;
  if (!run_.controller().reassign(name, target)) return false;
  if (run_.random().percent(70)) return true;
  run_.after(0, 15, [this, name] {
    if (run_.controller().cancel_reassignment(name)) count("reassignment_cancelled");
  });
  return true;
}

void ClusterFaults::supervise() {
  review_problems();
  for (const NodeId node : run_.cluster().nodes()) {
    if (run_.cluster().machine(node).is_running()) {
      revive_offline_directory(node);
      continue;
    }
    if (std::exchange(hosts_[node].is_restart_planned, true)) continue;
    const bool is_quick = run_.is_calm() || run_.random().percent(50);
    run_.after(0, is_quick ? 50 : 2000, [this, node] { restart(node); });
  }
  run_.after(50, 50, [this] { supervise(); });
}

void ClusterFaults::restart(NodeId node) {
  Host& host = hosts_[node];
  BrokerMachine& machine = run_.cluster().machine(node);
  if (has_node(kept_down_, node) ||
      (host.wants_wipe && !run_.controller().state().brokers.at(node).is_fenced))
    return run_.after(0, 50, [this, node] { restart(node); });
  if (std::exchange(host.wants_wipe, false) && (node == run_.victim() || is_wipe_safe(node))) {
    run_.trace().line("broker {}: its disk is wiped", node);
    count("wiped_disk");
    host.was_wiped = true;
    machine.wipe();
  }
  if (std::exchange(host.wants_damage, false)) damage_victim();
  host.is_restart_planned = false;
  host.has_started_full = host.is_full;
  review_problems();
  if (run_.is_calm() || run_.random().percent(85)) return machine.start();
  count("crash_during_startup");
  machine.start(run_.random().below(250), Crash::kPowerLoss);
}

/// A data directory without space to replay its journal is offline until the broker is restarted.
void ClusterFaults::revive_offline_directory(NodeId node) {
  Host& host = hosts_[node];
  BrokerMachine& machine = run_.cluster().machine(node);
  if (host.is_full || !machine.is_serving() || !std::exchange(host.has_started_full, false)) return;
  if (machine.broker()->offline_directories().empty()) return;
  run_.note("restarts_after_start_on_full_disk");
  machine.stop();
}

/// Kafka elects the last member of the ISR, or the last known leader, even with an empty disk.
bool ClusterFaults::is_wipe_safe(NodeId node) {
  return std::ranges::none_of(run_.controller().partitions(), [&](const TopicPartition& name) {
    const ModelPartition& partition = run_.controller().at(name);
    return has_node(partition.isr, node) || has_node(partition.last_known_leader, node);
  });
}

void ClusterFaults::review_problems() {
  const std::vector<SimCluster::Problem>& problems = run_.cluster().problems();
  for (; problems_reviewed_ < problems.size(); ++problems_reviewed_) {
    const SimCluster::Problem& problem = problems[problems_reviewed_];
    const auto mentions = [&problem](const std::string& part) {
      return !part.empty() && problem.what.contains(part);
    };
    const bool has_disk_fault =
        has_node(run_.cluster().nodes(), problem.node) &&
        ((mentions("(at the close)") && mentions(hosts_[problem.node].corrupt_directory)) ||
         hosts_[problem.node].is_full ||
         hosts_[problem.node].start_with_disk_fault ==
             run_.cluster().machine(problem.node).starts());
    if (has_disk_fault) run_.note("exits_after_disk_fault");
    run_.check(Invariant::kUnexpectedError, has_disk_fault,
               [&] { return text("node {}: {}", problem.node, problem.what); });
  }
}

}  // namespace oncelog::tools::broker::simulation
