// A running operation is recognised by the files that it changes, or by its event. A move or backup
// is then suspended, and the others are slowed down, so that the second operation finds it
// unfinished.
#include "tools/torture/cluster/log_operations.h"

#include <array>
#include <optional>
#include <string_view>
#include <vector>

#include "oncelog/partition_directory.h"

#include "tools/broker/protocol/messages/offsets.h"
#include "tools/broker/protocol/messages/replicas.h"
#include "tools/torture/cluster/cluster_backup.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::array kOperations{Operation::kCompaction, Operation::kRetention,
                                 Operation::kTruncation, Operation::kMove, Operation::kBackup};
constexpr auto kOperationNames =
    std::to_array<std::string_view>({"compaction", "retention", "truncation", "move", "backup"});
/// Long enough for an election and the truncation that follows it.
constexpr std::int64_t kOverlapMs = 150;

std::string_view name_of_operation(Operation operation) {
  return kOperationNames.at(static_cast<std::size_t>(operation));
}

/// The name of a fault. Findings keep a view of it.
std::string_view name_of_overlap(Operation started, Operation running) {
  static const std::vector<std::string> overlaps = [] {
    std::vector<std::string> names;
    for (const std::string_view first : kOperationNames) {
      for (const std::string_view second : kOperationNames)
        names.push_back(text("{}_during_{}", first, second));
    }
    return names;
  }();
  return overlaps.at(static_cast<std::size_t>(started) * kOperations.size() +
                     static_cast<std::size_t>(running));
}

std::optional<Operation> operation_changing(const std::string& path, bool is_removed) {
  if (is_removed && path.ends_with("/oncelog.sidecar")) return Operation::kTruncation;
  if (is_removed) return std::nullopt;
  if (path.ends_with(".log.cleaned") || path.ends_with(".log.swap")) return Operation::kCompaction;
  if (path.ends_with(".log.deleted")) return Operation::kRetention;
  if (!path.ends_with(".log") || !path.contains("-delete/")) return std::nullopt;
  return path.starts_with("/backup") ? Operation::kBackup : Operation::kMove;
}

/// A truncation that keeps records replaces the sidecar as a checkpoint does, so only its event
/// identifies it.
std::optional<TopicPartition> partition_truncated_in(std::string_view event) {
  constexpr std::string_view kBefore = "event=replica_truncated about=";
  const std::size_t start = event.find(kBefore);
  if (start == std::string_view::npos) return std::nullopt;
  event.remove_prefix(start + kBefore.size());
  const std::size_t end = event.find(" message=\"truncating");
  return end == std::string_view::npos ? std::nullopt : parse_partition_name(event.substr(0, end));
}

/// Also for a file in a staging directory.
std::optional<TopicPartition> partition_of_file(const std::string& path) {
  const std::string directory = path.substr(0, path.rfind('/'));
  const std::string name = directory.substr(directory.rfind('/') + 1);
  return parse_partition_name(name.substr(0, name.find('.')));
}

}  // namespace

LogOperations::LogOperations(RunContext& run, Ledger& ledger, RecordDeletions& deletions)
    : run_(run),
      ledger_(ledger),
      deletions_(deletions),
      admin_(run, "operator"),
      overlaps_left_(run.random().percent(60) ? 4 : 0) {
  for (const NodeId node : run_.cluster().nodes()) {
    run_.cluster().machine(node).on_file_change(
        [this, node](const std::string& path, bool is_removed) {
          on_file_change(node, path, is_removed);
        });
  }
  run_.cluster().on_event([this](NodeId node, std::string_view event) {
    const std::optional<TopicPartition> name = partition_truncated_in(event);
    if (name && has_node(run_.cluster().nodes(), node))
      overlap(Operation::kTruncation, {node, *name});
  });
  for (const Operation started : kOperations) {
    for (const Operation running : kOperations) {
      if (started != running) run_.findings().faults.emplace(name_of_overlap(started, running), 0);
    }
  }
  run_.findings().faults.emplace("operation_after_damage", 0);
}

LogOperations::~LogOperations() {
  run_.cluster().on_event(nullptr);
  for (const NodeId node : run_.cluster().nodes())
    run_.cluster().machine(node).on_file_change(nullptr);
}

bool LogOperations::start_anywhere(Operation operation) {
  std::vector<Target> targets;
  for (const TopicPartition& name : run_.controller().partitions()) {
    for (const NodeId node : run_.controller().at(name).replicas) {
      if (is_possible(operation, {node, name})) targets.push_back({node, name});
    }
  }
  return !targets.empty() && start(operation, run_.any_of(targets));
}

void LogOperations::start_when_open(const Target& target) {
  if (run_.controller().find(target.name) == nullptr) return;
  if (!log_of(target)) return run_.after(20, 20, [this, target] { start_when_open(target); });
  overlaps_left_ += run_.between(0, 1);
  for (std::int64_t left = run_.between(0, 3); left > 0; --left) {
    run_.after(0, 300, [this, target] {
      const bool has_started =
          (run_.random().percent(50) && start(Operation::kCompaction, target)) ||
          start_any(target, std::nullopt);
      if (has_started) ++run_.findings().faults["operation_after_damage"];
    });
  }
}

std::shared_ptr<Log> LogOperations::log_of(const Target& target) {
  const bool exists = run_.controller().find(target.name) != nullptr;
  return exists ? run_.cluster().log(target.node, target.name) : nullptr;
}

bool LogOperations::is_possible(Operation operation, const Target& target) {
  if (!log_of(target)) return false;
  if (operation == Operation::kCompaction) return ledger_.is_compacted(target.name);
  if (operation == Operation::kMove)
    return run_.cluster().machine(target.node).options().data_dirs.size() > 1;
  if (operation != Operation::kTruncation) return true;
  const NodeIds& isr = run_.controller().at(target.name).isr;
  return !run_.is_calm() && isr.size() > 1 && has_node(isr, target.node);
}

