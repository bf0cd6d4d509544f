// The timers of a shard: periodic ticks and one-shot messages.
//
// THREADS  the shard's driver; `next_ns` from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <utility>
#include <vector>

namespace oncelog {

class ShardTimers {
 public:
  using Message = std::function<void()>;
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  /// Runs `tick` every `interval_ns` from `now_ns` on, or as soon after that as `run` is called.
  /// REQUIRES: all ticks have the same interval.
  void add_tick(std::int64_t interval_ns, Message tick, std::int64_t now_ns);
  void add(std::int64_t at_ns, Message message);
  /// Runs the timers that are due. Those that they add wait for the next call.
  void run(std::int64_t now_ns);
  /// The earliest deadline, or kNever.
  std::int64_t next_ns() const { return next_ns_.load(std::memory_order_relaxed); }
  bool empty() const { return next_ns() == kNever; }

 private:
  void find_next();

  std::int64_t tick_interval_ns_ = 0;
  std::int64_t next_tick_ns_ = kNever;
  std::vector<Message> ticks_;
  std::multimap<std::int64_t, Message> one_shots_;
  std::atomic<std::int64_t> next_ns_{kNever};
};

}  // namespace oncelog
