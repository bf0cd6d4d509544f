// Runs the steps of a seed and examines its crash states.
#include "tools/torture/store/store_run.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "storage/base/unique_number.h"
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
};

std::uint64_t crash_points_per_mille_after(const SimOperation& operation) {
  using Kind = SimOperationKind;
  const Kind kind = operation.kind;
  if (kind == Kind::kWrite && operation.bytes > 4096 && operation.path.ends_with(".log"))
    return kCriticalCrashPointsPerMille;
  if (kind == Kind::kRename && std::ranges::count(operation.path, '/') == 2 &&
      !operation.path.ends_with("checkpoint"))
    return kCriticalCrashPointsPerMille;
  return changes_disk(kind) ? kCrashPointsPerMille : 0;
}

void trace_io(const StoreWorld& world, const SimOperation& operation) {
  if (!world.report.trace) return;
  world.trace("    io " + std::to_string(operation.index) + ' ' +
              std::string(to_string(operation.kind)) + ' ' + operation.path +
              (operation.bytes > 0 ? ' ' + std::to_string(operation.bytes) + " at " +
                                         std::to_string(operation.position)
                                   : ""));
}

Knowledge initial_knowledge(const StoreSwarm& swarm, sim::Random& random) {
  Knowledge known;
  while (known.directories.created < swarm.directories)
    known.directories.paths.push_back(known.directories.new_path());
  known.names.resize(swarm.logs);
  for (std::size_t log = 0; log < swarm.logs; ++log)
    known.options.push_back(draw_log_options(swarm, random));
  known.group_offsets.fill({{.acknowledged = true}});
  known.group_generation = {{.acknowledged = true}};
  return known;
}

void crash_again(StoreWorld& world, sim::Random& random, const std::string& when) {
  crash(world, random);
  world.history += ", " + when + ' ' + world.last_crash.describe();
}

/// Recovers a crashed disk, by one of several routes, until all of it has been checked.
void recover(StoreWorld& world, sim::Random& random) {
  Tally& tally = world.report.tally;
  if (random.percent(kCrashInRecoveryPercent)) {
    ++tally.crashed_in_recovery;
    world.machine.crash_after(random.below(40U << random.below(4)));
    start_store(world, random);
    crash_again(world, random, "in recovery");
  }
  const bool has_outages = world.swarm.weights[static_cast<std::size_t>(StepKind::kOutage)] > 0;
  if (!world.has_outage() && has_outages && random.percent(kOutagePercent))
    begin_or_end_outage(world, random);
  else if (random.percent(70))
    end_outage(world);
  start_store(world, random);
  if (world.has_outage() || random.percent(kFollowUpPercent)) {
    world.history += world.has_outage() ? ", without " + world.known.directories.missing : "";
    for (std::uint64_t left = random.below(5); left > 0 && world.is_running(); --left) {
      const Step step = draw_step(world.swarm, random);
      world.history += ", " + std::string(to_string(step.kind));
      perform_and_recover(world, step);
    }
    crash_again(world, random, "then");
    world.machine.clear_faults();
    end_outage(world);
    start_store(world, random);
  }
  check_backups_unchanged(world);
  if (world.known.backups.empty()) return;
  const Backup& backup = world.known.backups.back();
  if (random.percent(backup.files.empty() ? 4 * kBackupPercent : kBackupPercent))
    check_backup_opens(world, backup, random);
}

class StoreRun {
 public:
  StoreRun(const StoreSwarm& swarm, const WrapIo& wrap_io,
           const std::function<void(const std::string&)>& trace)
      : wrap_io_(wrap_io),
        random_(sim::Random(swarm.seed ^ 0x72756EU).next()),
        report_{{}, trace},
        world_(swarm, report_, initial_knowledge(swarm, random_),
               Machine(wrap_io, swarm.journalled)) {
    world_.machine.on_operation([this](const SimOperation& operation) { before(operation); });
  }

