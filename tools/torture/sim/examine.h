// Turns one moment of a run into crash states, recovers each and checks every promise.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/sim.h"
#include "oncelog/store.h"

#include "storage/sim/random.h"
#include "tools/torture/check/broker_check.h"
#include "tools/torture/check/check.h"
#include "tools/torture/check/fault_kind.h"
#include "tools/torture/check/history.h"
#include "tools/torture/check/tally.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture {

/// A store and its logs as a recovery left them.
struct World {
  std::shared_ptr<Store> store;
  std::vector<std::shared_ptr<Log>> logs;  ///< null: refused, for the reason in `errors`
  std::vector<Error> errors;
};
Result<World> open_world(const Swarm& swarm, const std::vector<LogOptions>& options,
                         std::shared_ptr<Io> io);

/// A point of a run at which a crash is tried.
struct Moment {
  std::shared_ptr<SimDisk> disk;  ///< a clone
  std::shared_ptr<const History> history;
  std::shared_ptr<const std::vector<LogOptions>> options;
  std::shared_ptr<const SimDisk> earlier;  ///< the disk some time ago; may be null
  Crash crashed = Crash::kNone;            ///< already, with nothing served since: in recovery
  std::int64_t wall_ms = 0;
  std::uint64_t operations = 0;  ///< of the run, before
  FaultSet faults;               ///< of this life
  bool in_swap = false;          ///< compaction is renaming its output
  std::uint64_t seed = 0;        ///< of everything that is drawn about it
};

class Examiner {
 public:
  using Trace = std::function<void(const std::string&)>;

  using Wrap = std::function<std::shared_ptr<Io>(std::shared_ptr<Io>)>;

  /// `swarm` and `tally` outlive it. `wrap` and `trace` may be empty.
  Examiner(const Swarm& swarm, Tally& tally, Wrap wrap, Trace trace)
      : swarm_(swarm), tally_(tally), wrap_(std::move(wrap)), trace_(std::move(trace)) {}

  void examine(const Moment& moment);
  /// What checks found about the run itself.
  void note(const std::vector<Violation>& violations, const std::string& how);
  /// Counts a state that was recovered and checked elsewhere.
  void count(const CheckResult& result, const Moment& moment, Crash crash, bool in_recovery);
  /// Of everything that was found, for the trace hash.
  std::uint64_t hash() const { return hash_; }

 private:
  /// One crash state on its way.
  struct State {
    const Moment* moment = nullptr;
    std::shared_ptr<SimDisk> disk;
    Crash crash = Crash::kPower;
    FaultSet faults;
    bool in_recovery = false;
    std::uint32_t corrupted = 0;  ///< logs of which the disk lies: a loss must be told
    std::string how;
  };

  void cut(State& state, sim::Random& random) const;
  bool needs_replay(const State& state) const;
  void crash_in_recovery(State& state, sim::Random& random);
  void recover_in_outage(State& state, sim::Random& random);
  void recover_and_check(State& state, sim::Random& random);
  void excuse_damage(const State& state, const World& world, const std::shared_ptr<SimDisk>& before,
                     CheckResult& result);
  void crash_again(State& state, World world, const History& served, sim::Random& random);
  void check_again(State& state, const History& served, sim::Random& random);
  void check_broker(const State& state, const History& history, sim::Random& random);
  void follow_up(State& state, World& world, History& history, sim::Random& random);
  std::shared_ptr<SimIo> process_on(const State& state, sim::Random& random) const;
  Result<World> open(const State& state, std::shared_ptr<Io> io);
  void report(const std::vector<Violation>& violations, const State& state);

  const Swarm& swarm_;
  Tally& tally_;
  Wrap wrap_;
  Trace trace_;
  RecoveryCheck check_;
  BrokerCheck broker_;
  std::uint64_t hash_ = 0;
};

}  // namespace oncelog::torture
