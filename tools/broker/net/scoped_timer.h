// A timer that is cancelled when its owner is destroyed.
#pragma once

#include <cstdint>
#include <utility>

#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's. LIFETIME  the loop outlives this. The task may destroy the timer.
class ScopedTimer {
 public:
  explicit ScopedTimer(Loop& loop) : loop_(loop) {}
  ScopedTimer(const ScopedTimer&) = delete;
  ScopedTimer& operator=(const ScopedTimer&) = delete;
  ~ScopedTimer() { cancel(); }

  /// Replaces a pending task.
  void start(std::int64_t ms, Loop::Task task) {
    cancel();
    timer_ = loop_.after(ms, [this, task = std::move(task)] {
      timer_ = 0;
      task();
    });
  }
  void cancel() {
    if (timer_ != 0) loop_.cancel(std::exchange(timer_, 0));
  }
  bool is_pending() const { return timer_ != 0; }

 private:
  Loop& loop_;
  Loop::Timer timer_ = 0;
};

}  // namespace oncelog::tools::broker
