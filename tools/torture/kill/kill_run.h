// One seed of `torture kill`: a series of writer processes on one directory.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/sim/random.h"
#include "tools/torture/check/tally.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/kill/client_tracker.h"
#include "tools/torture/kill/writer_process.h"

namespace oncelog::torture {

struct KillTally {
  std::uint64_t kills = 0;  ///< by SIGKILL; the next three count them by phase
  std::uint64_t in_recovery = 0;
  std::uint64_t in_load = 0;
  std::uint64_t in_close = 0;
  std::uint64_t clean_closes = 0;  ///< processes that were not killed
  std::uint64_t directories = 0;
  std::uint64_t recoveries = 0;             ///< complete ones
  std::uint64_t states = 0;                 ///< recovered after a kill, and checked
  std::uint64_t states_after_recovery = 0;  ///< of those: killed in recovery before
  std::uint64_t own_thread = 0;             ///< of those: driven by the store's own thread
  std::uint64_t shared_journal = 0;         ///< of those: with that commit strategy
  std::uint64_t acknowledged_checked = 0;
  std::uint64_t violations = 0;
  std::uint64_t open_txn = 0;        ///< states
  std::uint64_t three_segments = 0;  ///< states
  /// Directories with a coordinator, the kills of their processes, and the transactions. Counted
  /// nowhere else.
  std::uint64_t txn_directories = 0;
  std::uint64_t txn_kills = 0;
  std::uint64_t txn_journal_kills = 0;  ///< of those kills: with the shared journal
  std::uint64_t transactions = 0;
  CheckCounts checks;

  void add(const KillTally& other);
};

/// REQUIRES: the calling process has one thread, and the directory exists and is empty.
class KillRun {
 public:
  KillRun(std::uint64_t seed, const std::string& directory, KillTally& tally, EventFilter filter);

  /// Runs one process until it is killed or exits. Returns false after a violation.
  bool run_next_process();
  const std::vector<Failure>& violations() const { return violations_; }
  /// Writes all events as text, with the start and end of each process.
  void write_trace(const std::string& path) const;
  /// The same as JSON lines.
  void write_history(const std::string& path) const;
  /// The checks of responses in all processes. `tally` has the checks of recovered logs.
  const CheckCounts& response_checks() const { return history_.checks(); }

 private:
  enum class KillPoint : std::uint8_t { kRecovery, kLoad, kClose, kNever };
  /// How far a process got, and how it ended.
  struct Outcome {
    Phase phase = Phase::kRecovering;
    bool recovered = false;
    bool stuck = false;
    ExitStatus status;
  };

  WriterPlan draw_plan(KillPoint kill_point);
  Result<Outcome> run(const WriterPlan& plan, KillPoint kill_point);
  void handle(WriterMessage& message, Outcome& end);
  void settle(const Recovered& recovered, Crash crash);
  void note(std::string line);
  void add_violation(Violation violation);

  Swarm swarm_;
  sim::Random random_;
  KillTally& tally_;
  EventFilter filter_;
  History history_;
  ClientTracker clients_;
  Crash crash_ = Crash::kNone;  ///< how the previous process ended
  bool killed_in_recovery_ = false;
  std::uint64_t generation_ = 0;
  std::chrono::nanoseconds opening_{std::chrono::milliseconds(10)};  ///< the usual duration
  std::chrono::nanoseconds closing_{std::chrono::milliseconds(3)};
  std::vector<Failure> violations_;
  /// The trace: events, and lines with the index of the event that they precede.
  std::vector<Event> events_;
  std::vector<std::pair<std::size_t, std::string>> lines_;
};

}  // namespace oncelog::torture
