// The way of one crash state: cut, damage, crash in recovery, recover, check, crash again.
#include "tools/torture/sim/examine.h"

#include <algorithm>
#include <array>
#include <utility>

#include "oncelog/fault_io.h"

#include "recovery/inspect/verify.h"
#include "storage/journal/journal_format.h"
#include "tools/torture/load/fault_rules.h"
#include "tools/torture/sim/disk_damage.h"
#include "tools/torture/sim/outage.h"
#include "txn/engine/datadir/reserve.h"

namespace oncelog::torture {
namespace {

constexpr std::uint64_t kKillPercent = 25;
constexpr std::uint64_t kCorruptPercent = 11;
constexpr std::uint64_t kLosePercent = 5;
constexpr std::uint64_t kFaultyRecoveryPercent = 12;
/// Among so many operations of its kind a fault of a recovery comes.
constexpr std::uint64_t kOperationsToRecoveryFault = 24;
constexpr std::uint64_t kCrashInRecoveryPercent = 16;
constexpr std::uint64_t kAgainPercent = 20;
constexpr std::uint64_t kFollowUpPercent = 12;
constexpr std::uint64_t kDepthMax = 3;
/// About as many as the recovery of one log has; behind its end a crash finds a served log.
constexpr std::uint64_t kOperationsOfRecovery = 70;
constexpr std::uint64_t kRemovalsOfRecovery = 8;

constexpr std::array<PowerCut, 7> kCuts{
    PowerCut::kNoneKept, PowerCut::kNoneKept, PowerCut::kAllKept, PowerCut::kPrefix,
    PowerCut::kSubset,   PowerCut::kTorn,     PowerCut::kTorn};

/// What a silent corruption may do to a log that tells of it.
bool is_loss(Invariant invariant) {
  return invariant == Invariant::kAcknowledgedLost || invariant == Invariant::kHole ||
         invariant == Invariant::kReadLost || invariant == Invariant::kDoesNotOpen ||
         invariant == Invariant::kWatermarkBack || invariant == Invariant::kSnapshotDiffers ||
         invariant == Invariant::kLsoWrong || invariant == Invariant::kIndexWrong ||
         invariant == Invariant::kDamageSilent;
}

/// Above the durable floor nobody can know that the bytes were there once: a cut that is reported
/// is all that can be asked for.
bool tells_of_damage(const World& world, LogNumber log) {
  if (world.logs[log] == nullptr) return true;
  const RecoveryReport& report = world.logs[log]->recovery_report();
  if (report.verdict == Verdict::kDamage || !report.damage.empty()) return true;
  const bool cut = report.verdict != Verdict::kNone || report.truncated_bytes > 0;
  return (cut || !report.notes.empty()) &&
         world.logs[log]->offsets().log_end >= report.durable_floor;
}

/// Whether the log ends below what was proved durable, and no damage is told. `recovery_point`: of
/// the root's file, the least that the durable floor is.
bool is_silently_short(const World& world, LogNumber log, Offset recovery_point) {
  if (world.logs[log] == nullptr) return false;
  const RecoveryReport& report = world.logs[log]->recovery_report();
  const bool told = report.verdict == Verdict::kDamage || !report.damage.empty();
  return !told &&
         world.logs[log]->offsets().log_end < std::max(report.durable_floor, recovery_point);
}

/// Ends the process right after its n-th unlink, rename or truncation. Most operations of a
/// recovery are reads, so a uniform choice rarely falls between two steps that destroy something.
void kill_after_removals(SimIo& io, std::uint64_t count) {
  io.on_operation([&disk = io.disk(), count](const SimOperation& operation) mutable {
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
    if (path.find("/oncelog.tmp.") != std::string::npos ||
        path.find("-delete/") != std::string::npos)
      continue;
    if (path.find(kJournalFile) != std::string::npos ||
        path.find(kJournalGuard) != std::string::npos)
      continue;  // every process begins one of its own
    // The reserve holds no data, and startup takes its size from whatever a crash left.
    if (path.ends_with(kReserveFile)) continue;
    const auto old = before.read_file(path);
    const auto now = after.read_file(path);
    if (old.ok() == now.ok() && (!old.ok() || *old == *now)) continue;
    out += (out.empty() ? "" : ", ") + path + (!old.ok() ? " (new)" : !now.ok() ? " (gone)" : "");
  }
  return out;
}

}  // namespace

Result<World> open_world(const Swarm& swarm, const std::vector<LogOptions>& options,
                         std::shared_ptr<Io> io) {
  World world;
  ONCELOG_TRY_ASSIGN(world.store,
                     Store::open(store_options_of(swarm, std::move(io), swarm.seed / 3)));
  world.logs.resize(options.size());
  world.errors.resize(options.size());
  for (std::size_t n = 0; n < options.size(); ++n) {
    auto log = world.store->open_log(log_name(static_cast<LogNumber>(n)), options[n]);
    if (log.ok()) {
      world.logs[n] = std::move(log).value();
    } else {
      world.errors[n] = std::move(log).error();
    }
  }
  return world;
}

void Examiner::examine(const Moment& moment) {
  sim::Random random(moment.seed);
  State state;
  state.moment = &moment;
  state.disk = moment.disk->clone();
  state.disk->set_capacity(-1);
  state.faults = moment.faults;
  cut(state, random);
  if (random.percent(kCorruptPercent)) {
    if (const auto damage = corrupt(*state.disk, moment.earlier.get(), random)) {
      state.corrupted = damage->logs;
      state.faults.add(damage->kind);
      state.how += ", " + damage->what;
    }
  } else if (random.percent(kLosePercent)) {
    if (const auto damage = lose_derived(*state.disk, *moment.disk, moment.earlier.get(), random)) {
      state.faults.add(damage->kind);
      state.how += ", " + damage->what;
    }
  } else if (!needs_replay(state)) {
    check_broker(state, *moment.history, random);
  }
  // What a recovery told of damage that it then cut is lost with its process.
  if (state.corrupted == 0 && (random.percent(kCrashInRecoveryPercent) || moment.in_swap))
    crash_in_recovery(state, random);
  if (swarm_.outages && state.corrupted == 0 && random.percent(kFaultyRecoveryPercent))
    recover_in_outage(state, random);
  recover_and_check(state, random);
}

/// Kafka refuses a directory with a journal's guard. Without one, it must find all the data.
bool Examiner::needs_replay(const State& state) const {
  if (swarm_.commit != CommitStrategy::kSharedJournal) return false;
  SimIo io(state.disk->clone());
  return std::ranges::any_of(swarm_.data_dirs, [&io](const std::string& data_dir) {
    const Result<std::vector<DirEntry>> entries = io.files().list(data_dir);
    return entries.ok() && std::ranges::any_of(*entries, [](const DirEntry& entry) {
             return entry.name.starts_with(kJournalGuard);
           });
  });
}

void Examiner::check_broker(const State& state, const History& history, sim::Random& random) {
  BrokerOptions options;
  options.crash = state.crash;
  options.configs.clear();
  for (const LogOptions& log : *state.moment->options) {
    kafka::LoaderConfig config;
    config.index_interval_bytes = log.index_interval_bytes;
    // A log that was opened again in the middle of a segment has fewer entries than a load that
    // derives them all; one whose index was full by them would not fit. Kafka's own neither.
    config.segment_index_bytes = std::max<std::int64_t>(log.segment_index_bytes, 4096);
    config.producer_expiration_ms = log.producer_expiration_ms;
    config.now_ms = state.moment->wall_ms;
    options.configs.push_back(config);
  }
  const auto reader = process_on(state, random);
  report(broker_.run(reader->files(), swarm_.data_dirs, history, options, tally_.checks), state);
}

void Examiner::cut(State& state, sim::Random& random) const {
  const bool kill = random.percent(kKillPercent);
  const std::uint64_t seed = random.next();
  if (kill) {
    state.disk->kill(seed);
    if (state.crash != Crash::kPower || state.how.empty()) state.crash = Crash::kProcess;
    if (state.moment->crashed == Crash::kPower) state.crash = Crash::kPower;
    state.how += "kill";
    return;
  }
  const PowerCut mode = kCuts[random.below(kCuts.size())];
  state.disk->power_cut(mode, seed);
  state.crash = Crash::kPower;
  state.how += "power " + std::string(to_string(mode));
}

std::shared_ptr<SimIo> Examiner::process_on(const State& state, sim::Random& random) const {
  SimOptions options;
  options.seed = random.next();
  options.clock = std::make_shared<SimClock>(state.moment->wall_ms);
  return std::make_shared<SimIo>(state.disk, options);
}

Result<World> Examiner::open(const State& state, std::shared_ptr<Io> io) {
  ++tally_.recoveries;
  if (wrap_) io = wrap_(std::move(io));
  return open_world(swarm_, *state.moment->options, std::move(io));
}

void Examiner::crash_in_recovery(State& state, sim::Random& random) {
  const std::uint64_t depth = 1 + random.below(kDepthMax);
  for (std::uint64_t i = 0; i < depth; ++i) {
    const auto io = process_on(state, random);
    const std::uint64_t at = random.below(kOperationsOfRecovery * swarm_.logs.size());
    if (random.percent(60)) {
      io->crash_at(at);
      state.how += ", in recovery at " + std::to_string(at) + ' ';
    } else {
      const std::uint64_t removals = 1 + random.below(kRemovalsOfRecovery);
      kill_after_removals(*io, removals);
      state.how += ", in recovery after removal " + std::to_string(removals) + ' ';
    }
    {
      const Result<World> opened = open(state, io);
      // Behind its end the crash met a served log.
      state.in_recovery = state.in_recovery || io->dead();
    }
    const Crash before = state.crash;
    cut(state, random);
    if (before == Crash::kPower) state.crash = Crash::kPower;
  }
}

/// The recovery may fail, except for the logs of a healthy directory. It must not harm the next
/// one.
void Examiner::recover_in_outage(State& state, sim::Random& random) {
  Outage outage;
  if (swarm_.data_dirs.size() > 1 && random.percent(60)) {
    outage.fail_directory(swarm_, *state.disk, random);
  } else {
    outage.exhaust_descriptors(random, kOperationsOfRecovery);
  }
  state.how += ", recovery with " + std::string(to_string(outage.kind()));
  const Result<World> opened = open(state, outage.wrap(process_on(state, random)));
  if (outage.has_struck()) state.faults.add(outage.kind());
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

void Examiner::recover_and_check(State& state, sim::Random& random) {
  const Moment& moment = *state.moment;
  if (state.corrupted == 0 && random.percent(kFaultyRecoveryPercent)) {
    // It may fail loudly; then it is tried again on a disk that works.
    const auto plan = std::make_shared<FaultPlan>();
    const FaultKind kind = add_fault(*plan, random, kOperationsToRecoveryFault).kind;
    state.how += ", recovery with " + std::string(to_string(kind));
    {
      const auto io = process_on(state, random);
      static_cast<void>(open(state, std::make_shared<FaultIo>(io, plan)));
      io->kill();
    }
    if (plan->hits() > 0) state.faults.add(kind);
    state.disk->power_cut(PowerCut::kNoneKept, 0);
    state.crash = Crash::kPower;
  }
  const std::shared_ptr<SimDisk> before = state.corrupted != 0 ? state.disk->clone() : nullptr;
  const bool is_replayed = needs_replay(state);
  const auto io = process_on(state, random);
  Result<World> opened = open(state, io);
  if (!opened.ok()) {
    if (state.corrupted == 0) {
      report({{Invariant::kDoesNotOpen, 0, "the store: " + to_string(opened.error())}}, state);
    }
    return;
  }
  for (const std::string& note : opened->store->notes()) {
    if (state.corrupted == 0 && note.find("oncelog-lost-journal-") != std::string::npos)
      report({{Invariant::kUnexpectedError, 0, note}}, state);
  }
  World world = std::move(opened).value();
  CheckResult result =
      check_.run(world.logs, world.errors, *moment.history,
                 {state.crash, state.corrupted, state.faults.has(FaultKind::kDerivedLost)});
  if (state.corrupted != 0 && !result.violations.empty())
    excuse_damage(state, world, before, result);
  report(result.violations, state);
  Moment counted = moment;
  counted.faults = state.faults;
  count(result, counted, state.crash, state.in_recovery);
  const bool complete = state.corrupted == 0 && !state.faults.has(FaultKind::kDerivedLost);
  if (is_replayed && complete && result.violations.empty()) {
    State recovered = state;
    recovered.disk = state.disk->clone();
    recovered.disk->kill(0);
    recovered.how += ", recovered";
    check_broker(recovered, *moment.history, random);
  }
  const bool go_on = result.violations.empty() && state.corrupted == 0;
  if (!go_on) return;
  const std::uint64_t dice = random.below(100);
  if (dice >= kAgainPercent + kFollowUpPercent) return;
  History served = *moment.history;
  served.settle(result.logs, state.crash);
  if (dice < kAgainPercent) {
    crash_again(state, std::move(world), served, random);
    return;
  }
  follow_up(state, world, served, random);
  state.how += ", power";
  const std::uint64_t cut_seed = random.next();
  state.disk->power_cut(kCuts[random.below(kCuts.size())], cut_seed);
  state.crash = Crash::kPower;
  world = {};
  check_again(state, served, random);
}

/// Silent corruption must be told by recovery, or be found by those who look: nothing but a whole
/// scan finds it where recovery has no reason to read.
void Examiner::excuse_damage(const State& state, const World& world,
                             const std::shared_ptr<SimDisk>& before, CheckResult& result) {
  SimIo reader(before);
  const auto found = [&](LogNumber log) {
    for (const std::string& root : swarm_.data_dirs) {
      std::vector<std::string> notes;
      const CheckpointedState facts =
          read_checkpointed_state(reader.files(), root, log_name(log), notes);
      VerifyOptions options;
      options.index_interval_bytes = (*state.moment->options)[log].index_interval_bytes;
      options.segment_index_bytes = (*state.moment->options)[log].segment_index_bytes;
      const auto verified =
          verify_partition(reader.files(), root + '/' + to_string(log_name(log)), facts, options);
      if (!verified.ok()) continue;
      if (verified->has_errors() || verified->recovery.verdict != Verdict::kNone) return true;
    }
    return false;
  };
  const auto recovery_point_of = [&](LogNumber log) {
    Offset point = 0;
    for (const std::string& root : swarm_.data_dirs) {
      std::vector<std::string> notes;
      const CheckpointedState facts =
          read_checkpointed_state(reader.files(), root, log_name(log), notes);
      point = std::max(point, facts.recovery_point.value_or(0));
    }
    return point;
  };
  const auto excused = [&](const Violation& violation) {
    const bool corrupted = (state.corrupted >> violation.log & 1U) != 0;
    if (is_silently_short(world, violation.log, recovery_point_of(violation.log))) return false;
    const bool told = is_loss(violation.invariant) && tells_of_damage(world, violation.log);
    return corrupted && (told || found(violation.log));
  };
  result.violations.erase(
      std::remove_if(result.violations.begin(), result.violations.end(), excused),
      result.violations.end());
}

/// What recovery served must be on the disk already, and another recovery changes nothing.
void Examiner::crash_again(State& state, World world, const History& served, sim::Random& random) {
  const std::uint64_t digest = state.disk->digest();
  const std::shared_ptr<SimDisk> before = state.disk->clone();
  const auto check_unchanged = [&](Invariant invariant, const char* what) {
    tally_.checks.count(invariant);
    if (state.disk->digest() == digest) return;
    const std::string changed = difference(*before, *state.disk);
    if (!changed.empty()) report({{invariant, 0, what + changed}}, state);
  };
  // What a dead process left in the page cache may stay there, if a log may serve it from there.
  const auto& logs = *state.moment->options;
  const bool all_durable = std::all_of(logs.begin(), logs.end(), [](const LogOptions& log) {
    return log.effective_visibility() == Visibility::kDurable;
  });
  if (state.crash == Crash::kPower || all_durable) {
    state.disk->power_cut(PowerCut::kNoneKept, random.next());
    state.crash = Crash::kPower;
    state.how += ", served, power";
  } else {
    state.disk->kill(random.next());
    state.how += ", served, kill";
  }
  world = {};
  check_unchanged(Invariant::kReadLost, "recovery leaves un-synced: ");
  check_again(state, served, random);
  check_unchanged(Invariant::kNotIdempotent, "a second recovery changes: ");
}

void Examiner::check_again(State& state, const History& served, sim::Random& random) {
  const auto io = process_on(state, random);
  const Result<World> opened = open(state, io);
  if (!opened.ok()) {
    report({{Invariant::kDoesNotOpen, 0, "the store: " + to_string(opened.error())}}, state);
    return;
  }
  const CheckResult result =
      check_.run(opened->logs, opened->errors, served,
                 {state.crash, 0, state.faults.has(FaultKind::kDerivedLost)});
  report(result.violations, state);
  Moment counted = *state.moment;
  counted.faults = state.faults;
  count(result, counted, state.crash, false);
}

void Examiner::count(const CheckResult& result, const Moment& moment, Crash crash,
                     bool in_recovery) {
  ++tally_.states;
  tally_.acknowledged_checked += result.acknowledged_checked;
  tally_.checks.add(result.checks);
  if (result.open_txn) ++tally_.open_txn;
  if (result.segments_most >= 3) ++tally_.three_segments;
  if (in_recovery || moment.crashed != Crash::kNone) ++tally_.crashed_in_recovery;
  if (crash == Crash::kProcess) ++tally_.after_kill;
  if (swarm_.commit == CommitStrategy::kSharedJournal) ++tally_.shared_journal;
  ++tally_.operations[std::min<std::uint64_t>(moment.operations, Tally::kOperationsMax)];
  for (std::size_t kind = 0; kind < kFaultKinds; ++kind) {
    if (moment.faults.has(static_cast<FaultKind>(kind))) ++tally_.faults[kind];
  }
  std::uint64_t seen = result.acknowledged_checked * 31 + result.violations.size();
  for (const RecoveredLog& log : result.logs)
    seen = seen * 1'000'003 + static_cast<std::uint64_t>(log.log_end * 7 + log.last_stable);
  hash_ = sim::Random(hash_ ^ seen).next();
}

void Examiner::note(const std::vector<Violation>& violations, const std::string& how) {
  for (const Violation& violation : violations) {
    Failure failure{swarm_.seed, tally_.states, how, violation};
    if (trace_)
      trace_("    BROKEN " + std::string(to_string(violation.invariant)) + " t-" +
             std::to_string(violation.log) + ": " + violation.what + " (" + how + ")");
    tally_.fail(std::move(failure));
  }
}

void Examiner::report(const std::vector<Violation>& violations, const State& state) {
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
