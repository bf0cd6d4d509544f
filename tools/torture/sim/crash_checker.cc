// Crashes and corrupts a disk, crashes its recovery, then recovers, checks and crashes it again.
#include "tools/torture/sim/crash_checker.h"

#include <algorithm>
#include <array>
#include <utility>

#include "oncelog/fault_io.h"
#include "oncelog/recorded_loss.h"

#include "recovery/inspect/verify.h"
#include "storage/journal/journal_format.h"
#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/kafka/journal_guard.h"
#include "tools/torture/load/fault_rules.h"
#include "tools/torture/sim/disk_damage.h"
#include "tools/torture/sim/outage.h"
#include "tools/torture/sim/scan_check.h"
#include "txn/datadir/reserve.h"

namespace oncelog::torture {
namespace {

constexpr std::uint64_t kKillPercent = 25;
constexpr std::uint64_t kCorruptPercent = 11;
constexpr std::uint64_t kLosePercent = 5;
constexpr std::uint64_t kFaultyRecoveryPercent = 12;
/// A fault in a recovery hits one of this many operations of its kind.
constexpr std::uint64_t kOperationsToRecoveryFault = 24;
constexpr std::uint64_t kCrashInRecoveryPercent = 16;
constexpr std::uint64_t kAgainPercent = 20;
constexpr std::uint64_t kFollowUpPercent = 12;
constexpr std::uint64_t kDepthMax = 3;
/// About the number in the recovery of one log. A later crash hits a log that is already served.
constexpr std::uint64_t kOperationsOfRecovery = 70;
constexpr std::uint64_t kRemovalsOfRecovery = 8;

constexpr std::array<PowerCut, 7> kPowerCuts{
    PowerCut::kNoneKept, PowerCut::kNoneKept, PowerCut::kAllKept, PowerCut::kPrefix,
    PowerCut::kSubset,   PowerCut::kTorn,     PowerCut::kTorn};

/// The violations that are excused in a log that reports its corruption.
bool is_loss(Invariant invariant) {
  return invariant == Invariant::kAcknowledgedLost || invariant == Invariant::kHole ||
         invariant == Invariant::kReadLost || invariant == Invariant::kDoesNotOpen ||
         invariant == Invariant::kWatermarkBack || invariant == Invariant::kSnapshotDiffers ||
         invariant == Invariant::kLsoWrong || invariant == Invariant::kIndexWrong ||
         invariant == Invariant::kDamageSilent;
}

/// Above the durable floor, corruption cannot be distinguished from a torn write, so a reported
/// truncation suffices.
bool reports_damage(const OpenStore& recovered_store, LogNumber log) {
  if (recovered_store.logs[log] == nullptr) return true;
  const RecoveryReport& report = recovered_store.logs[log]->recovery_report();
  if (report.verdict == Verdict::kDamage || !report.damage.empty()) return true;
  const bool truncated = report.verdict != Verdict::kNone || report.truncated_bytes > 0;
  return (truncated || !report.notes.empty()) &&
         recovered_store.logs[log]->offsets().log_end >= report.durable_floor;
}

/// Whether the log ends below its durable floor without reporting corruption. The floor is at least
/// `recovery_point`, from the data directory's checkpoint.
bool is_silently_short(const OpenStore& recovered_store, LogNumber log, Offset recovery_point) {
  if (recovered_store.logs[log] == nullptr) return false;
  const RecoveryReport& report = recovered_store.logs[log]->recovery_report();
  const bool is_reported = report.verdict == Verdict::kDamage || !report.damage.empty();
  return !is_reported && recovered_store.logs[log]->offsets().log_end <
                             std::max(report.durable_floor, recovery_point);
}

/// Ends the process right after its n-th unlink, rename or truncation. Most operations of a
/// recovery are reads, so a uniform choice rarely falls between two steps that destroy something.
void kill_after_removals(Machine& machine, std::uint64_t count) {
  machine.on_operation([&disk = machine.disk(), count](const SimOperation& operation) mutable {
    using Kind = SimOperationKind;
    if (count == 0) return disk.kill(0);
    if (operation.kind == Kind::kUnlink || operation.kind == Kind::kRename ||
        operation.kind == Kind::kTruncate)
      --count;
  });
}

/// The files in which two disks differ.
std::string difference(const SimDisk& before, const SimDisk& after) {
  std::string out;
  std::vector<std::string> paths = before.paths();
  for (std::string& path : after.paths())
    paths.push_back(std::move(path));
  std::sort(paths.begin(), paths.end());
  paths.erase(std::unique(paths.begin(), paths.end()), paths.end());
  for (const std::string& path : paths) {
    // An unfinished replacement or creation leaves temporary files, which nothing reads.
    if (path.contains("/oncelog.tmp.") || path.contains("-delete/")) continue;
    if (path.contains(kJournalFile) || path.contains(kJournalGuard))
      continue;  // each process starts a new journal
    // The reserve holds no data, and startup takes its size from whatever a crash left.
    if (path.contains(kReserveFile)) continue;
    const auto old = before.read_file(path);
    const auto now = after.read_file(path);
    if (old.ok() == now.ok() && (!old.ok() || *old == *now)) continue;
    out += (out.empty() ? "" : ", ") + path + (!old.ok() ? " (new)" : !now.ok() ? " (gone)" : "");
  }
  return out;
}

}  // namespace

Result<OpenStore> open_store_and_logs(const Swarm& swarm, const std::vector<LogOptions>& options,
                                      std::shared_ptr<Io> io) {
  OpenStore recovered_store;
  ONCELOG_TRY_ASSIGN(recovered_store.store,
                     Store::open(store_options_of(swarm, std::move(io), swarm.seed / 3)));
  recovered_store.logs.resize(options.size());
  recovered_store.errors.resize(options.size());
  for (std::size_t n = 0; n < options.size(); ++n) {
    auto log = recovered_store.store->open_log(log_name(static_cast<LogNumber>(n)), options[n]);
    if (log.ok()) {
      recovered_store.logs[n] = std::move(log).value();
    } else {
      recovered_store.errors[n] = std::move(log).error();
    }
  }
  return recovered_store;
}

void CrashChecker::examine(const CrashPoint& point) {
  sim::Random random(point.seed);
  State state;
  state.point = &point;
  state.disk = point.disk->clone();
  state.disk->set_capacity(-1);
  state.faults = point.faults;
  state.crash = point.crashed;
  inject_crash(state, random);
  if (random.percent(kCorruptPercent)) {
    if (const auto damage = corrupt(*state.disk, point.earlier.get(), random)) {
      state.corrupted = damage->logs;
      state.faults.add(damage->kind);
      state.how += ", " + damage->what;
    }
  } else if (random.percent(kLosePercent)) {
    if (const auto damage = lose_derived(*state.disk, *point.disk, point.earlier.get(), random)) {
      state.faults.add(damage->kind);
      state.how += ", " + damage->what;
    }
  } else if (!needs_replay(state)) {
    check_broker(state, *point.history, random);
  }
  const bool is_intact = state.corrupted == 0 && !state.faults.has(FaultKind::kDerivedLost);
  CheckCounts excused;
  const ScanCheck scans(is_intact ? tally_.checks : excused, [&](const Violation& found) {
    if (is_intact) report({found}, state);
  });
  // A crash would lose the report of corruption that the recovery has already truncated.
  if (state.corrupted == 0 && (random.percent(kCrashInRecoveryPercent) || point.in_swap))
    crash_in_recovery(state, random);
  if (swarm_.outages && state.corrupted == 0 && random.percent(kFaultyRecoveryPercent))
    recover_in_outage(state, random);
  recover_and_check(state, random);
}

/// Kafka refuses a directory with a journal's guard. Without one, it must find all the data.
bool CrashChecker::needs_replay(const State& state) const {
  if (swarm_.commit != CommitStrategy::kSharedJournal) return false;
  SimIo io(state.disk->clone());
  return kafka::has_journal_guard(io.files(), swarm_.data_dirs);
}

void CrashChecker::check_broker(const State& state, const History& history, sim::Random& random) {
  BrokerOptions options =
      broker_options_of(*state.point->options, state.crash, state.point->wall_ms);
  // A log that was reopened within a segment has fewer index entries than a rebuild creates. In a
  // tiny index those might not fit, as with a segment that Kafka wrote.
  for (kafka::LoaderConfig& config : options.configs)
    config.segment_index_bytes = std::max<std::int64_t>(config.segment_index_bytes, 4096);
  const auto reader = boot(state, random);
  report(broker_.run(reader->process().files(), swarm_.data_dirs, history, options, tally_.checks),
         state);
}

void CrashChecker::inject_crash(State& state, sim::Random& random) const {
  const SimCrash crash = SimCrash::draw_seed_first(random, kKillPercent, kPowerCuts);
  crash.apply(*state.disk);
  // A kill does not undo an earlier power loss.
  const bool lost_power = crash.power_loss || state.crash == Crash::kPower;
  state.crash = lost_power ? Crash::kPower : Crash::kProcess;
  state.how += crash.describe();
}

std::unique_ptr<Machine> CrashChecker::boot(const State& state, sim::Random& random,
                                            std::shared_ptr<FaultPlan> faults) const {
  auto machine = std::make_unique<Machine>(state.disk, state.point->wall_ms, wrap_);
  machine->start_process_now(random.next(), std::move(faults));
  return machine;
}

Result<OpenStore> CrashChecker::open(const State& state, const Machine& machine) {
  ++tally_.recoveries;
  return open_store_and_logs(swarm_, *state.point->options, machine.io());
}

void CrashChecker::check_no_journal_lost(const State& state) {
  if (swarm_.commit != CommitStrategy::kSharedJournal) return;
  SimIo reader(state.disk->clone());
  for (const std::string& data_dir : swarm_.data_dirs) {
    const auto losses = list_recorded_losses(reader.files(), data_dir);
    if (!losses.ok() || losses->empty()) continue;
    report({{Invariant::kUnexpectedError, 0, data_dir + ": " + to_string(losses->front())}}, state);
  }
}

void CrashChecker::crash_in_recovery(State& state, sim::Random& random) {
  const std::uint64_t depth = 1 + random.below(kDepthMax);
  for (std::uint64_t i = 0; i < depth; ++i) {
    const auto machine = boot(state, random);
    const std::uint64_t at = random.below(kOperationsOfRecovery * swarm_.logs.size());
    if (random.percent(60)) {
      machine->stop_process_after(at);
      state.how += ", in recovery at " + std::to_string(at) + ' ';
    } else {
      const std::uint64_t removals = 1 + random.below(kRemovalsOfRecovery);
      kill_after_removals(*machine, removals);
      state.how += ", in recovery after removal " + std::to_string(removals) + ' ';
    }
    {
      const Result<OpenStore> opened = open(state, *machine);
      // Otherwise the recovery had ended before the crash.
      state.in_recovery = state.in_recovery || machine->is_process_dead();
    }
    inject_crash(state, random);
  }
}

/// The recovery may fail, except for the logs of a healthy directory. It must not harm the next
/// one.
void CrashChecker::recover_in_outage(State& state, sim::Random& random) {
  Outage outage;
  if (swarm_.data_dirs.size() > 1 && random.percent(60)) {
    outage.fail_directory(swarm_, *state.disk, random);
  } else {
    outage.exhaust_descriptors(random, kOperationsOfRecovery);
  }
  state.how += ", recovery with " + std::string(to_string(outage.kind()));
  const auto machine = boot(state, random, outage.plan());
  const Result<OpenStore> opened = open(state, *machine);
  if (outage.has_hit()) state.faults.add(outage.kind());
  for (std::size_t n = 0; n < swarm_.logs.size(); ++n) {
    const auto log = static_cast<LogNumber>(n);
    if (!outage.spares(log) || (opened.ok() && opened->logs[n] != nullptr)) continue;
    const Error& error = opened.ok() ? opened->errors[n] : opened.error();
    report({{Invariant::kDoesNotOpen, log,
             "another directory's failure spreads: " + to_string(error)}},
           state);
  }
  state.disk->kill(random.next());
}

void CrashChecker::recover_and_check(State& state, sim::Random& random) {
  const CrashPoint& point = *state.point;
  if (state.corrupted == 0 && random.percent(kFaultyRecoveryPercent)) {
    // This recovery may fail. It is then repeated on a disk without faults.
    const auto plan = std::make_shared<FaultPlan>();
    const FaultKind kind = add_fault(*plan, random, kOperationsToRecoveryFault).kind;
    state.how += ", recovery with " + std::string(to_string(kind));
    {
      const auto machine = boot(state, random, plan);
      static_cast<void>(open(state, *machine));
      machine->process().kill();
    }
    if (plan->hits() > 0) state.faults.add(kind);
    state.disk->power_cut(PowerCut::kNoneKept, 0);
    state.crash = Crash::kPower;
  }
  const std::shared_ptr<SimDisk> before = state.corrupted != 0 ? state.disk->clone() : nullptr;
  const bool is_replayed = needs_replay(state);
  const auto machine = boot(state, random);
  Result<OpenStore> opened = open(state, *machine);
  if (!opened.ok()) {
    if (state.corrupted == 0) {
      report({{Invariant::kDoesNotOpen, 0, "the store: " + to_string(opened.error())}}, state);
    }
    return;
  }
  if (state.corrupted == 0) check_no_journal_lost(state);
  OpenStore recovered_store = std::move(opened).value();
  CheckResult result =
      check_.run(recovered_store.logs, recovered_store.errors, *point.history,
                 {state.crash, state.corrupted, state.faults.has(FaultKind::kDerivedLost)});
  if (state.corrupted != 0 && !result.violations.empty())
    excuse_damage(state, recovered_store, before, result);
  report(result.violations, state);
  CrashPoint counted = point;
  counted.faults = state.faults;
  count(result, counted, state.crash, state.in_recovery);
  const bool complete = state.corrupted == 0 && !state.faults.has(FaultKind::kDerivedLost);
  if (is_replayed && complete && result.violations.empty()) {
    State recovered = state;
    recovered.disk = state.disk->clone();
    recovered.disk->kill(0);
    recovered.how += ", recovered";
    check_broker(recovered, *point.history, random);
  }
  const bool continues = result.violations.empty() && state.corrupted == 0;
  if (!continues) return;
  const std::uint64_t dice = random.below(100);
  if (dice >= kAgainPercent + kFollowUpPercent) return;
  History served = *point.history;
  served.settle(result.logs, state.crash);
  if (dice < kAgainPercent) {
    crash_again(state, std::move(recovered_store), served, random);
    return;
  }
  follow_up(state, recovered_store, served, random);
  const std::uint64_t seed = random.next();
  const SimCrash crash{kPowerCuts[random.below(kPowerCuts.size())], seed};
  crash.apply(*state.disk);
  state.how += ", " + crash.describe();
  state.crash = Crash::kPower;
  recovered_store = {};
  check_again(state, served, random);
}

/// Recovery or `verify` must report corruption. Only a full scan finds it where recovery does not
/// read.
void CrashChecker::excuse_damage(const State& state, const OpenStore& recovered_store,
                                 const std::shared_ptr<SimDisk>& before, CheckResult& result) {
  SimIo reader(before);
  const auto found = [&](LogNumber log) {
    for (const std::string& data_dir : swarm_.data_dirs) {
      std::vector<std::string> notes;
      const CheckpointedState facts =
          read_checkpointed_state(reader.files(), data_dir, log_name(log), notes);
      VerifyOptions options;
      options.index_interval_bytes = (*state.point->options)[log].index_interval_bytes;
      options.segment_index_bytes = (*state.point->options)[log].segment_index_bytes;
      const auto verified = verify_partition(
          reader.files(), data_dir + '/' + to_string(log_name(log)), facts, options);
      if (!verified.ok()) continue;
      if (verified->has_errors() || verified->recovery.verdict != Verdict::kNone) return true;
    }
    return false;
  };
  const auto recovery_point_of = [&](LogNumber log) {
    Offset point = 0;
    for (const std::string& data_dir : swarm_.data_dirs) {
      std::vector<std::string> notes;
      const CheckpointedState facts =
          read_checkpointed_state(reader.files(), data_dir, log_name(log), notes);
      point = std::max(point, facts.recovery_point.value_or(0));
    }
    return point;
  };
  const auto excused = [&](const Violation& violation) {
    const bool corrupted = (state.corrupted >> violation.log & 1U) != 0;
    if (is_silently_short(recovered_store, violation.log, recovery_point_of(violation.log)))
      return false;
    const bool is_reported =
        is_loss(violation.invariant) && reports_damage(recovered_store, violation.log);
    return corrupted && (is_reported || found(violation.log));
  };
  result.violations.erase(
      std::remove_if(result.violations.begin(), result.violations.end(), excused),
      result.violations.end());
}

/// What recovery served must be on the disk already, and another recovery changes nothing.
void CrashChecker::crash_again(State& state, OpenStore recovered_store, const History& served,
                               sim::Random& random) {
  const std::uint64_t digest = state.disk->digest();
  const std::shared_ptr<SimDisk> before = state.disk->clone();
  const auto check_unchanged = [&](Invariant invariant, const char* what) {
    tally_.checks.count(invariant);
    if (state.disk->digest() == digest) return;
    const std::string changed = difference(*before, *state.disk);
    if (!changed.empty()) report({{invariant, 0, what + changed}}, state);
  };
  // After a kill, data may stay in the page cache if a log may serve it from there.
  const auto& logs = *state.point->options;
  const bool all_durable = std::all_of(logs.begin(), logs.end(), [](const LogOptions& log) {
    return log.effective_visibility() == Visibility::kDurable;
  });
  if (state.crash == Crash::kPower || all_durable) {
    state.disk->power_cut(PowerCut::kNoneKept, random.next());
    state.crash = Crash::kPower;
    state.how += ", served, power loss";
  } else {
    state.disk->kill(random.next());
    state.how += ", served, kill";
  }
  recovered_store = {};
  check_unchanged(Invariant::kReadLost, "recovery leaves unsynced: ");
  check_again(state, served, random);
  check_unchanged(Invariant::kNotIdempotent, "a second recovery changes: ");
}

void CrashChecker::check_again(State& state, const History& served, sim::Random& random) {
  const auto machine = boot(state, random);
  const Result<OpenStore> opened = open(state, *machine);
  if (!opened.ok()) {
    report({{Invariant::kDoesNotOpen, 0, "the store: " + to_string(opened.error())}}, state);
    return;
  }
  const CheckResult result =
      check_.run(opened->logs, opened->errors, served,
                 {state.crash, 0, state.faults.has(FaultKind::kDerivedLost)});
  report(result.violations, state);
  CrashPoint counted = *state.point;
  counted.faults = state.faults;
  count(result, counted, state.crash, false);
}

void CrashChecker::count(const CheckResult& result, const CrashPoint& point, Crash crash,
                         bool in_recovery) {
  ++tally_.states;
  tally_.acknowledged_checked += result.acknowledged_checked;
  tally_.checks.add(result.checks);
  if (result.open_txn) ++tally_.open_txn;
  if (result.segments_most >= 3) ++tally_.three_segments;
  if (in_recovery || point.crashed != Crash::kNone) ++tally_.crashed_in_recovery;
  if (crash == Crash::kProcess) ++tally_.after_kill;
  if (swarm_.commit == CommitStrategy::kSharedJournal) ++tally_.shared_journal;
  ++tally_.operations[std::min<std::uint64_t>(point.operations, Tally::kOperationsMax)];
  for (std::size_t kind = 0; kind < kFaultKinds; ++kind) {
    if (point.faults.has(static_cast<FaultKind>(kind))) ++tally_.faults[kind];
  }
  std::uint64_t seen = result.acknowledged_checked * 31 + result.violations.size();
  for (const RecoveredLog& log : result.logs)
    seen = seen * 1'000'003 + static_cast<std::uint64_t>(log.log_end * 7 + log.last_stable);
  hash_ = sim::Random(hash_ ^ seen).next();
}

void CrashChecker::note(const std::vector<Violation>& violations, const std::string& how) {
  for (const Violation& violation : violations) {
    Failure failure{swarm_.seed, tally_.states, how, violation};
    if (trace_)
      trace_("    VIOLATION " + std::string(to_string(violation.invariant)) + " t-" +
             std::to_string(violation.log) + ": " + violation.what + " (" + how + ")");
    tally_.fail(std::move(failure));
  }
}

void CrashChecker::report(const std::vector<Violation>& violations, const State& state) {
  if (violations.empty()) return;
  note(violations, state.how);
  if (!trace_) return;
  for (const std::string& path : state.disk->paths()) {
    const auto bytes = state.disk->read_file(path);
    if (bytes.ok()) trace_("      " + path + ' ' + std::to_string(bytes->size()));
    if (bytes.ok() && path.ends_with("checkpoint")) {
      std::string text;
      for (const std::byte byte : *bytes)
        text += byte == std::byte{'\n'} ? '|' : std::to_integer<char>(byte);
      trace_("        " + text);
    }
  }
}

}  // namespace oncelog::torture
