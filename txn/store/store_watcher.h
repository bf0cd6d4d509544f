// Who is told of a store's logs: the transaction coordinator.
//
// THREADS  the shard's driver.
#pragma once

#include "oncelog/types.h"

#include "txn/append/ack_queue.h"

namespace oncelog {

class LogCore;

class StoreWatcher {
 public:
  StoreWatcher() = default;
  StoreWatcher(const StoreWatcher&) = delete;
  StoreWatcher& operator=(const StoreWatcher&) = delete;
  virtual ~StoreWatcher() = default;
  /// Before anyone can append to it.
  virtual void on_log_opened(LogCore& log) = 0;
  virtual void on_log_deleted(const TopicPartition& name) = 0;
  virtual void on_tick() = 0;
  /// Calls `done` when it has ended, if it is ending, else at once.
  virtual void wait_for_end(Done done) = 0;
};

}  // namespace oncelog
