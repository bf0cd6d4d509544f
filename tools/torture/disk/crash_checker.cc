// Recovering and checking crash states of real file systems.
#include "tools/torture/disk/crash_checker.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "storage/io/os_error.h"
#include "tools/torture/disk/txn_rounds.h"
#include "tools/torture/disk/workload_settings.h"
#include "tools/torture/kafka/journal_guard.h"
#include "tools/torture/load/workload.h"
#include "tools/torture/txn/commit_settings.h"

namespace oncelog::torture::disk {
namespace {

constexpr std::uint64_t kAgainPercent = 14;
constexpr std::uint64_t kDepthMax = 3;
constexpr std::uint64_t kBrokerPercent = 25;
constexpr std::uint64_t kReopenPercent = 10;
constexpr std::uint64_t kUringPercent = 15;

}  // namespace

CrashChecker::CrashChecker(TestBed& bed, FileSystemKind kind, std::uint64_t seed,
                           Recording& recording, ReportSink sink)
    : bed_(bed), kind_(kind), seed_(seed), recording_(recording), sink_(std::move(sink)) {}

CrashChecker::State CrashChecker::state_at(const PowerLoss& loss, bool recorded) {
  State state{recording_.history_at(loss.at), recording_.txns_at(loss.at)};
  state.mode = loss.mode;
  state.how = describe(loss);
  state.log_entries = loss.at;
  state.recorded = recorded;
  return state;
}

Status CrashChecker::examine(const PowerLoss& loss, std::uint64_t seed) {
  sim::Random random(seed);
  const bool recorded_too = random.percent(kAgainPercent);
  State state = state_at(loss, recorded_too);
  if (!recorded_too) {
    const auto unrecorded = [this](const PowerLoss& at) {
      return bed_.mount_unrecorded(kind_, at);
    };
    return mount_and_check(state, loss, unrecorded, unrecorded, random);
  }
  const auto recorded = [this](const PowerLoss& at) { return bed_.mount_crashed(kind_, at); };
  ONCELOG_TRY(mount_and_check(state, loss, recorded, recorded, random));
  const std::uint64_t depth = 1 + random.below(kDepthMax);
  for (std::uint64_t i = 0; i < depth && state.served; ++i) {
    ONCELOG_TRY_ASSIGN(const std::size_t entries, bed_.control().log_size(Which::kState));
    const PowerLoss again{random.below(entries + 1), draw_mode(random), random.below(1'000'000), 0};
    ONCELOG_TRY(crash_again(state, again, random));
  }
  return {};
}

Status CrashChecker::examine(const std::vector<PowerLoss>& losses, const std::string& copy_to) {
  sim::Random random(0);
  if (losses.size() == 1) copy_to_ = copy_to;
  const PowerLoss& first = losses.front();
  State state = state_at(first, true);
  const auto recorded = [this](const PowerLoss& at) { return bed_.mount_crashed(kind_, at); };
  ONCELOG_TRY(mount_and_check(state, first, recorded, recorded, random));
  for (std::size_t i = 1; i < losses.size() && state.served; ++i) {
    if (i + 1 == losses.size()) copy_to_ = copy_to;
    ONCELOG_TRY(crash_again(state, losses[i], random));
  }
  return {};
}

Status CrashChecker::crash_again(State& state, const PowerLoss& loss, sim::Random& random) {
  // After a complete recovery, readers may have seen its result.
  if (loss.at >= state.served_at) {
    state.history.settle(state.recovered, Crash::kPower);
    state.txns = state.txns_recovered;
  }
  state.how += ", then " + describe(loss);
  state.in_recovery = true;
  state.mode = loss.mode;
  return mount_and_check(
      state, loss, [this](const PowerLoss& at) { return bed_.mount_crashed_again(kind_, at); },
      [this](const PowerLoss& at) { return bed_.remount_crashed_again(kind_, at); }, random);
}

Status CrashChecker::mount_and_check(State& state, const PowerLoss& loss, const MountCrashed& mount,
                                     const MountCrashed& again, sim::Random& random) {
  Result<Mounted> mounted = mount(loss);
  if (!mounted.ok() && loss.sector_bytes == 0) {
    PowerLoss larger = loss;
    larger.sector_bytes = kSectorBytesMax;
    Result<Mounted> other = again(larger);
    if (other.ok()) {
      Report report;
      report.file_system = kind_;
      report.counts.torn_unmountable = 1;
      sink_(std::move(report));
      state.how += " sectors " + std::to_string(kSectorBytesMax);
      return recover_and_check(state, std::move(other), random);
    }
  }
  return recover_and_check(state, std::move(mounted), random);
}

Status CrashChecker::recover_and_check(State& state, Result<Mounted> mounted, sim::Random& random) {
  Report report;
  report.file_system = kind_;
  state.served = false;
  if (!mounted.ok()) {
    report.counts.unmountable = 1;
    report.failure = Failure{
        kind_, seed_, state.how, "unmountable", to_string(mounted.error()), {}, state.log_entries};
    sink_(std::move(report));
    return {};
  }
  if (!copy_to_.empty()) {
    std::error_code error;
    std::filesystem::copy(mounted->directory(), copy_to_, std::filesystem::copy_options::recursive,
                          error);
    if (error) return os_error(error.value(), "cannot copy the state's files", copy_to_);
    copy_to_.clear();
  }
  check(state, mounted->directory(), random, report);
  sink_(std::move(report));
  return mounted->unmount();
}

void CrashChecker::check(State& state, const std::string& directory, sim::Random& random,
                         Report& report) {
  std::vector<Violation> violations;
  const auto io =
      small_io(random.percent(kUringPercent) ? IoBackend::kAutomatic : IoBackend::kPosix);
  if (!io.ok()) {
    report.problem = to_string(io.error());
    return;
  }
  report.counts.recoveries = 1;
  if (has_transactions(seed_)) {
    check_txns(state, directory, *io, random, report, violations);
  } else {
    check_logs(state, directory, *io, random, report, violations);
  }
  report.counts.states = 1;
  report.counts.by_mode[static_cast<std::size_t>(state.mode)] = 1;
  report.counts.in_recovery = state.in_recovery ? 1 : 0;
  if (violations.empty()) return;
  report.counts.violated = 1;
  report.counts.violations = violations.size();
  const Violation& first = violations.front();
  report.failure = Failure{kind_,
                           seed_,
                           state.how,
                           std::string(to_string(first.invariant)),
                           "t-" + std::to_string(first.log) + ": " + first.what,
                           {},
                           state.log_entries};
}

void CrashChecker::check_logs(State& state, const std::string& directory,
                              const std::shared_ptr<Io>& io, sim::Random& random, Report& report,
                              std::vector<Violation>& violations) {
  const Swarm swarm = draw_disk_swarm(seed_, directory);
  report.counts.journal_states = swarm.commit == CommitStrategy::kSharedJournal ? 1 : 0;
  const bool broker = random.percent(kBrokerPercent);
  // Kafka refuses a directory with a guard. Without one, it must find all the data.
  const bool replay_first = kafka::has_journal_guard(io->files(), swarm.data_dirs);
  if (broker && !replay_first) check_broker(state, *io, report.counts.checks, violations);
  {
    Workload workload(swarm, state.history, {});
    const Status opened = workload.open(io);
    if (!opened.ok()) {
      violations.push_back({Invariant::kDoesNotOpen, 0, "the store: " + to_string(opened.error())});
    } else {
      CheckResult result = check_.run(workload.logs(), workload.errors(), state.history, {});
      report.counts.acked_checked = result.acknowledged_checked;
      report.counts.checks.add(result.checks);
      violations.insert(violations.end(), result.violations.begin(), result.violations.end());
      state.recovered = std::move(result.logs);
      note_served(state, violations);
    }
  }
  if (broker && replay_first && violations.empty())
    check_broker(state, *io, report.counts.checks, violations);
  if (!state.served || !random.percent(kReopenPercent)) return;
  check_reopened(state, swarm, report.counts.checks, violations);
  ++report.counts.recoveries;
}

void CrashChecker::check_txns(State& state, const std::string& directory,
                              const std::shared_ptr<Io>& io, sim::Random& random, Report& report,
                              std::vector<Violation>& violations) {
  constexpr int kSteps = 12;
  state.txns_recovered = state.txns;
  const TxnRecovery recovery{io, directory, random.next(), state.recorded ? 0 : kSteps};
  TxnRunResult result = recover_transactions(recovery, state.txns_recovered);
  report.counts.checks.add(result.checks);
  for (auto& failure : result.violations)
    violations.push_back(std::move(failure.violation));
  report.counts.acked_checked = state.txns_recovered.values();
  report.counts.txn_states = 1;
  if (commit_strategy_of(seed_) == CommitStrategy::kSharedJournal)
    report.counts.journal_states = report.counts.txn_journal_states = 1;
  note_served(state, violations);
}

void CrashChecker::note_served(State& state, const std::vector<Violation>& violations) {
  const Result<std::size_t> entries = bed_.control().log_size(Which::kState);
  state.served = entries.ok() && violations.empty();
  state.served_at = entries.ok() ? *entries : 0;
}

/// REQUIRES: no store has the directories open.
void CrashChecker::check_broker(State& state, Io& io, CheckCounts& checks,
                                std::vector<Violation>& violations) {
  const Swarm swarm = draw_disk_swarm(seed_, bed_.state_directory());
  const BrokerOptions options = broker_options_of(swarm.logs, Crash::kPower, io.clock().wall_ms());
  for (Violation& violation :
       broker_.run(io.files(), swarm.data_dirs, state.history, options, checks))
    violations.push_back(std::move(violation));
}

/// A second recovery must change nothing.
void CrashChecker::check_reopened(const State& state, const Swarm& swarm, CheckCounts& checks,
                                  std::vector<Violation>& violations) {
  History served = state.history;
  served.settle(state.recovered, Crash::kPower);
  const auto io = small_io(IoBackend::kPosix);
  Workload workload(swarm, served, {});
  const Status opened = io.ok() ? workload.open(*io) : io.status();
  if (!opened.ok()) {
    violations.push_back(
        {Invariant::kDoesNotOpen, 0, "reopening the store: " + to_string(opened.error())});
    return;
  }
  CheckOptions options;
  options.crash = Crash::kProcess;
  const CheckResult result = check_.run(workload.logs(), workload.errors(), served, options);
  checks.add(result.checks);
  for (const Violation& violation : result.violations)
    violations.push_back({violation.invariant, violation.log, "opened again: " + violation.what});
}

}  // namespace oncelog::torture::disk
