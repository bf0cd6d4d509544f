// Runs the processes of the log workload, and clones its disk at crash points.
//
// A passing seed says nothing about these cases, which no workload checks unless noted:
// - In the log workload, a crash while several appends await their responses after `ENOSPC`. The
//   simulated store checks these.
// - The abort entry of a transaction whose first batches were compacted; only its visibility.
// - Producer state beyond a replay of the remaining files, which only widens duplicate detection
//   and fencing.
// - Kafka's loader on a torn base offset.
// - Losing the sidecar of a log that has rolled past unsynced data.
// - A last stable offset that rises to an open transaction's first remaining batch, after a reload.
// - The records left by an interrupted `truncate_fully`, or a fetch that reports a replica's offset
//   gap after an interrupted truncation.
// - Two missing data directories at once, one never opened with the others, or the return of a
//   retired one while another fails.
// - Transactions that need an operator: after a retirement, a truncation, a restore, or the expiry
//   of their id while a log is closed.
// - A `Producer` that commits after one of its logs was closed or deleted.
// - Whether the backup of a data directory fails after an operator removed a partition from it.
//   `kDamaged` is accepted, and a backup that succeeds is checked.
// - On the replicated log: a coordinator, corrupt segments, and a lost `oncelog.manifest` whose
//   start is not yet published.
// - On other tiered logs: leader epochs (only fencing is checked), a reader in another process
//   during a change, and crash states while an operator has removed a segment or an object.
// - A missing data directory in a run with corruption or replicas.
#include "tools/torture/sim/run.h"

#include <algorithm>
#include <utility>

#include "oncelog/fault_io.h"
#include "oncelog/sim.h"

#include "storage/base/unique_number.h"
#include "storage/base/xxh3.h"
#include "tools/torture/check/check.h"
#include "tools/torture/check/history_writer.h"
#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/load/fault_rules.h"
#include "tools/torture/load/workload.h"
#include "tools/torture/producers/producer_workload.h"
#include "tools/torture/sim/ack_check.h"
#include "tools/torture/sim/crash_checker.h"
#include "tools/torture/sim/describe.h"
#include "tools/torture/sim/outage.h"
#include "tools/torture/sim/scan_check.h"
#include "tools/torture/sim/security_run.h"
#include "tools/torture/store/store_run.h"

namespace oncelog::torture {
namespace {

constexpr std::uint64_t kProcessesMax = 4;
constexpr std::uint64_t kProcessOperationsMin = 18;
constexpr std::uint64_t kProcessOperationsSpread = 24;
/// Of the I/O operations before which the disk has changed since the last crash point.
constexpr std::uint64_t kCrashPointPercent = 16;
/// Of the operations, after which the running logs are checked.
constexpr std::uint64_t kRunningPercent = 15;
/// After this many crash points, a clone is kept as the source of stale blocks and files.
constexpr std::uint64_t kEarlierEvery = 24;
constexpr std::uint64_t kOperationsToCrash = 40;
constexpr std::uint64_t kOperationsToFault = 60;
constexpr std::int64_t kSlowSyncMs = 31'000;

/// One seed in 16 has enough logs for them to share the flushes of a checkpoint or a close.
Swarm draw_sim_swarm(std::uint64_t seed) {
  constexpr std::size_t kManyLogs = 10;
  Swarm swarm = draw_swarm(seed);
  for (std::size_t i = 0; seed % 16 == 0 && swarm.logs.size() < kManyLogs; ++i)
    swarm.logs.push_back(swarm.logs[i]);
  return swarm;
}

class Run : private EventSink {
 public:
  explicit Run(const RunOptions& options);
  RunResult run();

 private:
  void record(const Event& event) override;
  Environment environment();
  void notice_rewrite(Event::Kind kind);
  /// Returns false if the run cannot continue.
  bool start_process();
  void check_nothing_is_left();
  void check_running();
  bool open_logs();
  void repair_disk();
  void perform(const Operation& operation);
  void crash(const Operation& operation);
  void add_disk_fault(const Operation& operation);
  void run_short_of_descriptors(sim::Random random);
  void drop_store(sim::Random random);
  void on_io(const SimOperation& operation);
  void check_crash_points();
  FaultSet faults() const;
  /// Whether the engine has a reason to fail.
  bool disturbed() const { return outage_.has_hit() || met_disk_fault(); }
  bool met_disk_fault() const;
  bool is_in_doubt() const;
  void trace(const std::string& line) const {
    if (options_.trace) options_.trace(line);
  }

