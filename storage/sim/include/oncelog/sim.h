// A deterministic, single-threaded implementation of oncelog/io.h.
//
// A SimIo is one process on a SimDisk. Every blocking call and queue completion is a numbered
// operation, at which a test can clone the disk, crash it or inject an error. A run depends on its
// seed and not on real time, threads or addresses.
//
// To simulate several machines, give each its own SimDisk, SimIo and store, and share one clock
// through `SimOptions::clock`. Poll the stores in turn, and carry their messages in your test. To
// restart a machine, call `power_cut` on its disk, destroy its store, and open another store with a
// new SimIo.
//
// `SimIo::fail_at` fails one operation, `SimDisk::set_capacity` limits the space, and
// `SimDisk::damage` corrupts a block. A FaultPlan (fault_io.h) fails, delays or misdirects
// operations by rule, also on a real disk.
//
// THREADS  one thread.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/sim_disk.h"

namespace oncelog {

namespace sim {
class Process;
}  // namespace sim

/// A manually advanced clock.
class SimClock final : public Clock {
 public:
  static constexpr std::int64_t kStartMs = 1'700'000'000'000;

  explicit SimClock(std::int64_t wall_ms = kStartMs) : wall_ns_(wall_ms * kNsPerMs) {}
  std::int64_t wall_ms() override { return wall_ns_ / kNsPerMs; }
  std::int64_t monotonic_ns() override { return monotonic_ns_; }
  void sleep_ns(std::int64_t duration_ns) override {
    if (duration_ns > 0) advance_ns(duration_ns);
  }
  /// Sets the wall clock, possibly backwards. The monotonic clock is unchanged.
  void set_wall_ms(std::int64_t wall_ms) { wall_ns_ = wall_ms * kNsPerMs; }
  /// Advances both clocks. REQUIRES: ms >= 0
  void advance_ms(std::int64_t ms) { advance_ns(ms * kNsPerMs); }
  void advance_ns(std::int64_t ns);

 private:
  static constexpr std::int64_t kNsPerMs = 1'000'000;
  std::int64_t wall_ns_;
  std::int64_t monotonic_ns_ = 0;
};

/// Queues tasks until the caller runs them, in seeded order. A task may add others.
class SimExecutor final : public Executor {
 public:
  explicit SimExecutor(std::uint64_t seed) : random_state_(seed) {}
  SimExecutor(const SimExecutor&) = delete;
  SimExecutor& operator=(const SimExecutor&) = delete;
  /// Runs the pending tasks.
  ~SimExecutor() override;
  void run(std::function<void()> task) override;
  bool run_one() override;
  /// Runs tasks until none is left, returns how many.
  std::size_t run_pending();
  std::size_t pending() const noexcept { return tasks_.size(); }

 private:
  std::uint64_t random_state_;
  std::vector<std::function<void()>> tasks_;
};

enum class SimOperationKind : std::uint8_t {
  kOpen,  ///< of an existing file
  kCreate,
  kRead,
  kWrite,
  kTruncate,
  kAllocate,
  kStartWriteback,
  kSync,
  kStat,
  kLock,
  kClose,
  kList,
  kFreeBytes,
  kRename,
  kUnlink,
  kLink,
  kMakeDirectory,
  kRemoveDirectory,
  kSyncDirectory,
  kSyncFileSystem,
};

/// "open", "create", "read", ... for traces.
std::string_view to_string(SimOperationKind kind) noexcept;

struct SimOperation {
  std::uint64_t index = 0;  ///< 0, 1, 2, ... in one SimIo
  SimOperationKind kind = SimOperationKind::kOpen;
  std::string path;  ///< as the file was opened; the target of a rename or link
  std::int64_t position = 0;
  std::int64_t bytes = 0;  ///< to read or write; the size of a truncation
  bool queued = false;     ///< a completion of an IoQueue
};

struct SimOptions {
  std::uint64_t seed = 1;
  std::shared_ptr<SimClock> clock;  ///< share it across restarts; null: a new clock
};

/// See `SimIo::set_speed`.
struct SimSpeed {
  std::int64_t megabytes_per_second = 125;  ///< above 0
  std::int64_t request_ns = 0;              ///< that each request takes besides its transfer
};

/// One simulated process. After a crash all its calls fail, so objects that use it can be destroyed
/// safely. To restart, create a new SimIo on the same disk.
class SimIo final : public Io {
 public:
  explicit SimIo(std::shared_ptr<SimDisk> disk, SimOptions options = {});
  SimIo(const SimIo&) = delete;
  SimIo& operator=(const SimIo&) = delete;
  ~SimIo() override;

  FileSystem& files() override;
  SimExecutor& executor() override { return executor_; }
  SimClock& clock() override { return *clock_; }
  /// The queue completes operations in seeded order, only within `poll`. A waiting `poll` completes
  /// at least one. With none in flight it advances the clock by any timeout and returns.
  Result<std::unique_ptr<IoQueue>> make_queue() override;
  std::string description() const override { return "simulated"; }
  bool has_threads() const noexcept override { return false; }

  SimDisk& disk() noexcept { return *disk_; }
  /// From now on, the disk takes time to write back the data of each file, one file at a time. A
  /// queued sync completes when the clock has reached its end, and a waiting `poll` advances the
  /// clock. A blocking call stands for another thread: it occupies the disk, but returns at once.
  void set_speed(const SimSpeed& speed);
  /// Sets a hook that is called before each operation takes effect. A clone taken there has all
  /// operations before `index`. The hook may crash the disk, but must not use this SimIo.
  void on_operation(std::function<void(const SimOperation&)> hook);
  /// The number of operations so far, including failed ones but not those after the process ended.
  std::uint64_t operation_count() const noexcept;
  /// Makes `File::is_resident` false for every open file, as it is for a newly opened one, until
  /// the file is read, or written from its start. No content changes. `SimDisk::damage` and
  /// `SimDisk::write_file` have this effect too.
  void drop_caches() noexcept;
  /// The number of blocking reads of files that were not resident. An event loop must not raise it.
  std::uint64_t cold_reads() const noexcept;
  /// A hash of all operations so far: equal for equal runs.
  std::uint64_t trace_hash() const noexcept;
  /// Ends the process before operation `index` takes effect, so that it and all later ones fail.
  /// The disk is unchanged: call `power_cut` or `kill` on it.
  void crash_at(std::uint64_t index);
  /// Makes operation `index` fail with `sys_errno` and have no effect, except that a failed sync
  /// marks pages clean (sim_disk.h). EINTR and EAGAIN are retried internally, so they are
  /// invisible.
  void fail_at(std::uint64_t index, int sys_errno);
  /// Kills this process. The page cache and other processes are unaffected.
  void kill();
  /// Whether `crash_at`, `kill` or a crash of the disk has ended the process.
  bool dead() const noexcept;

 private:
  std::shared_ptr<SimDisk> disk_;
  std::shared_ptr<SimClock> clock_;
  std::shared_ptr<sim::Process> process_;
  std::unique_ptr<FileSystem> files_;
  SimExecutor executor_;
};

}  // namespace oncelog
