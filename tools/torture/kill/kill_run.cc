// Starts and kills the processes of a seed, and builds the history from their messages.
#include "tools/torture/kill/kill_run.h"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <utility>
#include <variant>

#include "tools/torture/check/history_writer.h"
#include "tools/torture/sim/describe.h"

namespace oncelog::torture {
namespace {

using Nanoseconds = std::chrono::nanoseconds;
using ChildClock = Channel::Clock;

constexpr std::uint64_t kRecoveryPercent = 20;
constexpr std::uint64_t kClosePercent = 12;
constexpr std::uint64_t kNeverPercent = 5;
constexpr std::uint64_t kOwnThreadPercent = 35;
constexpr std::uint64_t kPosixPercent = 5;
constexpr Nanoseconds kLoadMax = std::chrono::milliseconds(30);
constexpr std::uint64_t kOperationsToClose = 40;
/// A process that takes longer than this hangs.
constexpr auto kStuckAfter = std::chrono::seconds(30);

/// A moving average.
Nanoseconds average(Nanoseconds before, Nanoseconds now) {
  return (before * 7 + now) / 8;
}

}  // namespace

void KillTally::add(const KillTally& other) {
  kills += other.kills;
  in_recovery += other.in_recovery;
  in_load += other.in_load;
  in_close += other.in_close;
  clean_closes += other.clean_closes;
  directories += other.directories;
  recoveries += other.recoveries;
  states += other.states;
  states_after_recovery += other.states_after_recovery;
  own_thread += other.own_thread;
  shared_journal += other.shared_journal;
  acknowledged_checked += other.acknowledged_checked;
  violations += other.violations;
  open_txn += other.open_txn;
  three_segments += other.three_segments;
  txn_directories += other.txn_directories;
  txn_kills += other.txn_kills;
  txn_journal_kills += other.txn_journal_kills;
  transactions += other.transactions;
  checks.add(other.checks);
}

KillRun::KillRun(std::uint64_t seed, const std::string& directory, KillTally& tally,
                 EventFilter filter)
    : swarm_(draw_swarm(seed, directory)),
      random_(seed ^ 0x6B696C6CU),
      tally_(tally),
      filter_(std::move(filter)),
      history_(initial_history(swarm_)),
      clients_(swarm_.logs) {
  ++tally_.directories;
  if (random_.percent(kOwnThreadPercent)) swarm_.driver = Driver::kOwnThread;
  note(describe(swarm_));
}

WriterPlan KillRun::draw_plan(KillPoint kill_point) {
  WriterPlan plan;
  plan.seed = random_.next();
  plan.crash = crash_;
  if (kill_point == KillPoint::kClose || kill_point == KillPoint::kNever)
    plan.operations = random_.below(kOperationsToClose);
  plan.backend = random_.percent(kPosixPercent) ? IoBackend::kPosix : IoBackend::kUring;
  plan.filter = filter_;
  return plan;
}

bool KillRun::run_next_process() {
  const std::uint64_t dice = random_.below(100);
  KillPoint kill_point = KillPoint::kLoad;
  if (dice < kRecoveryPercent) {
    kill_point = KillPoint::kRecovery;
  } else if (dice < kRecoveryPercent + kClosePercent) {
    kill_point = KillPoint::kClose;
  } else if (dice < kRecoveryPercent + kClosePercent + kNeverPercent) {
    kill_point = KillPoint::kNever;
  }
  const WriterPlan plan = draw_plan(kill_point);
  ++generation_;
  note("process " + std::to_string(generation_) + " starts");
  const Result<Outcome> ran = run(plan, kill_point);
  if (!ran.ok()) {
    add_violation({Invariant::kDoesNotOpen, 0, to_string(ran.error())});
    return false;
  }
  const Outcome& end = *ran;
  const bool killed = end.status.signal == SIGKILL;
  const bool closing = end.phase >= Phase::kClosing;
  const bool serving = end.phase == Phase::kServing;
  note(std::string(killed ? "killed" : "ended") + " in " +
       (closing ? "close" : (serving ? "load" : "recovery")));
  if (killed) {
    ++tally_.kills;
    ++(closing ? tally_.in_close : (serving ? tally_.in_load : tally_.in_recovery));
  }
  const bool ended_well = end.status.ok() && end.phase == Phase::kClosed;
  if (ended_well) ++tally_.clean_closes;
  crash_ = ended_well ? Crash::kNone : Crash::kProcess;
  killed_in_recovery_ = killed && !end.recovered;

  if (end.stuck) add_violation({Invariant::kDoesNotOpen, 0, "the process hangs"});
  if (!killed && !ended_well && violations_.empty())
    add_violation({Invariant::kDoesNotOpen, 0, "the process " + end.status.describe()});
  return violations_.empty();
}

Result<KillRun::Outcome> KillRun::run(const WriterPlan& plan, KillPoint kill_point) {
  const ClientState clients = clients_.next_generation();
  const auto start = ChildClock::now();
  ONCELOG_TRY_ASSIGN(Child child, Child::start([&](const Channel& parent) {
                       return run_writer_process(swarm_, history_, clients, plan, parent);
                     }));
  const auto random_below = [this](Nanoseconds end) {
    return Nanoseconds(random_.below(static_cast<std::uint64_t>(end.count()) + 1));
  };
  Outcome end;
  bool kill_scheduled = kill_point == KillPoint::kRecovery;
  auto deadline = kill_scheduled ? start + random_below(opening_ * 3 / 2) : start + kStuckAfter;
  auto close_began = start;
  WriterMessage message;
  while (true) {
    const Received received = child.channel().receive(message, deadline);
    if (received == Received::kClosed) break;
    if (received == Received::kTimeout || (kill_scheduled && ChildClock::now() >= deadline)) {
      end.stuck = !kill_scheduled;
      child.kill();
      deadline = ChildClock::time_point::max();  // its last messages are still to be read
    }
    if (received == Received::kTimeout) continue;
    const Phase before = end.phase;
    handle(message, end);
    if (end.phase == before || deadline == ChildClock::time_point::max()) continue;
    const auto now = ChildClock::now();
    if (end.phase == Phase::kServing) opening_ = average(opening_, now - start);
    if (end.phase == Phase::kClosing) close_began = now;
    if ((kill_point == KillPoint::kLoad && end.phase == Phase::kServing) ||
        (kill_point == KillPoint::kClose && end.phase == Phase::kClosing)) {
      kill_scheduled = true;
      deadline = now + random_below(kill_point == KillPoint::kLoad ? kLoadMax : closing_ * 5 / 4);
    }
  }
  end.status = child.wait();
  if (end.phase >= Phase::kClosing && end.status.signal != SIGKILL)
    closing_ = average(closing_, ChildClock::now() - close_began);
  return end;
}

void KillRun::handle(WriterMessage& message, Outcome& end) {
  if (const auto* const event = std::get_if<Event>(&message)) {
    events_.push_back(*event);
    const std::size_t known = history_.violations().size();
    history_.record(*event);
    clients_.follow(*event);
    for (std::size_t i = known; i < history_.violations().size(); ++i)
      add_violation(history_.violations()[i]);
  } else if (auto* const copy = std::get_if<ClientState::Copy>(&message)) {
    clients_.keep(copy->log, std::move(copy->sent));
  } else if (const auto* const phase = std::get_if<Phase>(&message)) {
    end.phase = *phase;
  } else if (const auto* const recovered = std::get_if<Recovered>(&message)) {
    settle(*recovered, crash_);
    end.recovered = true;
  } else if (const auto* const violation = std::get_if<Violation>(&message)) {
    add_violation(*violation);
  } else {
    tally_.checks.add(std::get<CheckCounts>(message));
  }
}

void KillRun::settle(const Recovered& recovered, Crash crash) {
  ++tally_.recoveries;
  tally_.acknowledged_checked += recovered.acknowledged_checked;
  if (crash != Crash::kNone) {
    ++tally_.states;
    if (killed_in_recovery_) ++tally_.states_after_recovery;
    if (swarm_.driver == Driver::kOwnThread) ++tally_.own_thread;
    if (swarm_.commit == CommitStrategy::kSharedJournal) ++tally_.shared_journal;
    if (recovered.open_txn) ++tally_.open_txn;
    if (recovered.segments_most >= 3) ++tally_.three_segments;
  }
  const std::vector<RecoveredLog>& logs = recovered.logs;
  history_.settle(logs, crash);
  for (std::size_t n = 0; n < logs.size(); ++n) {
    note("  recovered t-" + std::to_string(n) + ": offsets " + std::to_string(logs[n].log_start) +
         ".." + std::to_string(logs[n].log_end) + ", high watermark " +
         std::to_string(logs[n].high_watermark) + ", last stable " +
         std::to_string(logs[n].last_stable));
  }
}

void KillRun::note(std::string line) {
  lines_.emplace_back(events_.size(), std::move(line));
}

void KillRun::add_violation(Violation violation) {
  ++tally_.violations;
  note("VIOLATION " + std::string(to_string(violation.invariant)) + " t-" +
       std::to_string(violation.log) + ": " + violation.what);
  constexpr std::size_t kViolationsMax = 20;
  if (violations_.size() < kViolationsMax) {
    const std::string how = "process " + std::to_string(generation_) + ", killed " +
                            std::to_string(tally_.kills) + " times";
    violations_.push_back({swarm_.seed, generation_, how, std::move(violation)});
  }
}

void KillRun::write_history(const std::string& path) const {
  std::ofstream out(path);
  HistoryWriter history(out, "kill", swarm_.seed);
  auto line = lines_.begin();
  for (std::size_t at = 0; at <= events_.size(); ++at) {
    for (; line != lines_.end() && line->first == at; ++line)
      history.note(line->second);
    if (at < events_.size()) history.event(events_[at]);
  }
  for (const Failure& failure : violations_)
    history.violation(failure.violation, failure.how);
}

void KillRun::write_trace(const std::string& path) const {
  std::ofstream out(path);
  auto line = lines_.begin();
  for (std::size_t at = 0; at <= events_.size(); ++at) {
    for (; line != lines_.end() && line->first == at; ++line)
      out << line->second << '\n';
    if (at < events_.size()) out << "  " << describe(events_[at]) << '\n';
  }
}

}  // namespace oncelog::torture
