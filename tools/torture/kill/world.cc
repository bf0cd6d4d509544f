// Lives of a world, their moments of death, and the history folded from what they said.
#include "tools/torture/kill/world.h"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <utility>

#include "tools/torture/check/history_writer.h"
#include "tools/torture/check/packed.h"
#include "tools/torture/kill/child.h"
#include "tools/torture/sim/describe.h"

namespace oncelog::torture {
namespace {

using Nanoseconds = std::chrono::nanoseconds;
using ChildClock = Child::Clock;

constexpr std::uint64_t kRecoveryPercent = 20;
constexpr std::uint64_t kClosePercent = 12;
constexpr std::uint64_t kNeverPercent = 5;
constexpr std::uint64_t kOwnThreadPercent = 35;
constexpr std::uint64_t kPosixPercent = 5;
constexpr Nanoseconds kLoadMax = std::chrono::milliseconds(30);
constexpr std::uint64_t kOperationsToClose = 40;
/// A life that says nothing for so long hangs.
constexpr auto kStuckAfter = std::chrono::seconds(30);

/// Follows what is measured, slowly.
Nanoseconds average(Nanoseconds before, Nanoseconds now) {
  return (before * 7 + now) / 8;
}

bool was_killed(int status) {
  return WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
}

}  // namespace

void KillTally::add(const KillTally& other) {
  kills += other.kills;
  in_recovery += other.in_recovery;
  in_load += other.in_load;
  in_close += other.in_close;
  clean_closes += other.clean_closes;
  worlds += other.worlds;
  recoveries += other.recoveries;
  states += other.states;
  states_after_recovery += other.states_after_recovery;
  own_thread += other.own_thread;
  shared_journal += other.shared_journal;
  acknowledged_checked += other.acknowledged_checked;
  violations += other.violations;
  open_txn += other.open_txn;
  three_segments += other.three_segments;
  txn_worlds += other.txn_worlds;
  txn_kills += other.txn_kills;
  txn_journal_kills += other.txn_journal_kills;
  transactions += other.transactions;
  checks.add(other.checks);
}

KillWorld::KillWorld(std::uint64_t seed, const std::string& directory, Channel& channel,
                     KillTally& tally, Tell tell)
    : swarm_(draw_swarm(seed)),
      random_(seed ^ 0x6B696C6CU),
      channel_(channel),
      tally_(tally),
      tell_(std::move(tell)),
      history_(swarm_.logs.size()),
      estate_(swarm_.logs) {
  ++tally_.worlds;
  for (std::string& root : swarm_.data_dirs)
    root = directory + "/" + root;
  if (random_.percent(kOwnThreadPercent)) swarm_.driver = Driver::kOwnThread;
  note(describe(swarm_));
  for (std::size_t log = 0; log < swarm_.logs.size(); ++log) {
    Event event;
    event.kind = Event::Kind::kOpened;
    event.log = static_cast<LogNumber>(log);
    event.durability = swarm_.logs[log].durability;
    event.visibility = swarm_.logs[log].effective_visibility();
    history_.record(event);
  }
}

LifePlan KillWorld::draw_plan(Moment moment) {
  LifePlan plan;
  plan.seed = random_.next();
  plan.crash = crash_;
  if (moment == Moment::kClose || moment == Moment::kNever)
    plan.operations = random_.below(kOperationsToClose);
  plan.backend = random_.percent(kPosixPercent) ? IoBackend::kPosix : IoBackend::kUring;
  plan.tell = tell_;
  return plan;
}

bool KillWorld::live_once() {
  const std::uint64_t dice = random_.below(100);
  Moment moment = Moment::kLoad;
  if (dice < kRecoveryPercent) {
    moment = Moment::kRecovery;
  } else if (dice < kRecoveryPercent + kClosePercent) {
    moment = Moment::kClose;
  } else if (dice < kRecoveryPercent + kClosePercent + kNeverPercent) {
    moment = Moment::kNever;
  }
  const LifePlan plan = draw_plan(moment);
  ++life_;
  note("life " + std::to_string(life_) + " begins");
  channel_.clear();
  const Result<End> ran = run(plan, moment);
  if (!ran.ok()) {
    broke({Invariant::kDoesNotOpen, 0, to_string(ran.error())});
    return false;
  }
  const End& end = *ran;
  const Said said = fold(plan.crash);
  if (said.recovered) crash_ = Crash::kNone;
  const bool killed = was_killed(end.status);
  note(std::string(killed ? "killed" : "ended") + " in " +
       (end.closing ? "close" : (end.serving ? "load" : "recovery")));
  if (killed) count_kill(end);
  const bool ended_well = WIFEXITED(end.status) && WEXITSTATUS(end.status) == 0 && said.closed;
  if (ended_well) ++tally_.clean_closes;
  if (!ended_well) crash_ = Crash::kProcess;
  killed_in_recovery_ = killed && !said.recovered;
  if (end.stuck) broke({Invariant::kDoesNotOpen, 0, "the process hangs"});
  if (!killed && !ended_well && !said.broken) {
    broke({Invariant::kDoesNotOpen, 0,
           WIFSIGNALED(end.status)
               ? "the process was killed by signal " + std::to_string(WTERMSIG(end.status))
               : "the process exited with " + std::to_string(WEXITSTATUS(end.status))});
  }
  return broken_.empty();
}

Result<KillWorld::End> KillWorld::run(const LifePlan& plan, Moment moment) {
  const Carried carried = estate_.next_life();
  const auto start = ChildClock::now();
  ONCELOG_TRY_ASSIGN(Child child, Child::start([&](int bell) {
                       return live(swarm_, history_, carried, plan, channel_, bell);
                     }));
  const auto random_below = [this](Nanoseconds end) {
    return Nanoseconds(random_.below(static_cast<std::uint64_t>(end.count()) + 1));
  };
  End end;
  bool doomed = moment == Moment::kRecovery;
  auto deadline = doomed ? start + random_below(opening_ * 3 / 2) : start + kStuckAfter;
  auto close_began = start;
  while (true) {
    char ring = 0;
    const Child::Heard heard = child.listen(deadline, ring);
    if (heard == Child::Heard::kGone) break;
    if (heard == Child::Heard::kSilence) {
      end.stuck = !doomed;
      child.kill();
      break;
    }
    if (ring == kServing) {
      end.serving = true;
      opening_ = average(opening_, ChildClock::now() - start);
    } else if (ring == kClosing) {
      end.closing = true;
      close_began = ChildClock::now();
    }
    const bool now = (moment == Moment::kLoad && ring == kServing) ||
                     (moment == Moment::kClose && ring == kClosing);
    if (now) {
      doomed = true;
      deadline =
          ChildClock::now() + random_below(moment == Moment::kLoad ? kLoadMax : closing_ * 5 / 4);
    }
  }
  end.status = child.wait();
  if (end.closing && !was_killed(end.status))
    closing_ = average(closing_, ChildClock::now() - close_began);
  return end;
}

void KillWorld::count_kill(const End& end) {
  ++tally_.kills;
  ++(end.closing ? tally_.in_close : (end.serving ? tally_.in_load : tally_.in_recovery));
}

KillWorld::Said KillWorld::fold(Crash crash) {
  Said said;
  for (const Frame& frame : channel_.frames()) {
    switch (frame.kind) {
      case FrameKind::kEvent: {
        const std::optional<Event> event = decode(frame.payload);
        if (!event) break;
        events_.push_back(*event);
        const std::size_t broken = history_.broken().size();
        history_.record(*event);
        estate_.follow(*event);
        for (std::size_t i = broken; i < history_.broken().size(); ++i)
          broke(history_.broken()[i]);
        break;
      }
      case FrameKind::kCopy: {
        auto [log, copy] = decode_copy(frame.payload);
        estate_.keep(log, std::move(copy));
        break;
      }
      case FrameKind::kRecovered:
        settle(decode_recovered(frame.payload), crash);
        said.recovered = true;
        break;
      case FrameKind::kViolation:
        broke(decode_violation(frame.payload));
        said.broken = true;
        break;
      case FrameKind::kClosed:
        said.closed = true;
        break;
      case FrameKind::kChecked:
        tally_.checks.add(PackReader(frame.payload).value<CheckCounts>());
        break;
      case FrameKind::kCall:
      case FrameKind::kAnswer:
        break;
    }
  }
  return said;
}

void KillWorld::settle(const Recovered& recovered, Crash crash) {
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

void KillWorld::note(std::string line) {
  lines_.emplace_back(events_.size(), std::move(line));
}

void KillWorld::broke(Violation violation) {
  ++tally_.violations;
  note("BROKEN " + std::string(to_string(violation.invariant)) + " t-" +
       std::to_string(violation.log) + ": " + violation.what);
  constexpr std::size_t kBrokenMax = 20;
  if (broken_.size() < kBrokenMax) {
    broken_.push_back({std::move(violation), "life " + std::to_string(life_) + ", killed " +
                                                 std::to_string(tally_.kills) + " times"});
  }
}

void KillWorld::write_history(const std::string& path) const {
  std::ofstream out(path);
  HistoryWriter history(out, "kill", swarm_.seed);
  auto line = lines_.begin();
  for (std::size_t at = 0; at <= events_.size(); ++at) {
    for (; line != lines_.end() && line->first == at; ++line)
      history.note(line->second);
    if (at < events_.size()) history.event(events_[at]);
  }
  for (const Broken& broken : broken_)
    history.violation(broken.violation, broken.how);
}

void KillWorld::write_trace(const std::string& path) const {
  std::ofstream out(path);
  auto line = lines_.begin();
  for (std::size_t at = 0; at <= events_.size(); ++at) {
    for (; line != lines_.end() && line->first == at; ++line)
      out << line->second << '\n';
    if (at < events_.size()) out << "  " << describe(events_[at]) << '\n';
  }
}

}  // namespace oncelog::torture
