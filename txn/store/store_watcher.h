// The interface through which the transaction coordinator observes a store's logs.
//
// THREADS  the control shard's driver.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "oncelog/types.h"

#include "txn/log/append/ack_queue.h"

namespace oncelog {

class LogCore;

/// A log, and its producers at the time when it began to verify transactions.
struct WatchedLog {
  std::shared_ptr<LogCore> log;
  std::vector<ProducerId> producers = {};
  std::vector<ProducerId> open_txns = {};
};

class StoreWatcher {
 public:
  StoreWatcher() = default;
  StoreWatcher(const StoreWatcher&) = delete;
  StoreWatcher& operator=(const StoreWatcher&) = delete;
  virtual ~StoreWatcher() = default;
  /// Runs before any request of a thread that has found the log.
  virtual void on_log_opened(WatchedLog opened) = 0;
  virtual void on_log_deleted(const TopicPartition& name) = 0;
  virtual void on_tick() = 0;
  virtual std::int64_t count_prepared() const = 0;
  /// If the watcher is stopping, calls `done` once it has stopped. Otherwise calls it at once.
  virtual void wait_for_end(Done done) = 0;
};

}  // namespace oncelog
