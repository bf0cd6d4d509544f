// The load generator of all benchmarks: schedules operations and records their latency.
//
// In a closed loop, a caller starts its next operation when the previous one completes. In an open
// loop, operation i is due at i / rate and its latency counts from then, so a stall shows in every
// operation that it delays (no coordinated omission). When the kernel wakes an idle caller late,
// the first millisecond does not count, because timer jitter would dominate the p99 on a virtual
// machine. The rest does: with many idle callers, it is the only trace of a paused process.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/measure/histogram.h"
#include "tools/bench/measure/slow_operations.h"
#include "tools/bench/measure/tail.h"
#include "tools/bench/measure/timeline.h"

namespace oncelog::tools::bench {

/// The clock of a load, which tests replace.
class LoadClock {
 public:
  LoadClock() = default;
  LoadClock(const LoadClock&) = delete;
  LoadClock& operator=(const LoadClock&) = delete;
  virtual ~LoadClock() = default;
  virtual std::int64_t now_ns() = 0;
  /// Returns at once when the time has passed.
  virtual void sleep_until(std::int64_t time_ns) = 0;
};
/// CLOCK_MONOTONIC.
LoadClock& real_clock();

struct LoadTimes {
  std::int64_t rate = 0;  ///< operations per second that are due; 0: closed loop
  std::int64_t warm_up_ms = 0;
  std::int64_t run_ms = 1000;  ///< > 0: the measured time, after the warm-up
};

/// Covers the operations that were due between the end of the warm-up and the end of the load.
struct LoadResult {
  static constexpr std::int64_t kSliceMs = 100;

  Histogram latency;
  /// Operations that ended within the measured time, by the time of their end.
  Timeline timeline;
  /// Operations that ended in each tenth of a second of the measured time.
  std::vector<std::uint64_t> slices;
  std::int64_t run_ms = 0;
  std::int64_t rate = 0;  ///< as in LoadTimes
  /// How long operations are held back on purpose, to complete as a group.
  std::int64_t grouping_ms = 0;
  /// Operations that were due but never started, because of overload. `latency` includes their
  /// wait until the end of the load, which is a lower bound.
  std::uint64_t unbegun = 0;
  double cpu_ms = 0;         ///< of the whole process; only `measure_load` sets it
  std::optional<Tail> tail;  ///< only a StallObserver sets it
  /// The first error, which ends the load.
  Status status;

  /// Operations per second that ended within the measured time.
  double per_second() const;
  /// Whether an open loop fell behind its schedule by more than 5 % of the operations.
  bool overloaded() const;
  void merge(const LoadResult& other);
};

/// The schedule that all callers of a load share.
///
/// THREADS  `next` from any thread; each thread records into a LoadResult of its own.
class Load {
 public:
  /// The load begins now.
  Load(LoadClock& clock, const LoadTimes& times);

  /// The start time of the next operation, or nothing once the load has ended. In an open loop,
  /// this is its scheduled time if that has passed; otherwise the call sleeps until then, and
  /// the start is at most a millisecond later.
  std::optional<std::int64_t> next();
  /// Whether `next` would sleep.
  bool must_wait();
  /// The scheduled time of the next operation. REQUIRES: an open loop.
  std::int64_t next_due_ns() const { return due_ns(next_index_); }
  /// An operation that was due at `due_ns` has ended now.
  void record(LoadResult& into, std::int64_t due_ns);
  /// Once all callers have ended: counts the operations that were due and did not begin.
  void count_unbegun(LoadResult& into);
  /// Also passes each measured operation to `slow`, with its end counted from `origin_ns`.
  /// REQUIRES: no operation has begun.
  void report_to(SlowOperations& slow, std::int64_t origin_ns) {
    slow_ = &slow;
    slow_origin_ns_ = origin_ns;
  }
  /// Ends the load early.
  void stop() { stopped_ = true; }

  LoadResult empty_result() const;
  std::int64_t begin_ns() const { return begin_ns_; }  ///< of the measured time
  std::int64_t end_ns() const { return end_ns_; }
  LoadClock& clock() { return clock_; }

 private:
  std::int64_t due_ns(std::int64_t index) const;

  LoadClock& clock_;
  const LoadTimes times_;
  const std::int64_t start_ns_;
  const std::int64_t begin_ns_;
  const std::int64_t end_ns_;
  SlowOperations* slow_ = nullptr;
  std::int64_t slow_origin_ns_ = 0;
  std::atomic<std::int64_t> next_index_{0};
  std::atomic<bool> stopped_{false};
};

/// One caller's operation. `prepare` runs before the time counts.
struct BlockingOperation {
  std::function<void()> prepare;
  std::function<Status()> run;
};
/// Runs one thread for each operation until the load ends; returns the merged result.
LoadResult run_blocking(Load& load, const std::vector<BlockingOperation>& callers);
/// Runs one caller on the calling thread.
void run_caller(Load& load, const BlockingOperation& operation, LoadResult& result);

/// An operation that calls `done` when it has ended, from any thread, also before `start` returns.
struct AsyncOperation {
  std::function<void()> prepare;
  std::function<void(std::function<void(Status)> done)> start;
};
/// Keeps all operations in flight until the load ends. The calling thread restarts each one.
LoadResult run_async(Load& load, const std::vector<AsyncOperation>& operations);
/// The same for an event loop, whose operations complete on the calling thread. `poll` runs their
/// callbacks, which start the next operations. A negative timeout means none.
LoadResult run_polled(Load& load, const std::vector<AsyncOperation>& operations,
                      const std::function<void(std::int64_t timeout_ns)>& poll);

/// Runs a load on the real clock, and returns its result or its error. A run in which no operation
/// completed is repeated for twice as long, so the rate is never 0. REQUIRES: no warm-up time.
Result<LoadResult> measure_load(LoadTimes times, const std::function<LoadResult(Load&)>& run);
/// `measure_load` with a closed loop of `operation` on the calling thread.
Result<LoadResult> measure_calls(std::int64_t run_ms, const std::function<Status()>& operation);

}  // namespace oncelog::tools::bench
