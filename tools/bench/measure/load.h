// Loads: when operations begin, and how long each took.
//
// Closed loop: a caller begins its next operation when the last one has ended. Open loop: operation
// i is due at i / rate, whatever became of those before it, and its time counts from then. So a
// stall is felt by every operation that it held up, and not by one (coordinated omission). But a
// caller that had nothing to do and was woken too late begins late: that is the machine's doing,
// and on a virtual one the largest part of the 99th percentile.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "oncelog/result.h"

#include "tools/bench/measure/histogram.h"
#include "tools/bench/measure/timeline.h"

namespace oncelog::tools::bench {

/// Time as a load sees it; a test moves one by hand.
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
  std::int64_t run_ms = 1000;  ///< > 0: what is measured, after the warm-up
};

/// What the operations of one load took. Counts those that were due between the end of the warm-up
/// and the end of the load.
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
  /// Operations that were due and never began, because the load could not keep up. `latency` has
  /// them with the time that they had waited at the end: they would have taken longer.
  std::uint64_t unbegun = 0;
  /// The first that failed; the load ends with it.
  Status status;

  /// Operations per second that ended within the measured time.
  double per_second() const;
  /// Whether an open loop fell behind its schedule by more than 5 % of the operations.
  bool overloaded() const;
  void merge(const LoadResult& other);
};

/// The schedule that all callers of a load share, and the place where they write down their times.
///
/// THREADS  `next` from any thread; each thread records into a LoadResult of its own.
class Load {
 public:
  /// The load begins now.
  Load(LoadClock& clock, const LoadTimes& times);

  /// From when the next operation's time counts; nothing once the load has ended. Closed loop: now.
  /// Open loop: when it was due, if that has passed; else sleeps until then, and it is now again.
  std::optional<std::int64_t> next();
  /// The scheduled time of the next operation. REQUIRES: an open loop.
  std::int64_t next_due_ns() const { return due_ns(next_index_); }
  /// An operation that was due at `due_ns` has ended now.
  void record(LoadResult& into, std::int64_t due_ns);
  /// Once all callers have ended: counts the operations that were due and did not begin.
  void count_unbegun(LoadResult& into);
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
  std::atomic<std::int64_t> next_index_{0};
  std::atomic<bool> stopped_{false};
};

/// One caller's operation. `prepare` runs before the time counts.
struct BlockingOperation {
  std::function<void()> prepare;
  std::function<Status()> run;
};
/// Runs one thread for each operation until the load ends; returns what all took together.
LoadResult run_blocking(Load& load, const std::vector<BlockingOperation>& callers);
/// One of these callers, on the calling thread.
void run_caller(Load& load, const BlockingOperation& operation, LoadResult& result);

/// An operation that calls `done` when it has ended, from any thread, also before `start` returns.
struct AsyncOperation {
  std::function<void()> prepare;
  std::function<void(std::function<void(Status)> done)> start;
};
/// Keeps all operations in flight, each begun again by the calling thread when it has ended, until
/// the load ends.
LoadResult run_async(Load& load, const std::vector<AsyncOperation>& operations);

}  // namespace oncelog::tools::bench
