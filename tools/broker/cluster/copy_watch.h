// Polls the repair budget while whole partitions are copied from their leaders, and tracks the
// copies that must pause for lack of disk space.
//
// THREADS  the loop's. One poll at a time runs on a worker.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/cluster/repair_budget.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {

class CopyWatch {
 public:
  struct Callbacks {
    /// If this returns false when a poll ends, the result is dropped and polling stops.
    std::function<bool()> is_active;
    /// Gets the partitions for which the poll changed `has_overrun`, even if there are none.
    std::function<void(const std::vector<TopicPartition>&)> on_polled;
  };

  /// `loop` outlives this.
  CopyWatch(Loop& loop, std::shared_ptr<RepairBudget> budget, Callbacks callbacks);

  /// Polls until the budget has no partition copies. Has no effect while already polling.
  void start();
  /// For shutdown: cancels the next poll. A running one still completes.
  void cancel() { timer_.cancel(); }
  /// See `RepairBudget::find_overruns`.
  bool has_overrun(const TopicPartition& name) const { return overruns_.contains(name); }
  void forget(const TopicPartition& name) { overruns_.erase(name); }

 private:
  void update(std::set<TopicPartition> overruns);

  Loop& loop_;
  const std::shared_ptr<RepairBudget> budget_;
  const Callbacks callbacks_;
  std::set<TopicPartition> overruns_;
  bool is_polling_ = false;
  ScopedTimer timer_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