  StoreRunResult run(const std::vector<Step>& steps) {
    world_.trace(describe(world_.swarm));
    sim::Random random(world_.swarm.seed);
    start_store(world_, random);
    examine_crash_points();
    for (const Step& step : steps) {
      if (!world_.is_running()) break;
      world_.trace('#' + std::to_string(++steps_done_));
      step_random_ = sim::Random(step.seed + 1);
      perform_and_recover(world_, step);
      take_crash_point(0);
      examine_crash_points();
    }
    return {report_.tally, sim::Random(hash_ ^ world_.machine.trace_hash()).next()};
  }

 private:
  void before(const SimOperation& operation) {
    trace_io(world_, operation);
    if (world_.watch) world_.watch();
    if (odds_ > 0 && step_random_.below(1000) < odds_) take_crash_point(operation.index);
    odds_ = crash_points_per_mille_after(operation);
    if (world_.interference) world_.interference(operation);
  }

  void take_crash_point(std::uint64_t operation) {
    const Machine& machine = world_.machine;
    points_.push_back({machine.disk().clone(), world_.known, machine.clock().wall_ms(),
                       machine.faults_met(), operation, step_random_.next()});
  }

  void examine_crash_points() {
    for (CrashPoint& point : std::exchange(points_, {})) {
      if (report_.tally.violations == 0) examine(std::move(point));
    }
  }

  void examine(CrashPoint point) {
    // The trace of a crash state is shown only if it has a violation.
    std::vector<std::string> lines;
    const auto trace = report_.trace;
    if (trace) report_.trace = [&lines](const std::string& line) { lines.push_back(line); };
    if (point.known.directories.absence != Absence::kNone)
      point.faults.add(FaultKind::kDirectoryFailed);
    {
      sim::Random random(point.seed);
      StoreWorld world(world_.swarm, report_, std::move(point.known),
                       Machine(std::move(point.disk), point.wall_ms, wrap_io_));
      world.machine.on_operation([&world](const SimOperation& operation) {
        trace_io(world, operation);
        if (world.interference) world.interference(operation);
      });
      crash(world, random);
      world.history =
          "step " + std::to_string(steps_done_) +
          (point.operation == 0 ? " done" : " at io " + std::to_string(point.operation)) + ", " +
          world.last_crash.describe();
      count(point.faults, world);
      recover(world, random);
      hash_ = sim::Random(hash_ ^ world.machine.trace_hash()).next();
    }
    report_.trace = trace;
    for (std::size_t i = 0; report_.tally.violations > 0 && i < lines.size(); ++i)
      trace("  | " + lines[i]);
  }

  void count(const FaultSet& faults, const StoreWorld& world) {
    Tally& tally = report_.tally;
    ++tally.states;
    ++tally.store_states;
    ++tally.operations[std::min(steps_done_, Tally::kOperationsMax)];
    if (!world.last_crash.power_loss) ++tally.after_kill;
    if (world.swarm.commit == CommitStrategy::kSharedJournal) ++tally.shared_journal;
    const auto is_open = [](const Client& client) { return client.transaction != kNoTransaction; };
    if (std::ranges::any_of(world_.session.clients, is_open)) ++tally.open_txn;
    for (std::size_t kind = 0; kind < kFaultKinds; ++kind)
      tally.faults[kind] += faults.has(static_cast<FaultKind>(kind)) ? 1U : 0U;
  }

  const WrapIo& wrap_io_;
  sim::Random random_;
  sim::Random step_random_{0};  // per step, so that shrinking keeps the crash points of the others
  Report report_;
  std::vector<CrashPoint> points_;
  std::size_t steps_done_ = 0;
  std::uint64_t odds_ = 0;
  std::uint64_t hash_ = 0;
  StoreWorld world_;
};

}  // namespace

StoreRunResult run_store_workload(const StoreSwarm& swarm, const std::vector<Step>& steps,
                                  const WrapIo& wrap_io,
                                  const std::function<void(const std::string&)>& trace) {
  const RepeatableNumbers repeatable_ids;
  return StoreRun(swarm, wrap_io, trace).run(steps);
}

}  // namespace oncelog::torture::store_level
