// Mounts, recovers and checks a crash state on a real file system, and may crash it again.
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
#include "tools/torture/disk/test_bed.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture::disk {

/// LIFETIME  borrows the test bed and the recording. THREADS  one.
class CrashChecker {
 public:
  using ReportSink = std::function<void(Report)>;
  CrashChecker(TestBed& bed, FileSystemKind kind, std::uint64_t seed, Recording& recording,
               ReportSink sink);

  /// Sends counts and failures to the sink, and returns only errors of the test setup. `seed`
  /// selects the checks and any further power losses.
  Status examine(const PowerLoss& loss, std::uint64_t seed);
  /// Each power loss after the first interrupts the recovery from the previous one. The files of
  /// the last state are copied to `copy_to` before its recovery, unless that is empty.
  Status examine(const std::vector<PowerLoss>& losses, const std::string& copy_to);

 private:
  /// The model of a crash state, and the result of its recovery.
  struct State {
    History history;
    TxnHistory txns;
    PowerLossMode mode = PowerLossMode::kDrop;  ///< of the last power loss
    std::string how = {};
    bool in_recovery = false;
    bool served = false;
    std::size_t served_at = 0;  ///< the size of the state's block log when its recovery ended
    std::vector<RecoveredLog> recovered = {};
    TxnHistory txns_recovered = {};
    std::size_t log_entries = 0;  ///< of the block log before the first power loss
    bool recorded = false;        ///< another power loss may follow, so the check appends nothing
  };
  State state_at(const PowerLoss& loss, bool recorded);
  using MountCrashed = std::function<Result<Mounted>(const PowerLoss&)>;
  /// Mounts, recovers and checks. If a state with writes torn at 512 bytes cannot be mounted,
  /// `again` tears them at 4 KiB instead: no supported file system survives a torn superblock.
  Status mount_and_check(State& state, const PowerLoss& loss, const MountCrashed& mount,
                         const MountCrashed& again, sim::Random& random);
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
  Status crash_again(State& state, const PowerLoss& loss, sim::Random& random);

  TestBed& bed_;
  FileSystemKind kind_;
  std::uint64_t seed_;
  Recording& recording_;
  ReportSink sink_;
  std::string copy_to_;  ///< of the next state
  RecoveryCheck check_;
  BrokerCheck broker_;
};

}  // namespace oncelog::torture::disk
