// Runs the steps of a seed and examines its crash states.
#include "tools/torture/store/store_run.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "storage/base/unique_number.h"
#include "tools/torture/store/overlap_counter.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// Per thousand I/O operations that follow a change of the disk.
constexpr std::uint64_t kCrashPointsPerMille = 50;
/// The same after a change of a name in a data directory, and before the sync of a large write.
constexpr std::uint64_t kCriticalCrashPointsPerMille = 250;
constexpr std::uint64_t kCrashInRecoveryPercent = 10;
constexpr std::uint64_t kOutagePercent = 8;
constexpr std::uint64_t kFollowUpPercent = 8;
constexpr std::uint64_t kBackupPercent = 10;

struct CrashPoint {
  std::shared_ptr<SimDisk> disk;
  Knowledge known;
  std::int64_t wall_ms = 0;
  FaultSet faults;
  std::uint64_t operation = 0;
  std::uint64_t seed = 0;
  Objects objects;
  bool has_open_transaction = false;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

std::uint64_t crash_points_per_mille_after(const SimOperation& operation) {
  using enum SimOperationKind;
  const SimOperationKind kind = operation.kind;
  if (kind == kWrite && operation.bytes > 4096 && operation.path.ends_with(".log"))
    return kCriticalCrashPointsPerMille;
  if (kind == kRename && std::ranges::count(operation.path, '/') == 2 &&
      !operation.path.ends_with("checkpoint"))
    return kCriticalCrashPointsPerMille;
  return changes_disk(kind) ? kCrashPointsPerMille : 0;
}

void crash_again(Node& node, sim::Random& random, const std::string& when) {
  crash(node, random);
  node.world.origin += ", " + when + ' ' + node.last_crash.describe();
}

/// Recovers a crashed disk, by one of several routes, until all of it has been checked.
void recover(Node& node, sim::Random& random) {
  Tally& tally = node.report.tally;
  if (node.has_file_faults()) return check_without_faults(node, random);
  if (random.percent(kCrashInRecoveryPercent)) {
    ++tally.crashed_in_recovery;
    node.machine.crash_after(random.below(40U << random.below(4)));
    start_store(node, random);
    crash_again(node, random, "in recovery");
  }
  const bool has_outages = node.swarm.has("outage");
  if (!node.has_outage() && has_outages && random.percent(kOutagePercent))
    begin_or_end_outage(node, random);
  else if (random.percent(70))
    end_outage(node);
  start_store(node, random);
  const auto is_stale = [](const NameModel& name) {
    return std::ranges::any_of(name.candidates, &Incarnation::awaits_bucket);
  };
  if (!node.known.is_home || std::ranges::any_of(node.known.names, is_stale)) return;
  if (node.has_outage() || random.percent(kFollowUpPercent)) {
    node.world.origin += node.has_outage() ? ", without " + node.known.directories.missing : "";
    for (std::uint64_t left = random.below(5); left > 0 && node.is_running(); --left) {
      const Step step = draw_step(node.swarm, random);
      node.world.origin += ", " + std::string(step.kind);
      perform_and_recover(node.world, step);
    }
    crash_again(node, random, "then");
    node.machine.clear_faults();
    end_outage(node);
    start_store(node, random);
  }
  check_backups_unchanged(node);
  if (node.known.backups.empty()) return;
  const Backup& backup = node.known.backups.back();
  if (random.percent(backup.files.empty() ? 4 * kBackupPercent : kBackupPercent))
    check_backup_opens(node, backup, random);
}

class StoreRun {
 public:
  StoreRun(const StoreSwarm& swarm, Report& report) : report_(report), world_(swarm, report) {
    world_.on_operation = [this](Node& node, const SimOperation& operation) {
      // A file cannot be restored while an operation is changing it.
      if (odds_ > 0 && random_.below(100'000) < odds_ && !node.has_file_faults())
        take_crash_point(node, operation.index);
      odds_ = crash_points_per_mille_after(operation) * world_.swarm.crash_point_percent;
      // A decision in the journal must not overtake the sync of a direct group.
      if (world_.swarm.has_bulk && operation.kind == SimOperationKind::kSync &&
          operation.path.ends_with(".log") &&
          std::ranges::count(node.known.outcomes, Outcome::kInDoubt) > 0 && random_.percent(50))
        take_crash_point(node, operation.index);
    };
  }

  StoreRunResult run(const std::vector<Step>& steps) {
    const StoreSwarm& swarm = world_.swarm;
    if (report_.trace) report_.trace(describe(swarm));
    sim::Random random(swarm.seed);
    world_.options = draw_log_options(swarm, swarm.replicated_log(), random);
    while (world_.nodes.size() < std::max<std::size_t>(swarm.replicas, 1))
      add_node(world_, random);
    finish_step(world_, random);
    examine_crash_points();
    for (const Step& step : steps) {
      if (report_.tally.violations > 0) break;
      world_.origin = "step " + std::to_string(++steps_done_) + " (" + std::string(step.kind) + ')';
      if (report_.trace) report_.trace('#' + std::to_string(steps_done_));
      random_ = sim::Random(step.seed + 1);
      perform_and_recover(world_, step);
      if (random_.percent(swarm.crash_point_percent + 15))
        take_crash_point(world_.nodes[random_.below(world_.nodes.size())], 0);
      examine_crash_points();
    }
    for (const Node& node : world_.nodes)
      hash_ = sim::Random(hash_ ^ node.machine.trace_hash()).next();
    overlaps_.add_to(report_.tally);
    return {report_.tally, hash_};
  }

 private:
  void take_crash_point(const Node& node, std::uint64_t operation) {
    if (world_.is_topic_deleted || world_.is_tampered) return;
    if (world_.swarm.replicas > 0) world_.allow_retention();
    const auto is_open = [](const Client& client) { return client.transaction != kNoTransaction; };
    const Machine& machine = node.machine;
    points_.push_back({machine.disk().clone(), node.known, world_.now_ms(), machine.faults_met(),
                       operation, random_.next(), world_.objects(),
                       std::ranges::any_of(node.session.clients, is_open),
                       node.session.leader_epoch});
    if (node.has_outage()) points_.back().faults.add(FaultKind::kDirectoryFailed);
  }

  void examine_crash_points() {
    const std::shared_ptr<Store>& store = world_.nodes[0].session.backend.store;
    is_device_fast_ = !points_.empty() && world_.swarm.speed && store != nullptr &&
                      store->metrics().fast_device_frames > 0;
    for (CrashPoint& point : std::exchange(points_, {})) {
      if (report_.tally.violations > 0) return;
      // The trace of a crash state is shown only if it has a violation.
      std::vector<std::string> lines;
      const auto trace = report_.trace;
      if (trace) report_.trace = [&lines](const std::string& line) { lines.push_back(line); };
      examine(point);
      report_.trace = trace;
      for (std::size_t i = 0; report_.tally.violations > 0 && i < lines.size(); ++i)
        trace("  | " + lines[i]);
    }
  }

  void examine(CrashPoint& point) {
    sim::Random random(point.seed);
    World clone(world_.swarm, report_, point.objects);
    clone.is_crash_state = true;
    Node& node =
        clone.nodes.emplace_back(clone, std::move(point.known),
                                 Machine(std::move(point.disk), point.wall_ms, report_.wrap_io));
    node.session.leader_epoch = point.leader_epoch;
    crash(node, random);
    clone.origin = world_.origin +
                   (point.operation == 0 ? " done" : " at io " + std::to_string(point.operation)) +
                   ", " + node.last_crash.describe();
    count(point, node);
    recover(node, random);
    hash_ = sim::Random(hash_ ^ node.machine.trace_hash()).next();
  }

  void count(const CrashPoint& point, const Node& node) {
    Tally& tally = report_.tally;
    ++tally.states;
    ++tally.store_states;
    if (is_device_fast_) ++tally.fast_device_states;
    ++tally.operations[std::min(steps_done_, Tally::kOperationsMax)];
    if (node.swarm.corrupts) ++tally.corruption_states;
    if (node.swarm.has_bucket()) ++tally.tiered_states;
    if (!node.last_crash.power_loss) ++tally.after_kill;
    if (node.swarm.commit == CommitStrategy::kSharedJournal) ++tally.shared_journal;
    if (point.has_open_transaction) ++tally.open_txn;
    for (std::size_t kind = 0; kind < kFaultKinds; ++kind)
      tally.faults[kind] += point.faults.has(static_cast<FaultKind>(kind)) ? 1U : 0U;
  }

  Report& report_;
  sim::Random random_{0};  // per step, so that shrinking keeps the crash points of the others
  std::vector<CrashPoint> points_;
  std::size_t steps_done_ = 0;
  bool is_device_fast_ = false;
  std::uint64_t odds_ = 0;
  std::uint64_t hash_ = 0;
  OverlapCounter overlaps_;
  World world_;
};

}  // namespace

StoreRunResult run_store_workload(const StoreSwarm& swarm, const std::vector<Step>& steps,
                                  const WrapIo& wrap_io,
                                  const std::function<void(const std::string&)>& trace) {
  const RepeatableNumbers repeatable_ids;
  Report report{{}, trace, wrap_io};
  return StoreRun(swarm, report).run(steps);
}

Node& add_node(World& world, sim::Random& random) {
  const StoreSwarm& swarm = world.swarm;
  Knowledge known;
  known.is_home = world.nodes.empty();
  while (known.directories.created < swarm.directories)
    known.directories.paths.push_back(known.directories.new_path());
  known.names.resize(swarm.logs);
  known.names.resize(swarm.all_logs(), {{Incarnation()}});
  known.files.resize(swarm.all_logs());
  for (std::size_t log = 0; log < swarm.all_logs(); ++log)
    known.options.push_back(draw_log_options(swarm, log, random));
  LogOptions& replicated = known.options[swarm.replicated_log()] = world.options;
  replicated.segment_bytes = one_of<std::int64_t>(random, {350, 500, 700, 1200});
  known.group_offsets.fill({{.acknowledged = true}});
  known.group_generation = {{.acknowledged = true}};
  Machine machine(world.report.wrap_io, swarm.journalled);
  if (swarm.speed) machine.set_speed(*swarm.speed);
  return world.nodes.emplace_back(world, std::move(known), std::move(machine));
}

}  // namespace oncelog::torture::store_level