bool LogOperations::start(Operation operation, const Target& target) {
  if (!is_possible(operation, target)) return false;
  run_.trace().line("broker {}: {} of {} is requested", target.node, name_of_operation(operation),
                    to_string(target.name));
  BrokerMachine& machine = run_.cluster().machine(target.node);
  const std::shared_ptr<Log> log = log_of(target);
  switch (operation) {
    case Operation::kCompaction:
      machine.run_job([this, log, rolls = run_.random().percent(50)] {
        if (rolls) static_cast<void>(log->roll());
        if (log->compact().ok()) run_.note("compactions_completed");
      });
      break;
    case Operation::kRetention:
      deletions_.expire_records();
      run_.after(0, 10, [this, target, &machine] {
        const std::shared_ptr<Log> open = log_of(target);
        if (!open) return;
        machine.run_job([this, open] {
          const Result<std::size_t> deleted = open->apply_retention();
          if (deleted.ok()) run_.note("segments_expired_on_request", *deleted);
        });
      });
      break;
    case Operation::kTruncation:
      diverge(target);
      break;
    case Operation::kMove:
      move(target, *log);
      break;
    case Operation::kBackup:
      machine.run_job([this, &machine, log] { back_up_replica(run_, ledger_, machine, *log); });
      break;
  }
  return true;
}

std::optional<Operation> LogOperations::start_any(const Target& target,
                                                  std::optional<Operation> except) {
  std::vector<Operation> operations(kOperations.begin(), kOperations.end());
  run_.random().shuffle(operations);
  for (const Operation operation : operations) {
    if (operation != except && start(operation, target)) return operation;
  }
  return std::nullopt;
}

void LogOperations::move(const Target& target, const Log& log) {
  const std::vector<std::string>& data_dirs =
      run_.cluster().machine(target.node).options().data_dirs;
  const bool is_in_first = log.directory().starts_with(data_dirs.front() + '/');
  AlterReplicaLogDirsRequest request;
  request.directories = {{is_in_first ? data_dirs.back() : data_dirs.front(),
                          {{target.name.topic, {target.name.partition}}}}};
  admin_.wire().send<AlterReplicaLogDirsResponse>(
      {target.node, api::kAlterReplicaLogDirs, 2}, request, [this](const auto& response) {
        if (response && sole_error(*response) == KafkaError::kNone) run_.note("moves_accepted");
      });
}

/// The replica leads while its followers cannot fetch, and is then replaced. An internal topic gets
/// its uncommitted tail only from the workload.
void LogOperations::diverge(const Target& target) {
  const bool leads = run_.controller().leader_of(target.name) == target.node;
  if (!leads) run_.controller().move_leader(target.name, target.node);
  const auto replace = [this, target] {
    if (const ModelPartition* const partition = run_.controller().find(target.name)) {
      const NodeIds others = without_nodes(partition->isr, {target.node});
      if (!others.empty()) run_.controller().move_leader(target.name, run_.any_of(others));
    }
    run_.after(5, 5, [this] { run_.cluster().network().heal(); });
  };
  run_.after(leads ? 0 : 15, leads ? 0 : 15, [this, target, replace] {
    for (const NodeId other : without_nodes(run_.cluster().nodes(), {target.node}))
      run_.cluster().network().block(target.node, other);
    if (is_internal(target.name.topic)) return run_.after(20, 100, replace);
    ProduceRequest request =
        produce_request(target.name, ledger_.new_batch(target.name.topic, {}).second);
    request.acks = 1;
    admin_.wire().send<ProduceResponse>({target.node, api::kProduce, 12}, std::move(request),
                                        [](const auto&) {});
    run_.after(5, 5, replace);
  });
}

void LogOperations::on_file_change(NodeId node, const std::string& path, bool is_removed) {
  const std::optional<Operation> running = operation_changing(path, is_removed);
  const std::optional<TopicPartition> name = running ? partition_of_file(path) : std::nullopt;
  if (running && name) overlap(*running, {node, *name});
}

void LogOperations::overlap(Operation running, const Target& target) {
  SimCluster& cluster = run_.cluster();
  if (overlaps_left_ == 0 || run_.is_calm() || cluster.elapsed_ms() < next_overlap_ms_) return;
  BrokerMachine& machine = cluster.machine(target.node);
  const bool is_copy = running == Operation::kMove || running == Operation::kBackup;
  if (is_copy ? !machine.can_suspend_job() : machine.is_in_job()) return;
  // Compaction changes files so often that it would take all overlaps.
  if (!run_.random().percent(running == Operation::kCompaction ? 10 : 60)) return;
  --overlaps_left_;
  next_overlap_ms_ = cluster.elapsed_ms() + 2 * kOverlapMs;
  run_.after(0, 0, [this, running, target] {
    if (const std::optional<Operation> started = start_any(target, running))
      ++run_.findings().faults[name_of_overlap(*started, running)];
  });
  run_.trace().line("broker {}: {} of {} is delayed", target.node, name_of_operation(running),
                    to_string(target.name));
  if (is_copy) {
    const std::int64_t ms = run_.between(5, kOverlapMs);
    machine.suspend_job([&] { cluster.run_until([&] { return machine.is_ending(); }, ms); });
    return;
  }
  machine.set_disk_latency_us(run_.between(2'000, 15'000));
  run_.after(kOverlapMs, kOverlapMs,
             [&machine] { machine.set_disk_latency_us(BrokerMachine::kDiskLatencyUs); });
}

}  // namespace oncelog::tools::broker::simulation
