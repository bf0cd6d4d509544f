// Keeps background maintenance from delaying appends. CPU-bound work runs on a thread of its own,
// and logs take turns to remove files.
//
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "storage/io/thread_executor.h"
#include "txn/shard/round_executor.h"
#include "txn/shard/shard.h"

namespace oncelog {

class MaintenanceQueue {
 public:
  explicit MaintenanceQueue(Shard& shard) : shard_(shard) {}

  /// For long tasks that no caller waits for. The first call starts its thread. If no thread can be
  /// started, returns the executor of the `Io`.
  Executor& executor();
  /// For rolls and checkpoints, which mostly wait for flushes. It adds threads on demand, and
  /// CheckpointQueue uses only a few, so a roll does not wait for other logs' work.
  Executor& flush_executor();
  /// One thread for the writes of tails. They use the CPU, so more threads would displace the
  /// shard.
  Executor& tail_executor();
  /// For the writeback of tails, which only waits for the device.
  Executor& writeback_executor();
  /// For reading the originals of retried batches. Few threads, because each decodes two batches.
  Executor& comparison_executor();
  /// For all I/O of logs that are linked to another file system, which can stall by itself.
  Executor& linked_executor();

  /// Returns whether it started a removal, in which case it must call `end_turn`.
  using Turn = std::function<bool()>;
  /// Queues `turn`. It never runs before this function returns.
  void request_turn(Turn turn);
  void end_turn();

 private:
  Executor& start_once(std::unique_ptr<ThreadExecutor>& own, std::size_t threads_max);
  void schedule_next();

  Shard& shard_;
  const ThreadOrigin origin_;
  std::unique_ptr<ThreadExecutor> executor_;
  std::unique_ptr<ThreadExecutor> flush_executor_;
  std::unique_ptr<ThreadExecutor> tail_executor_;
  std::optional<RoundExecutor> tail_rounds_;  // in front of `tail_executor_`
  std::unique_ptr<ThreadExecutor> writeback_executor_;
  std::unique_ptr<ThreadExecutor> comparison_executor_;
  std::unique_ptr<ThreadExecutor> linked_executor_;
  std::deque<Turn> waiting_;
  bool has_turn_ = false;  // a turn is scheduled or in progress
};

}  // namespace oncelog
