// One seed's directory and its lives, each of which is ended by SIGKILL at some moment.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/sim/random.h"
#include "tools/torture/kill/estate.h"
#include "tools/torture/kill/life.h"
#include "tools/torture/kill/messages.h"

namespace oncelog::torture {

struct KillTally {
  std::uint64_t kills = 0;  ///< processes that SIGKILL ended; the next four say where
  std::uint64_t in_recovery = 0;
  std::uint64_t in_load = 0;
  std::uint64_t in_close = 0;
  std::uint64_t clean_closes = 0;  ///< lives that ended by themselves
  std::uint64_t worlds = 0;
  std::uint64_t recoveries = 0;             ///< complete ones
  std::uint64_t states = 0;                 ///< recovered after a kill, and every promise checked
  std::uint64_t states_after_recovery = 0;  ///< of those: killed in recovery before
  std::uint64_t own_thread = 0;             ///< of those: driven by the store's own thread
  std::uint64_t shared_journal = 0;         ///< of those: with that commit strategy
  std::uint64_t acknowledged_checked = 0;
  std::uint64_t violations = 0;
  std::uint64_t open_txn = 0;        ///< states
  std::uint64_t three_segments = 0;  ///< states
  /// Directories with a coordinator, the kills of their processes, and the transactions. Counted
  /// nowhere else.
  std::uint64_t txn_worlds = 0;
  std::uint64_t txn_kills = 0;
  std::uint64_t txn_journal_kills = 0;  ///< of those kills: with the shared journal
  std::uint64_t transactions = 0;
  CheckCounts checks;

  void add(const KillTally& other);
};

/// How a world met its end.
struct Broken {
  Violation violation;
  std::string how;  ///< which life, and the kills before
};

/// Forks; so the calling process has no thread. The directory is there and empty.
class KillWorld {
 public:
  KillWorld(std::uint64_t seed, const std::string& directory, Channel& channel, KillTally& tally,
            Tell tell);

  /// One life until it is killed or ends. False when a promise was broken.
  bool live_once();
  const std::vector<Broken>& broken() const { return broken_; }
  /// Everything that was said, in words; a line for each life too.
  void write_trace(const std::string& path) const;
  /// The same as JSON lines.
  void write_history(const std::string& path) const;
  /// The checks of responses over all lives. `tally` has the checks of recovered logs.
  const CheckCounts& response_checks() const { return history_.checks(); }

 private:
  enum class Moment : std::uint8_t { kRecovery, kLoad, kClose, kNever };
  struct Said {
    bool recovered = false;
    bool closed = false;
    bool broken = false;
  };
  /// How far a life got, and how it ended.
  struct End {
    bool serving = false;
    bool closing = false;
    bool stuck = false;
    int status = 0;  ///< of waitpid
  };

  LifePlan draw_plan(Moment moment);
  Result<End> run(const LifePlan& plan, Moment moment);
  Said fold(Crash crash);
  void settle(const Recovered& recovered, Crash crash);
  void count_kill(const End& end);
  void note(std::string line);
  void broke(Violation violation);

  Swarm swarm_;
  sim::Random random_;
  Channel& channel_;
  KillTally& tally_;
  Tell tell_;
  History history_;
  Estate estate_;
  Crash crash_ = Crash::kNone;  ///< since everything was last served
  bool killed_in_recovery_ = false;
  std::uint64_t life_ = 0;
  std::chrono::nanoseconds opening_{std::chrono::milliseconds(10)};  ///< about, of a life
  std::chrono::nanoseconds closing_{std::chrono::milliseconds(3)};
  std::vector<Broken> broken_;
  /// The trace: events, and in front of event `at` a line.
  std::vector<Event> events_;
  std::vector<std::pair<std::size_t, std::string>> lines_;
};

}  // namespace oncelog::torture
