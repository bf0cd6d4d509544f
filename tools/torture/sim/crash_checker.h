// Derives crash states from a crash point of the log workload, and recovers and checks them.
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
#include "tools/torture/harness/machine.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture {

/// A store and its logs after recovery.
struct OpenStore {
  std::shared_ptr<Store> store;
  std::vector<std::shared_ptr<Log>> logs;  ///< null if it failed with the error in `errors`
  std::vector<Error> errors;
};
Result<OpenStore> open_store_and_logs(const Swarm& swarm, const std::vector<LogOptions>& options,
                                      std::shared_ptr<Io> io);

/// A point of a run at which a crash is tried.
struct CrashPoint {
  std::shared_ptr<SimDisk> disk;  ///< a clone
  std::shared_ptr<const History> history;
  std::shared_ptr<const std::vector<LogOptions>> options;
  std::shared_ptr<const SimDisk> earlier;  ///< the disk some time ago; may be null
  Crash crashed = Crash::kNone;            ///< the crash from which the run is still recovering
  std::int64_t wall_ms = 0;
  std::uint64_t operations = 0;  ///< completed by the run so far
  FaultSet faults;               ///< that hit this process
  bool in_swap = false;          ///< compaction is renaming its output
  std::uint64_t seed = 0;        ///< for all draws about this point
};

class CrashChecker {
 public:
  using Trace = std::function<void(const std::string&)>;

  /// `swarm` and `tally` outlive it. `wrap` and `trace` may be empty.
  CrashChecker(const Swarm& swarm, Tally& tally, WrapIo wrap, Trace trace)
      : swarm_(swarm), tally_(tally), wrap_(std::move(wrap)), trace_(std::move(trace)) {}

  void examine(const CrashPoint& point);
  /// Records violations in the run itself.
  void note(const std::vector<Violation>& violations, const std::string& how);
  /// Counts a state that was recovered and checked elsewhere.
  void count(const CheckResult& result, const CrashPoint& point, Crash crash, bool in_recovery);
  /// Of everything that was found, for the trace hash.
  std::uint64_t hash() const { return hash_; }

 private:
  /// A crash state, and what has happened to it so far.
  struct State {
    const CrashPoint* point = nullptr;
    std::shared_ptr<SimDisk> disk;
    Crash crash = Crash::kPower;
    FaultSet faults;
    bool in_recovery = false;
    std::uint32_t corrupted = 0;  ///< one bit per corrupted log, which must report any loss
    std::string how;
  };

  void inject_crash(State& state, sim::Random& random) const;
  bool needs_replay(const State& state) const;
  void crash_in_recovery(State& state, sim::Random& random);
  void recover_in_outage(State& state, sim::Random& random);
  void recover_and_check(State& state, sim::Random& random);
  void excuse_damage(const State& state, const OpenStore& recovered_store,
                     const std::shared_ptr<SimDisk>& before, CheckResult& result);
  void crash_again(State& state, OpenStore recovered_store, const History& served,
                   sim::Random& random);
  void check_again(State& state, const History& served, sim::Random& random);
  void check_broker(const State& state, const History& history, sim::Random& random);
  void follow_up(State& state, OpenStore& recovered_store, History& history, sim::Random& random);
  /// A machine with the state's disk and a new process.
  std::unique_ptr<Machine> boot(const State& state, sim::Random& random,
                                std::shared_ptr<FaultPlan> faults = nullptr) const;
  Result<OpenStore> open(const State& state, const Machine& machine);
  void check_no_journal_lost(const State& state);
  void report(const std::vector<Violation>& violations, const State& state);

  const Swarm& swarm_;
  Tally& tally_;
  WrapIo wrap_;
  Trace trace_;
  RecoveryCheck check_;
  BrokerCheck broker_;
  std::uint64_t hash_ = 0;
};

}  // namespace oncelog::torture
