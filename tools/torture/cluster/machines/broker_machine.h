// Runs one broker process at a time on a simulated machine.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/fault_io.h"
#include "oncelog/sim.h"

#include "storage/sim/random.h"
#include "tools/broker/broker.h"
#include "tools/torture/cluster/controller/trace.h"
#include "tools/torture/cluster/machines/sim_loop.h"
#include "tools/torture/cluster/machines/sim_network.h"
#include "tools/torture/cluster/machines/timed_io.h"
#include "tools/torture/harness/machine.h"

namespace oncelog::tools::broker::simulation {

enum class Crash : std::uint8_t { kKill, kPowerLoss };

/// What the machines of a cluster share. All of it outlives them.
struct MachineContext {
  std::shared_ptr<SimClock> clock;
  SimNetwork& network;
  const Trace& trace;
  /// Called for a process that ends by itself or cannot start, and for a connection that a serving
  /// broker closes.
  std::function<void(NodeId node, const std::string& problem)> report;
  /// Wraps the I/O of each process, if set.
  std::function<std::shared_ptr<Io>(NodeId node, std::shared_ptr<Io>)> wrap_io;
};

/// Its functions must not be called from a task of its own broker.
class BrokerMachine {
 public:
  static constexpr std::int64_t kDiskLatencyUs = 500;

  /// `options.cluster` is set; each start fills in its network and seed, and the I/O.
  BrokerMachine(const MachineContext& context, BrokerOptions options, std::uint64_t seed);
  BrokerMachine(const BrokerMachine&) = delete;
  BrokerMachine& operator=(const BrokerMachine&) = delete;
  ~BrokerMachine();

  NodeId id() const { return options_.node_id; }
  /// For the next start.
  BrokerOptions& options() { return options_; }
  SimDisk& disk() { return machine_->disk(); }
  /// Null unless a process is running.
  Broker* broker() const { return broker_.get(); }
  bool is_running() const { return broker_ != nullptr; }
  bool is_serving() const;
  bool is_paused() const { return is_paused_; }
  bool is_stopping() const { return is_stopping_; }
  std::uint64_t starts() const { return starts_; }

  /// Does nothing if a process is running. With `crash_after`, see `crash_soon`.
  void start(std::optional<std::uint64_t> crash_after = {}, Crash how = Crash::kKill);
  /// Begins a controlled shutdown. The process ends later, with a clean close.
  void stop();
  /// A power loss also applies to a machine without a process.
  void crash(Crash how);
  /// Crashes after that many more I/O operations, which may be within a blocking call.
  void crash_soon(std::uint64_t operations, Crash how);
  void cancel_crash();
  /// As SIGSTOP and SIGCONT.
  void set_paused(bool paused);
  /// Every change in that data directory fails with EIO until the process ends.
  void fail_directory(const std::string& data_dir);
  /// The next `count` writes of this process fail with `sys_errno`, unless `allow_writes` is first.
  void fail_writes(int sys_errno, std::int64_t count);
  void allow_writes();
  /// Replaces the disk by an empty one. REQUIRES: !is_running().
  void wipe();
  /// Of queued writes and syncs; each takes up to twice as long.
  void set_disk_latency_us(std::int64_t latency_us) { disk_latency_us_ = latency_us; }
  /// Queued writes, syncs and background tasks do not complete, and do not fail, until this is
  /// undone or the process ends.
  void set_disk_stalled(bool is_stalled);

  /// The absolute paths of all files on the disk, sorted.
  std::vector<std::string> files() const;
  /// The listener is called from within the broker.
  void on_file_change(TimedIo::FileListener listener) { file_listener_ = std::move(listener); }
  /// Runs `work` soon, as a job of the pool that moves logs, unless the process ends first.
  void run_job(Loop::Task work);
  /// For the listener: whether the change is part of a blocking call, which takes no time.
  bool is_in_job() const;
  /// For the listener: whether the change is made by the thread of a move or of `run_job` itself.
  bool can_suspend_job() const;
  /// Suspends that thread while `meanwhile` runs the cluster, which must stop once `is_ending`.
  /// REQUIRES: `can_suspend_job`.
  void suspend_job(const std::function<void()>& meanwhile);
  /// Whether the process has crashed or exited, and waits for the suspended job to return.
  bool is_ending() const { return machine_->is_process_dead() || exit_.has_value(); }

  /// The monotonic time at which `step` has work, or SimLoop::kNever.
  std::int64_t next_due_ns() const;
  /// Runs one task or polls the store once. Returns whether a log may have changed.
  bool step();
  /// Whether anything but the store and the workers has read an uncached file since the last call.
  bool take_cold_reads();

 private:
  class End;

  SimIo& process() const { return machine_->process(); }
  void listen();
  void start_loops(BrokerOptions& options);
  SimLoop& choose_network_loop();
  std::int64_t loops_due_ns() const;
  bool run_task();
  void finish_process();
  void end_process(Crash how);

  const MachineContext& context_;
  BrokerOptions options_;
  sim::Random random_;
  std::optional<torture::Machine> machine_;  // replaced with its disk
  std::int64_t disk_latency_us_ = kDiskLatencyUs;
  std::uint64_t starts_ = 0;
  TimedIo::FileListener file_listener_;
  // Of the running process:
  std::deque<SimLoop> loops_;  // the main loop is first
  SimLoop* loop_ = nullptr;
  std::uint64_t allowed_cold_reads_ = 0;
  std::shared_ptr<FaultPlan> write_faults_;
  std::shared_ptr<TimedIo> timed_io_;
  std::unique_ptr<Broker> broker_;
  Crash pending_crash_ = Crash::kKill;
  std::optional<Status> exit_;  // set when the broker has stopped or failed
  bool is_paused_ = false;
  bool is_stopping_ = false;
  bool has_suspended_job_ = false;
};

}  // namespace oncelog::tools::broker::simulation
