// Appends of one thread that keeps many in flight, as a server's event loop does.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <random>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/measure/histogram.h"

namespace oncelog::tools::bench {

/// The result of one timed run of appends, by oncelog or by a peer.
struct AppendFigures {
  double per_second = 0;
  double p50_us = 0;
  double p99_us = 0;
  double cpu_us = 0;  ///< CPU time of the process per append
  // The read of one whole, uncached log after the run; 0 if there was none.
  double read_ms = 0;
  double read_bytes = 0;
  double read_device_bytes = 0;
};

/// Appends copies of one batch to random logs. The first error ends a run.
///
/// LIFETIME  borrows the store. THREADS  the one that drives the store (Driver::kCaller).
class AppendLoop {
 public:
  AppendLoop(Store& store, std::vector<std::shared_ptr<Log>> logs, Buffer batch);
  AppendLoop(const AppendLoop&) = delete;
  AppendLoop& operator=(const AppendLoop&) = delete;
  ~AppendLoop();

  /// Starts the next append from each acknowledgement. Appends remain in flight on return, so the
  /// store gets no pause between a warm-up and a measurement.
  Result<AppendFigures> run(std::int64_t in_flight, std::chrono::milliseconds time);
  /// Starts appends on a fixed schedule, from which their latency counts.
  Result<AppendFigures> run_at_rate(std::int64_t per_second, std::chrono::milliseconds time);
  /// Waits for the appends in flight.
  Status drain();
  /// Of the latest run.
  const Histogram& latency() const { return latency_; }

 private:
  void start_append(std::int64_t due_ns);
  void on_acknowledged(const Result<AppendResult>& result, std::int64_t due_ns);
  void begin_run();
  Result<AppendFigures> end_run() const;

  Store& store_;
  const std::vector<std::shared_ptr<Log>> logs_;
  const Buffer batch_;
  std::mt19937 random_{1};
  std::int64_t in_flight_ = 0;
  std::int64_t in_flight_wanted_ = 0;
  Status status_;
  // The current run.
  Histogram latency_;
  std::int64_t begin_ns_ = 0;
  double begin_cpu_us_ = 0;
};

}  // namespace oncelog::tools::bench
