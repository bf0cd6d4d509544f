// Watches the machine and the store during a load, to explain its slow operations afterwards.
//
// Its thread sleeps for at least 10 ms between samples, and longer if it would otherwise use more
// than 1 % of a CPU. A thread that polled would keep another CPU awake, and so use up a CPU quota
// and cause the stalls that it is meant to explain.
#pragma once

#include <cstddef>
#include <cstdint>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/measure/load.h"
#include "tools/bench/stalls/window_history.h"

namespace oncelog::tools::bench {

/// THREADS  one at a time. LIFETIME  borrows the store, and outlives the loads' operations.
class StallObserver {
 public:
  /// `directory` is on the measured device, or empty if that is unknown. `store` may be null.
  /// REQUIRES: at least one load; all are on the real clock, and have begun no operation.
  StallObserver(const std::vector<Load*>& loads, const std::string& directory, const Store* store);
  StallObserver(const StallObserver&) = delete;
  StallObserver& operator=(const StallObserver&) = delete;
  ~StallObserver() { stop(); }

  /// Ends the observation, and sets the tail of the result of `loads[load]`.
  void explain(LoadResult& result, std::size_t load = 0);

 private:
  void observe(const std::string& directory, const Store* store, const std::future<void>& stopped);
  void stop();

  const std::int64_t begin_ns_;
  std::vector<SlowOperations> operations_;  // by load
  // The thread sets these when it ends.
  std::vector<Window> windows_;
  std::vector<std::string> unobserved_;
  std::vector<ReachedLimit> limits_;
  std::promise<void> stop_;
  std::thread thread_;
};

}  // namespace oncelog::tools::bench
