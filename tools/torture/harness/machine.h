// A simulated machine: a disk, a clock, the running process and the faults injected into it.
// Every workload on the simulator runs on one, and a cluster has one for each broker.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/fault_io.h"
#include "oncelog/sim.h"

#include "storage/sim/random.h"
#include "tools/torture/check/fault_kind.h"

namespace oncelog::torture {

/// Puts a planted bug between the engine and its disk. May be empty.
using WrapIo = std::function<std::shared_ptr<Io>(std::shared_ptr<Io>)>;

/// LIFETIME  must not be moved once a process has started.
class Machine {
 public:
  /// Several machines may share the clock.
  Machine(std::shared_ptr<SimDisk> disk, std::shared_ptr<SimClock> clock, WrapIo wrap);
  Machine(std::shared_ptr<SimDisk> disk, std::int64_t wall_ms, WrapIo wrap);
  /// With an empty disk.
  explicit Machine(WrapIo wrap = nullptr, bool journalled = false);

  /// The speed of the disk for the processes that start from now on.
  void set_speed(const SimSpeed& speed) { speed_ = speed; }
  /// Starts a process. The rules of the optional `outage` apply to it in addition to `faults`.
  /// REQUIRES: the previous process was killed.
  void start_process_now(std::uint64_t seed, std::shared_ptr<FaultPlan> outage = nullptr);
  /// Starts a process a second later. All its I/O under `unreadable` fails, unless that is empty.
  void start_process(std::uint64_t seed, const std::string& unreadable = {});
  /// REQUIRES: a process has started.
  SimIo& process() const { return *process_; }
  bool is_process_dead() const { return !process_ || process_->dead(); }
  /// Fails all I/O of the current process after this many operations. The disk is not crashed.
  void stop_process_after(std::uint64_t operations) const;
  /// Called before each I/O operation of this and later processes.
  void on_operation(std::function<void(const SimOperation&)> hook) { hook_ = std::move(hook); }
  /// Kills the process after this many I/O operations, which may be those of its successors.
  void crash_after(std::uint64_t operations) { operations_left_ = operations + 1; }
  /// Ends the effect of `crash_after`, so that the next process runs.
  void reboot();
  bool is_crash_scheduled() const { return crashed_ || operations_left_ > 0; }
  bool has_crashed() const { return crashed_; }

  /// The rules that apply to all processes until `clear_faults`.
  FaultPlan& faults() const { return *plan_; }
  void inject(const FaultRule& rule, FaultKind kind);
  void inject_any(sim::Random& random);
  /// Leaves only `free_bytes` on the disk, until `clear_faults`.
  void fill_disk(std::int64_t free_bytes);
  void clear_faults();
  /// Whether an injected fault has hit the current process.
  bool met_fault() const { return plan_->hits() > hits_at_start_ || met_filled_disk_; }
  std::int64_t fault_hits() const { return plan_->hits(); }
  FaultSet faults_met() const;

  SimDisk& disk() const { return *disk_; }
  const std::shared_ptr<SimDisk>& shared_disk() const { return disk_; }
  SimClock& clock() const { return *clock_; }
  /// The current process, with its faults.
  const std::shared_ptr<Io>& io() const { return io_; }
  /// A process for the operator's own commands, without faults or crash points.
  std::shared_ptr<SimIo> operator_process() const;
  /// The file syncs of all processes so far.
  std::uint64_t syncs() const { return syncs_; }
  /// Of all processes so far: equal for equal runs.
  std::uint64_t trace_hash() const;

 private:
  void before(const SimOperation& operation);

  std::shared_ptr<SimDisk> disk_;
  std::shared_ptr<SimClock> clock_;
  WrapIo wrap_;
  std::optional<SimSpeed> speed_;
  std::shared_ptr<FaultPlan> plan_ = std::make_shared<FaultPlan>();
  std::function<void(const SimOperation&)> hook_;
  std::uint64_t operations_left_ = 0;  // 0: no crash is scheduled
  bool crashed_ = false;
  std::int64_t hits_at_start_ = 0;
  std::int64_t hits_at_injection_ = 0;
  std::optional<std::int64_t> capacity_before_fill_;
  bool met_filled_disk_ = false;
  FaultSet armed_;
  FaultSet met_;
  std::uint64_t syncs_ = 0;
  std::uint64_t earlier_hash_ = 0;
  std::shared_ptr<SimIo> process_;
  std::shared_ptr<Io> io_;
};

}  // namespace oncelog::torture
