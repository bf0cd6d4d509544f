// Work that reads logs which are not in the page cache, in steps on a thread of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "oncelog/store.h"

namespace oncelog::tools::bench {

/// Does the next piece of work. Returns the bytes of logs that it covered, or 0 if none are left.
using ColdStep = std::function<Result<std::int64_t>()>;

/// Logs that each hold about `bytes_each` in sealed segments. No step reads a byte twice.
struct ColdLogs {
  std::vector<std::shared_ptr<Log>> logs;
  std::int64_t bytes_each = 0;
};

/// Creates and fills `count` compacted logs, in each of the store's data directories in turn.
Result<ColdLogs> create_cold_logs(Store& store, std::int64_t count, std::int64_t bytes_each);

// The steps borrow the store.

/// Each step fetches the next MiB of all logs concurrently, through `fetch_async`.
ColdStep consume_steps(Store& store, const ColdLogs& cold);
/// Each step compacts one log.
ColdStep compact_steps(Store& store, const ColdLogs& cold);
/// Each step scrubs one log.
ColdStep scrub_steps(Store& store, const ColdLogs& cold);
/// Each step moves one log to the next data directory.
ColdStep move_steps(Store& store, const ColdLogs& cold);

/// The bytes that all steps had covered when one of them ended.
struct ColdProgress {
  std::int64_t time_ns = 0;
  std::int64_t bytes = 0;
};

/// MB/s between the last entries at or before `begin_ns` and `end_ns`; 0 if no step ended between
/// the two. REQUIRES: `progress` is in order, and starts at or before `begin_ns`.
double mb_per_second_between(const std::vector<ColdProgress>& progress, std::int64_t begin_ns,
                             std::int64_t end_ns);

/// Runs steps from its construction until `finish`, and at least one.
///
/// THREADS  the one that drives the store (Driver::kCaller).
class ColdWorker {
 public:
  ColdWorker(Store& store, ColdStep step);
  ColdWorker(const ColdWorker&) = delete;
  ColdWorker& operator=(const ColdWorker&) = delete;
  ~ColdWorker();

  /// Polls the store until the current step has ended. Returns the first error of a step, or an
  /// entry for the start and one for each step.
  Result<std::vector<ColdProgress>> finish();

 private:
  Status run_steps(const ColdStep& step);

  Store& store_;
  // The thread's, until it has ended.
  std::vector<ColdProgress> progress_;
  Status status_;
  std::atomic<bool> stopping_{false};
  std::atomic<bool> ended_{false};
  std::thread thread_;
};

}  // namespace oncelog::tools::bench
