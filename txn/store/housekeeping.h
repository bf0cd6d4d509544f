// A shard's optional periodic maintenance: retention, producer expiry, compaction and uploads.
// It also measures the state that its logs write when they close, for the reserve.
//
// A round over all logs is spread over many ticks, a few logs at a time. One round queues all
// logs that are due for compaction. They are compacted one at a time, the dirtiest first.
// The internal topics need no round: each tick checks whether one of their logs has grown.
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "oncelog/store.h"

#include "txn/log/log_core.h"
#include "txn/shard/maintenance_queue.h"
#include "txn/store/log_registry.h"

namespace oncelog {

class Housekeeping {
 public:
  Housekeeping(const StoreOptions& options, Clock& clock, Shard& shard, Reserve& reserve);
  void tick(const LogRegistry& logs);
  /// Starts the next retention round without waiting for its interval, because the disk is full.
  void expedite_retention();
  MaintenanceQueue& maintenance() { return maintenance_; }

 private:
  /// Runs a task on every log once per interval.
  struct Round {
    std::int64_t interval_ms = 0;  // 0: never
    std::size_t logs_per_tick = 0;
    std::int64_t begun_ns = 0;
    bool is_urgent = false;  // the next round does not wait for the interval
    bool has_run = false;
    std::deque<std::weak_ptr<LogCore>> remaining = {};
  };

  /// Returns whether a round has ended.
  bool advance(Round& round, const LogRegistry& logs,
               const std::function<void(LogCore&)>& task) const;
  void measure_log_state(const LogRegistry& logs);
  void shrink_internal_log(const LogRegistry& logs);
  void queue_if_due(LogCore& log);
  void compact_next();
  void start_pass(LogCore& log, const CompactionRequest& request);
  void end_pass(const Result<CompactionResult>& outcome, bool is_kept_small);

  Clock& clock_;
  Shard& shard_;
  Reserve& reserve_;
  MaintenanceQueue maintenance_;
  Round retention_;
  Round expiry_;
  Round compaction_;
  Round uploads_;
  Round measurement_;
  std::int64_t measured_bytes_ = 0;  // of log state, in the current round
  std::int64_t reported_bytes_ = 0;  // to the reserve, after the last one
  std::multimap<double, std::weak_ptr<LogCore>, std::greater<>> due_;  // by priority
  bool is_compacting_ = false;
  std::int64_t next_shrink_ns_ = 0;  // later after a pass that could clean nothing
};

}  // namespace oncelog
