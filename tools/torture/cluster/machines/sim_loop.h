// A broker's event loop in simulated time.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/sim.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/net/timer_queue.h"

namespace oncelog::tools::broker {

/// Runs a task only when its owner calls `run_one`, and never advances the clock.
class SimLoop final : public Loop {
 public:
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  /// `work_delay_ns` returns the time until a job of `block` runs. Without it, jobs run in order.
  explicit SimLoop(SimClock& clock, std::function<std::int64_t()> work_delay_ns = nullptr)
      : clock_(clock), work_delay_ns_(std::move(work_delay_ns)) {}
  SimLoop(const SimLoop&) = delete;
  SimLoop& operator=(const SimLoop&) = delete;
  ~SimLoop() override { clear(); }

  std::int64_t now_ms() override { return clock_.wall_ms(); }
  void post(Task task) override { tasks_.push_back(std::move(task)); }
  Timer after(std::int64_t ms, Task task) override {
    return at_ns(clock_.monotonic_ns() + ms * 1'000'000, std::move(task));
  }
  void cancel(Timer timer) override { timers_.cancel(timer); }
  void block(Task work, Task done) override { block_on({}, std::move(work), std::move(done)); }
  void block_on(const std::string& pool, Task work, Task done) override {
    Task job = [this, pool, work = std::move(work), done = std::move(done)] {
      pool_ = pool;
      work();
      pool_.reset();
      is_working_ = true;
      post(done);
    };
    if (!work_delay_ns_) return post(std::move(job));
    at_ns(clock_.monotonic_ns() + work_delay_ns_(), std::move(job));
  }

  /// Tasks of the same time run in the order of the calls.
  Timer at_ns(std::int64_t monotonic_ns, Task task) {
    return timers_.add(monotonic_ns, std::move(task));
  }
  /// Runs one task or timer that is due; false when there is none.
  bool run_one() {
    is_working_ = false;
    Task task = timers_.take_due(clock_.monotonic_ns());
    if (!task && tasks_.empty()) return false;
    if (!task) {
      task = std::move(tasks_.front());
      tasks_.pop_front();
    }
    std::optional<std::string> suspended = std::exchange(pool_, std::nullopt);
    task();
    pool_ = std::move(suspended);
    return true;
  }
  /// The monotonic time from which `run_one` has a task, or kNever.
  std::int64_t next_due_ns() const {
    return tasks_.empty() ? timers_.next_due().value_or(kNever) : 0;
  }
  /// Whether the last task was a job of `block`, which may wait.
  bool ran_work() const { return is_working_; }
  /// The pool of the job that is running, if the current task is one.
  const std::optional<std::string>& pool() const { return pool_; }
  /// Destroys all tasks without running them. Their destructors may use the loop.
  void clear() {
    while (timers_.take_due(kNever) || !tasks_.empty())
      std::exchange(tasks_, {}).clear();
  }

 private:
  SimClock& clock_;
  std::function<std::int64_t()> work_delay_ns_;
  std::deque<Task> tasks_;
  TimerQueue timers_;
  bool is_working_ = false;
  std::optional<std::string> pool_;
};

}  // namespace oncelog::tools::broker
