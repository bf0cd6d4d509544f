// Tasks that wait for their time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>

#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// Times are of any clock that does not go back. THREADS  one.
class TimerQueue {
 public:
  Loop::Timer add(std::int64_t due, Loop::Task task) {
    const Loop::Timer timer = ++last_;
    tasks_.emplace(Key{due, timer}, std::move(task));
    due_.emplace(timer, due);
    return timer;
  }
  void cancel(Loop::Timer timer) {
    const auto found = due_.find(timer);
    if (found == due_.end()) return;
    tasks_.erase({found->second, timer});
    due_.erase(found);
  }
  std::optional<std::int64_t> next_due() const {
    if (tasks_.empty()) return std::nullopt;
    return tasks_.begin()->first.first;
  }
  /// Takes out the first task that is due at `now`; an empty one when none is.
  Loop::Task take_due(std::int64_t now) {
    if (tasks_.empty() || tasks_.begin()->first.first > now) return nullptr;
    const auto first = tasks_.begin();
    Loop::Task task = std::move(first->second);
    due_.erase(first->first.second);
    tasks_.erase(first);
    return task;
  }

 private:
  using Key = std::pair<std::int64_t, Loop::Timer>;
  std::map<Key, Loop::Task> tasks_;
  std::unordered_map<Loop::Timer, std::int64_t> due_;
  Loop::Timer last_ = 0;
};

}  // namespace oncelog::tools::broker
