// The way of one crash state on a real file system: mount, recover, check, and cut the power again.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "storage/sim/random.h"
#include "tools/torture/check/broker_check.h"
#include "tools/torture/check/check.h"
#include "tools/torture/disk/recording.h"
#include "tools/torture/disk/report.h"
#include "tools/torture/disk/rig.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture::disk {

/// LIFETIME  borrows rig and recording. THREADS  one.
class Examiner {
 public:
  using ReportSink = std::function<void(Report)>;
  Examiner(Rig& rig, FileSystemKind kind, std::uint64_t seed, Recording& recording,
           ReportSink sink);

  /// Reports what it counts and finds. Errors are those of the machinery, not of the state.
  /// `seed`: of what is done to the state beyond the cut.
  Status examine(const Cut& cut, std::uint64_t seed);
  /// The first cut, and each further one of what the recovery of the state before wrote.
  /// The files of the last one are copied to `copy_to` before it is recovered, unless that is
  /// empty.
  Status examine(const std::vector<Cut>& cuts, const std::string& copy_to);

 private:
  /// What a state is compared with, and what its recovery came to.
  struct State {
    History history;
    TxnHistory txns;
    CutMode mode = CutMode::kDrop;  ///< of the last cut
    std::string how = {};
    bool in_recovery = false;
    bool served = false;
    std::size_t served_at = 0;  ///< of the state's own log: its recovery was done then
    std::vector<RecoveredLog> recovered = {};
    TxnHistory txns_recovered = {};
    bool recorded = false;  ///< the power may go again: nothing new is written to it
  };
  State state_at(const Cut& cut, bool recorded);
  using MountCut = std::function<Result<Mounted>(const Cut&)>;
  /// Mounts, recovers and checks. Where tearing at 512 bytes keeps a state from being mounted, it
  /// is torn at 4 KiB instead, by `again`: super blocks are of several small sectors, and no file
  /// system here survives that only one of them was written.
  Status mount_and_check(State& state, const Cut& cut, const MountCut& mount, const MountCut& again,
                         sim::Random& random);
  Status recover_and_check(State& state, Result<Mounted> mounted, sim::Random& random);
  void check(State& state, const std::string& directory, sim::Random& random, Report& report);
  void check_logs(State& state, const std::string& directory, const std::shared_ptr<Io>& io,
                  sim::Random& random, Report& report, std::vector<Violation>& violations);
  void check_txns(State& state, const std::string& directory, const std::shared_ptr<Io>& io,
                  sim::Random& random, Report& report, std::vector<Violation>& violations);
  void note_served(State& state, const std::vector<Violation>& violations);
  void check_broker(State& state, Io& io, CheckCounts& checks, std::vector<Violation>& violations);
  void check_reopened(const State& state, const Swarm& swarm, CheckCounts& checks,
                      std::vector<Violation>& violations);
  Status cut_again(State& state, const Cut& cut, sim::Random& random);

  Rig& rig_;
  FileSystemKind kind_;
  std::uint64_t seed_;
  Recording& recording_;
  ReportSink sink_;
  std::string copy_to_;  ///< of the next state
  RecoveryCheck check_;
  BrokerCheck broker_;
};

}  // namespace oncelog::torture::disk
