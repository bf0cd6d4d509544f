// Runs a log's periodic work when it is due, so that idle logs cost nothing.
//
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "storage/base/tick.h"
#include "txn/log/state/hot_state.h"
#include "txn/log/state/log_environment.h"

namespace oncelog {

/// The interval for a busy log with journaled appends that are not durable. A shard may have
/// thousands.
inline constexpr std::int64_t kJournalTickNs = 500'000'000;

class LogTimer {
 public:
  /// `work` returns its next deadline. It never runs if `env.deadlines` is null.
  LogTimer(HotState& hot, const LogEnvironment& env, std::function<std::int64_t()> work)
      : due_ns_(hot.timer_due_ns), env_(env), work_(std::move(work)) {}

  /// Names the object that contains this one. Call before `wake`.
  void set_owner(std::weak_ptr<void> owner) { owner_ = std::move(owner); }
  /// The log has changed, so its deadline is recomputed at the next tick.
  void wake() {
    if (due_ns_ != kNextTick) set(kNextTick);
  }
  /// As `wake`, but a deadline that is already set suffices if it is not later than `at_ns`.
  void wake_by(std::int64_t at_ns) {
    if (due_ns_ > at_ns) set(at_ns);
  }

 private:
  void set(std::int64_t at_ns);

  std::int64_t& due_ns_;
  const LogEnvironment& env_;
  const std::function<std::int64_t()> work_;
  std::weak_ptr<void> owner_;
};

}  // namespace oncelog