  const RunOptions& options_;
  const Swarm swarm_;
  sim::Random random_;
  Tally tally_;
  CrashChecker checker_;
  History history_;
  std::shared_ptr<const History> history_shared_;  // as it is now, or null
  std::shared_ptr<const std::vector<LogOptions>> log_options_;
  std::shared_ptr<const SimDisk> earlier_;  // never from before a truncation; see `notice_rewrite`
  bool is_rewriting_ = false;
  bool died_in_doubt_ = false;  // the model cannot predict the state after such a crash
  Machine machine_;
  Outage outage_;
  Workload workload_;
  Crash crashed_ = Crash::kNone;   // and not yet served again
  std::vector<AddedFault> armed_;  // by rule of the plan
  FaultSet met_;
  bool served_ = false;  // ever
  bool is_full_ = false;
  std::uint64_t full_before_ = 0;  // the disk's `times_full` when this process started
  std::uint64_t slow_syncs_ = 0;
  bool changed_ = false;
  std::uint64_t operations_ = 0;
  std::uint64_t crash_points_taken_ = 0;
  std::vector<CrashPoint> crash_points_;
  std::uint64_t hash_ = 0;
};

Environment Run::environment() {
  Environment out;
  out.pass_ms = [this](std::int64_t ms) { machine_.clock().advance_ms(ms); };
  out.jump_ms = [this](std::int64_t ms) {
    met_.add(FaultKind::kClockStep);
    machine_.clock().set_wall_ms(machine_.clock().wall_ms() + ms);
  };
  out.ended = [this] { return machine_.is_process_dead(); };
  out.disturbed = [this] { return disturbed(); };
  out.spared = [this](LogNumber log) { return outage_.spares(log) && !met_disk_fault(); };
  return out;
}

Run::Run(const RunOptions& options)
    : options_(options),
      swarm_(draw_sim_swarm(options.seed)),
      random_(options.seed ^ 0x746F72747572U),
      checker_(swarm_, tally_, options.wrap_io, options.trace),
      history_(initial_history(swarm_)),
      log_options_(std::make_shared<std::vector<LogOptions>>(swarm_.logs)),
      machine_(options.wrap_io, swarm_.journalled),
      workload_(swarm_, *this, environment()) {
  machine_.on_operation([this](const SimOperation& operation) { on_io(operation); });
}

void Run::record(const Event& event) {
  if (machine_.is_process_dead()) return;  // no client receives a dead process's responses
  history_shared_ = nullptr;
  const std::size_t known = history_.violations().size();
  history_.record(event);
  notice_rewrite(event.kind);
  for (std::size_t i = known; i < history_.violations().size(); ++i)
    checker_.note({history_.violations()[i]}, "responses of the run");
  if (event.kind == Event::Kind::kAcknowledged) {
    const auto early = check_synced(machine_.disk(), swarm_.data_dirs, history_.log(event.log),
                                    event, tally_.checks);
    if (early) checker_.note({*early}, "responses of the run");
  }
  const EncodedEvent bytes = encode(event);
  hash_ = sim::Random(hash_ ^ xxh3_64(bytes)).next();
  if (options_.on_event) {
    options_.on_event(event);
  } else if (options_.trace) {
    trace("  " + describe(event));
  }
}

/// A sidecar from before a truncation or compaction covers the removed batches. Restoring it would
/// be indistinguishable from losing them.
void Run::notice_rewrite(Event::Kind kind) {
  const bool begins = kind == Event::Kind::kTruncating || kind == Event::Kind::kRestarting ||
                      kind == Event::Kind::kCompacting;
  const bool ends = kind == Event::Kind::kTruncated || kind == Event::Kind::kRestarted ||
                    kind == Event::Kind::kCompacted;
  if (begins || ends) earlier_ = nullptr;
  is_rewriting_ = (is_rewriting_ || begins) && !ends;
}

RunResult Run::run() {
  const ScanCheck scans(
      tally_.checks, [this](const Violation& found) { checker_.note({found}, "the run itself"); });
  const std::vector<Operation> operations =
      options_.operations ? *options_.operations : draw_operations(swarm_);
  if (options_.trace) trace(describe(swarm_));
  bool alive = start_process();
  for (const Operation& operation : operations) {
    if (!alive) break;
    ++operations_;
    trace('#' + std::to_string(operations_) + ' ' + std::string(to_string(operation.kind)));
    perform(operation);
    if (random_.percent(kRunningPercent)) check_running();
    check_crash_points();
    checker_.note(workload_.take_violations(), "responses of the run");
    if (operation.kind == OperationKind::kCrash) {
      alive = !died_in_doubt_ && start_process();
    } else if (!workload_.is_open()) {
      if (workload_.closed_clean()) check_nothing_is_left();
      crashed_ = workload_.closed_clean() ? Crash::kNone : Crash::kProcess;
      alive = open_logs();
    }
  }
  if (alive) {
    workload_.close();
    check_crash_points();
    checker_.note(workload_.take_violations(), "responses of the run");
    crashed_ = workload_.closed_clean() ? Crash::kNone : Crash::kProcess;
    open_logs();
  }
  hash_ = sim::Random(hash_ ^ machine_.process().trace_hash() ^ checker_.hash()).next();
  workload_.abandon();
  RunResult result;
  result.tally = std::move(tally_);
  result.tally.checks.add(history_.checks());
  result.trace_hash = hash_;
  return result;
}

/// The checks after a recovery also apply to the indexes and state in memory.
void Run::check_running() {
  if (!workload_.is_settled() || disturbed()) return;
  workload_.show();
  CheckOptions options;
  options.crash = Crash::kNone;
  options.running = true;
  const CheckResult result =
      check_recovered(workload_.logs(), workload_.errors(), history_, options);
  // The check's own reads may have hit a fault.
  if (disturbed()) return;
  tally_.checks.add(result.checks);
  checker_.note(result.violations, "the running logs");
}

/// After a clean close, with the store gone.
void Run::check_nothing_is_left() {
  tally_.checks.count(Invariant::kLeak);
  std::vector<Violation> left;
  if (const std::size_t open = machine_.disk().open_files(); open != 0) {
    left.push_back({Invariant::kLeak, 0, std::to_string(open) + " files are open after a close"});
  }
  for (const std::string& path : machine_.disk().paths()) {
    if (!path.contains("/oncelog.tmp.")) continue;
    left.push_back({Invariant::kLeak, 0, "a close leaves " + path});
  }
  checker_.note(left, "responses of the run");
}

bool Run::start_process() {
  machine_.clear_faults();
  armed_ = {};
  met_ = {};
  is_full_ = false;
  full_before_ = machine_.disk().times_full();
  slow_syncs_ = 0;
  machine_.disk().set_capacity(-1);
  machine_.start_process_now(random_.next(), outage_.plan());
  return open_logs();
}

/// Drops the store, which has reported a fault, and removes all faults.
void Run::repair_disk() {
  workload_.abandon();
  met_ = faults();
  machine_.clear_faults();
  armed_.clear();
  machine_.disk().set_capacity(-1);
  is_full_ = false;
}

bool Run::open_logs() {
  const bool first = !served_;
  served_ = true;
  outage_.end();
  Status opened = workload_.open(machine_.io());
  const auto refused = [this] {
    const auto& logs = workload_.logs();
    return std::find(logs.begin(), logs.end(), nullptr) != logs.end();
  };
  if ((!opened.ok() || refused()) && disturbed()) {
    repair_disk();
    opened = workload_.open(machine_.io());
  }
  if (!opened.ok()) {
    checker_.note({{Invariant::kDoesNotOpen, 0, "the store: " + to_string(opened.error())}},
                  "the run itself");
    return false;
  }
  if (!first) {
    const std::int64_t hits = machine_.fault_hits();
    const CheckResult result =
        check_recovered(workload_.logs(), workload_.errors(), history_, {crashed_, 0});
    if (!result.violations.empty() &&
        machine_.fault_hits() > hits) {  // a fault hit the check's own read
      repair_disk();
      return open_logs();
    }
    checker_.note(result.violations, "the run itself");
    CrashPoint point;
    point.operations = operations_;
    checker_.count(result, point, crashed_, false);
    if (!result.violations.empty()) return false;
    history_.settle(result.logs, crashed_);
    history_shared_ = nullptr;
  }
  crashed_ = Crash::kNone;
  is_rewriting_ = false;
  workload_.begin();
  check_crash_points();
  checker_.note(workload_.take_violations(), "responses of the run");
  return true;
}

void Run::perform(const Operation& operation) {
  if (operation.kind == OperationKind::kFault) {
    add_disk_fault(operation);
  } else if (operation.kind == OperationKind::kCrash) {
    crash(operation);
  } else if (operation.kind == OperationKind::kShortage) {
    if (!outage_.is_active()) run_short_of_descriptors(sim::Random(operation.seed));
  } else if (operation.kind == OperationKind::kFailDirectory) {
    sim::Random random(operation.seed);
    if (!outage_.is_active()) outage_.fail_directory(swarm_, machine_.disk(), random);
  } else if (operation.kind == OperationKind::kDrop) {
    drop_store(sim::Random(operation.seed));
  } else {
    workload_.perform(operation);
    if (operation.kind == OperationKind::kOptions) {
      log_options_ = std::make_shared<std::vector<LogOptions>>(workload_.options());
    }
  }
}

void Run::crash(const Operation& operation) {
  sim::Random random(operation.seed);
  machine_.stop_process_after(random.below(kOperationsToCrash));
  OperationWeights weights = swarm_.weights;
  weights[static_cast<std::size_t>(OperationKind::kFault)] = 0;
  for (int i = 0; i < 3 && !machine_.is_process_dead() && workload_.is_open(); ++i) {
    const Operation last = draw_operation(weights, random.next());
    trace("  crash during " + std::string(to_string(last.kind)));
    workload_.perform(last);
  }
  const bool kill = random.percent(35);
  constexpr std::array kModes{PowerCut::kNoneKept, PowerCut::kAllKept, PowerCut::kPrefix,
                              PowerCut::kSubset, PowerCut::kTorn};
  const PowerCut mode = kModes[random.below(kModes.size())];
  hash_ = sim::Random(hash_ ^ machine_.process().trace_hash()).next();
  const SimCrash drawn{kill ? std::nullopt : std::optional(mode), random.next()};
  drawn.apply(machine_.disk());
  crashed_ = kill ? Crash::kProcess : Crash::kPower;
  died_in_doubt_ = is_in_doubt();
  trace("  " + drawn.describe());
  workload_.abandon();
}

void Run::add_disk_fault(const Operation& operation) {
  sim::Random random(operation.seed);
  if (is_full_) {
    machine_.disk().set_capacity(-1);
    is_full_ = false;
  }
  const std::uint64_t dice = random.below(10);
  if (dice == 0) {
    constexpr std::uint64_t kPageBytes = 4096;
    machine_.disk().set_capacity(machine_.disk().used_bytes() +
                                 static_cast<std::int64_t>(random.below(4) * kPageBytes));
    is_full_ = true;
  } else if (dice == 1) {
    slow_syncs_ = 1 + random.below(4);
  } else {
    const AddedFault fault = add_fault(machine_.faults(), random, kOperationsToFault);
    trace("  " + std::string(to_string(fault.kind)));
    armed_.resize(machine_.faults().hits_by_rule().size(), fault);
  }
}

void Run::run_short_of_descriptors(sim::Random random) {
  outage_.exhaust_descriptors(random, 6);
  OperationWeights weights = swarm_.weights;
  weights[static_cast<std::size_t>(OperationKind::kAppend)] /= 4;  // most need no descriptor
  for (std::uint64_t left = 1 + random.below(8); left > 0 && workload_.is_open(); --left) {
    const Operation operation = draw_operation(weights, random.next());
    trace("  short of descriptors in " + std::string(to_string(operation.kind)));
    perform(operation);
  }
  workload_.drain();
  if (outage_.has_hit()) met_.add(outage_.kind());
  outage_.end();
  if (workload_.is_open()) workload_.check_resumed();
}

void Run::drop_store(sim::Random random) {
  // With a full disk only the responses tell which offsets were assigned.
  if (is_full_ || !armed_.empty() || is_in_doubt()) workload_.drain();
  met_.add(FaultKind::kStoreDropped);
  workload_.abandon();
  if (random.percent(50)) return;  // leftover tasks run concurrently with the next store
  const std::uint64_t digest = machine_.disk().digest();
  machine_.process().executor().run_pending();
  tally_.checks.count(Invariant::kLeak);
  if (machine_.disk().digest() == digest) return;
  checker_.note({{Invariant::kLeak, 0, "a task changed files after its store was destroyed"}},
                "the run itself");
}

FaultSet Run::faults() const {
  FaultSet all = met_;
  const std::vector<std::int64_t> hits = machine_.faults().hits_by_rule();
  for (std::size_t rule = 0; rule < hits.size(); ++rule) {
    if (hits[rule] > 0) all.add(armed_[rule].kind);
  }
  if (outage_.has_hit()) all.add(outage_.kind());
  if (machine_.disk().times_full() > full_before_) all.add(FaultKind::kDiskFull);
  return all;
}

bool Run::met_disk_fault() const {
  const std::vector<std::int64_t> hits = machine_.faults().hits_by_rule();
  for (std::size_t rule = 0; rule < hits.size(); ++rule) {
    // Short writes and retried calls are invisible to callers.
    const FaultKind kind = armed_[rule].kind;
    const bool is_seen = kind != FaultKind::kRetried && kind != FaultKind::kShortWrite;
    if (hits[rule] > 0 && is_seen) return true;
  }
  return is_full_;
}

/// A full directory rejects appends on arrival but may store a later one, such as a marker. Until
/// the responses arrive the history cannot assign offsets to them, so no crash is checked. None of
/// these appends is acknowledged, and the states after their responses are checked as usual.
bool Run::is_in_doubt() const {
  if (workload_.is_in_doubt()) return true;
  if (!workload_.has_pipelined_appends()) return false;
  const std::vector<std::int64_t> hits = machine_.faults().hits_by_rule();
  for (std::size_t rule = 0; rule < hits.size(); ++rule) {
    if (hits[rule] > 0 && armed_[rule].is_enospc) return true;
  }
  return is_full_ || faults().has(FaultKind::kDiskFull);
}

void Run::on_io(const SimOperation& operation) {
  if (options_.trace) trace("    " + describe(operation));
  workload_.show();
  if (slow_syncs_ > 0 && operation.kind == SimOperationKind::kSync) {
    --slow_syncs_;
    met_.add(FaultKind::kSlowSync);
    machine_.clock().advance_ms(kSlowSyncMs);
  }
  // A crash here may lose the previous operation. The clone is checked later, because this hook
  // runs inside the engine.
  if (changed_ && !is_in_doubt() && random_.percent(kCrashPointPercent)) {
    if (!history_shared_) history_shared_ = std::make_shared<const History>(history_);
    CrashPoint point;
    point.disk = machine_.disk().clone();
    point.history = history_shared_;
    point.options = log_options_;
    point.earlier = earlier_;
    point.crashed = crashed_;
    point.wall_ms = machine_.clock().wall_ms();
    point.operations = operations_;
    point.faults = faults();
    point.in_swap = operation.path.ends_with(".swap");
    point.seed = random_.next();
    if (++crash_points_taken_ % kEarlierEvery == 0 && !is_rewriting_)
      earlier_ = point.disk->clone();
    crash_points_.push_back(std::move(point));
    changed_ = false;
  }
  changed_ = changed_ || changes_disk(operation.kind);
}

void Run::check_crash_points() {
  // The checks run on other disks, so they add no crash points.
  for (const CrashPoint& point : std::exchange(crash_points_, {}))
    checker_.examine(point);
}

void insert_outages(const Swarm& swarm, sim::Random& random, std::vector<Operation>& operations) {
  constexpr std::size_t kOperationsPerOutage = 12;
  for (std::size_t left = operations.size() / kOperationsPerOutage; left > 0; --left) {
    OperationKind kind = random.percent(60) ? OperationKind::kShortage : OperationKind::kDrop;
    if (swarm.data_dirs.size() > 1 && random.percent(30)) kind = OperationKind::kFailDirectory;
    // A second drop meets the background tasks that opening has just started.
    const std::size_t copies = kind == OperationKind::kDrop && random.percent(40) ? 2 : 1;
    const auto place = static_cast<std::ptrdiff_t>(random.below(operations.size()));
    operations.insert(operations.begin() + place, copies, {kind, random.next()});
  }
}

}  // namespace

std::vector<Operation> draw_operations(const Swarm& swarm) {
  sim::Random random(swarm.seed * 3 + 7);
  std::vector<Operation> operations;
  const std::uint64_t processes = 1 + random.below(kProcessesMax);
  for (std::uint64_t generation = 0; generation < processes; ++generation) {
    const std::uint64_t count = kProcessOperationsMin + random.below(kProcessOperationsSpread);
    for (std::uint64_t i = 0; i < count; ++i)
      operations.push_back(draw_operation(swarm.weights, random.next()));
    if (generation + 1 < processes) operations.push_back({OperationKind::kCrash, random.next()});
  }
  if (swarm.outages) insert_outages(swarm, random, operations);
  return operations;
}

store_level::StoreSwarm store_swarm_of(const RunOptions& options) {
  using store_level::Subset;
  Subset subset = store_level::draw_subset(options.seed);
  if (options.workloads == Workloads::kStore) subset = Subset::kStore;
  if (options.workloads == Workloads::kCorruption) subset = Subset::kCorruption;
  if (options.workloads == Workloads::kTiered) subset = Subset::kTiered;
  if (options.workloads == Workloads::kMixed) subset = Subset::kMixed;
  store_level::StoreSwarm swarm = draw_store_swarm(options.seed, subset);
  // A quarter of all crash states then have a bucket.
  if (options.workloads == Workloads::kBoth && swarm.has_bucket()) swarm.crash_point_percent *= 10;
  swarm.crash_point_percent = options.crash_point_percent.value_or(swarm.crash_point_percent);
  swarm.skipped = options.skipped_steps;
  return swarm;
}

RunResult run_seed(const RunOptions& options) {
  const RepeatableNumbers repeatable_ids;
  const ProducerRunOptions producers{options.seed, options.wrap_io, options.trace};
  if (options.workloads == Workloads::kSecurity) return {run_security_workload(options)};
  if (options.workloads == Workloads::kProducers) return {run_producer_workload(producers)};
  if (options.workloads == Workloads::kLog) return Run(options).run();
  RunResult result;
  if (options.workloads == Workloads::kBoth) {
    result = Run(options).run();
    result.tally.add(run_security_workload(options));
    result.tally.add(run_producer_workload(producers));
  }
  const store_level::StoreSwarm swarm = store_swarm_of(options);
  const store_level::StoreRunResult store = run_store_workload(
      swarm, options.steps ? *options.steps : draw_steps(swarm), options.wrap_io, options.trace);
  result.tally.add(store.tally);
  result.trace_hash = sim::Random(result.trace_hash ^ store.trace_hash).next();
  return result;
}

void write_seed_history(RunOptions options, std::ostream& out) {
  HistoryWriter history(out, "sim", options.seed);
  options.trace = [&history](const std::string& line) { history.note(line); };
  options.on_event = [&history](const Event& event) { history.event(event); };
  const RunResult result = run_seed(options);
  for (const Failure& failure : result.tally.failures)
    history.violation(failure.violation, failure.how);
}

}  // namespace oncelog::torture
