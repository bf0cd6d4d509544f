// Timers of a shard.
#include "txn/shard/shard_timers.h"

#include <algorithm>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {

void ShardTimers::add_tick(std::int64_t interval_ns, Message tick, std::int64_t now_ns) {
  ONCELOG_ASSERT(ticks_.empty() || interval_ns == tick_interval_ns_);
  tick_interval_ns_ = interval_ns;
  next_tick_ns_ = interval_ns > 0 ? now_ns + interval_ns : kNever;
  ticks_.push_back(std::move(tick));
  find_next();
}

void ShardTimers::add(std::int64_t at_ns, Message message) {
  one_shots_.emplace(at_ns, std::move(message));
  find_next();
}

void ShardTimers::find_next() {
  const std::int64_t earliest = one_shots_.empty() ? kNever : one_shots_.begin()->first;
  next_ns_.store(std::min(next_tick_ns_, earliest), std::memory_order_relaxed);
}

void ShardTimers::run(std::int64_t now_ns) {
  if (now_ns < next_ns()) return;
  std::vector<Message> due;
  while (!one_shots_.empty() && one_shots_.begin()->first <= now_ns)
    due.push_back(std::move(one_shots_.extract(one_shots_.begin()).mapped()));
  for (const Message& message : due)
    message();
  if (now_ns >= next_tick_ns_) {
    next_tick_ns_ = now_ns + tick_interval_ns_;
    for (const Message& tick : ticks_)
      tick();
  }
  find_next();
}

}  // namespace oncelog
