// A loop with a clock of its own: time passes when a test says so.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "tools/broker/net/loop.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

class ManualLoop : public Loop {
 public:
  std::int64_t now_ms() override { return now_ms_; }
  void post(Task task) override { tasks_.push_back(std::move(task)); }
  Timer after(std::int64_t ms, Task task) override {
    timers_.emplace(std::pair{now_ms_ + ms, ++last_timer_}, std::move(task));
    return last_timer_;
  }
  void cancel(Timer timer) override {
    for (auto it = timers_.begin(); it != timers_.end(); ++it) {
      if (it->first.second != timer) continue;
      timers_.erase(it);
      return;
    }
  }
  void block(Task work, Task done) override {
    work();
    post(std::move(done));
  }

  /// Runs what was posted, and what that posts.
  void run() {
    while (!tasks_.empty()) {
      const Task task = std::move(tasks_.front());
      tasks_.pop_front();
      task();
    }
  }
  /// Runs what is due in the next `ms`, each at its time.
  void advance(std::int64_t ms) {
    const std::int64_t end_ms = now_ms_ + ms;
    for (run(); !timers_.empty() && timers_.begin()->first.first <= end_ms; run()) {
      auto next = timers_.extract(timers_.begin());
      now_ms_ = next.key().first;
      next.mapped()();
    }
    now_ms_ = end_ms;
  }

 private:
  std::int64_t now_ms_ = 1'700'000'000'000;
  Timer last_timer_ = 0;
  std::deque<Task> tasks_;
  std::map<std::pair<std::int64_t, Timer>, Task> timers_;
};

/// A connection that a test can break.
class FakeCaller : public Caller {
 public:
  void allow_next_request(std::uint64_t /*request*/) override {}
  void when_closed(std::uint64_t request, std::function<void()> gone) override {
    gone_[request] = std::move(gone);
  }
  void disconnect(const std::string& /*why*/) override {}
  void break_off() {
    for (const auto& [request, gone] : std::exchange(gone_, {}))
      gone();
  }

 private:
  std::map<std::uint64_t, std::function<void()>> gone_;
};

}  // namespace oncelog::tools::broker
