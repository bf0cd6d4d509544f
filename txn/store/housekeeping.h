// What a store does on timers when it is asked to: retention, expiry of producers, compaction.
//
// A round over all logs is spread over many ticks, a few logs at a time. One log is compacted at a
// time, the dirtiest first; one that cannot be compacted now lets the others go first.
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "oncelog/store.h"

#include "txn/log/log_core.h"
#include "txn/shard/maintenance_queue.h"

namespace oncelog {

class Housekeeping {
 public:
  using Logs = std::vector<std::shared_ptr<LogCore>>;

  Housekeeping(const StoreOptions& options, Clock& clock, Shard& shard);
  /// `logs` are all that are open, in an order that stays.
  void tick(const Logs& logs);
  /// A disk is full: what deletes comes next.
  void hurry();
  UpkeepLane& lane() { return lane_; }

 private:
  /// A task for each log, all of them once per interval.
  struct Round {
    std::int64_t interval_ns = 0;  // 0: never
    std::int64_t begun_ns = 0;
    std::size_t next = 0;  // of the logs; behind the last one the round rests
    std::function<void(LogCore&)> task;
    bool makes_space = false;
  };
  void go_on(Round& round, const Logs& logs, std::int64_t now_ns);
  void look_for_dirt(LogCore& log);
  void compact_dirtiest(std::int64_t now_ns);
  void step();
  void end_compaction(bool failed);

  Clock& clock_;
  UpkeepLane lane_;
  std::vector<Round> rounds_;
  bool compacts_ = false;
  std::weak_ptr<LogCore> dirtiest_;  // of the present round
  double dirtiest_ratio_ = 0;
  std::vector<std::weak_ptr<LogCore>> failed_;  // since all others were clean
  std::shared_ptr<LogCore> log_;                // being compacted
  std::shared_ptr<CompactionRun> run_;
  bool stepping_ = false;
  std::int64_t next_step_ns_ = 0;
};

}  // namespace oncelog
