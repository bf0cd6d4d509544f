// The append generator of all benchmarks: blocking callers, or asynchronous appends in flight.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/append_work.h"

namespace oncelog::tools::bench {

/// Bounds the backlog of an open loop that the store cannot sustain. Later appends count as late.
inline constexpr std::int64_t kOpenLoopInFlightMax = 4096;

/// Exactly one of `callers` and `in_flight` is 0.
struct Concurrency {
  std::int64_t callers = 0;    ///< threads, each waiting for its append
  std::int64_t in_flight = 0;  ///< asynchronous appends, started by the thread that runs the load
  bool polls_store = false;    ///< that thread also drives the store, which has Driver::kCaller
};

/// No append is in flight between calls. LIFETIME  borrows `target`.
class AppendLoad {
 public:
  /// `work.partitions` is ignored: the appends go to the logs of `target`.
  AppendLoad(const StoreLogs& target, AppendWork work, const Concurrency& concurrency);
  AppendLoad(const AppendLoad&) = delete;
  AppendLoad& operator=(const AppendLoad&) = delete;
  ~AppendLoad();

  LoadResult run(Load& load);
  /// Runs under `measure_load`.
  Result<LoadResult> measure(const LoadTimes& times);
  /// Appends in a closed loop until `done`, which is called after every `step_ms`.
  Status run_until(std::int64_t step_ms, const std::function<bool()>& done);

 private:
  class Appender;

  Store& store_;
  const Concurrency concurrency_;
  std::vector<std::unique_ptr<Appender>> appenders_;
};

}  // namespace oncelog::tools::bench
