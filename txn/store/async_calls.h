// Runs the blocking part of a store's calls that must not block their caller.
//
// Threads start on first use. In the simulator, which has none, the calls run in `Store::poll`.
// THREADS  any thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "storage/io/thread_executor.h"
#include "txn/datadir/call_gate.h"
#include "txn/store/disk_reader.h"

namespace oncelog {

class AsyncCalls {
 public:
  AsyncCalls(std::shared_ptr<Io> io, Shard& control) : io_(std::move(io)), control_(control) {}

  /// Runs `call` after the earlier ones. Errors: kNotOpen; kIo if no thread can be started.
  Status run_in_order(std::function<void()> call);
  /// Errors: kNotOpen; kIo if the directory's reader cannot be started.
  Status fetch(PendingFetch pending);
  /// Returns the number of simulated calls that it ran.
  std::size_t poll();
  /// Completes the accepted calls, and refuses later ones.
  void stop();

 private:
  const std::shared_ptr<Io> io_;
  Shard& control_;
  const ThreadOrigin origin_;
  CallGate gate_;
  std::mutex mutex_;
  std::unique_ptr<ThreadExecutor> ordered_;
  std::map<std::string, std::unique_ptr<DiskReader>> readers_;  // by data directory
  std::deque<std::function<void()>> simulated_;
  std::size_t due_ = 0;  // of `simulated_`
};

}  // namespace oncelog
