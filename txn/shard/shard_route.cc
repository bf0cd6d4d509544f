// Posts to a log's shard, and transfers the log to another one.
#include "txn/shard/shard_route.h"

#include "storage/base/assert.h"

namespace oncelog {

void ShardRoute::post(Shard::Message message, const Prefetcher* prefetcher) {
  // A log on the control shard has no other shard to move to.
  if (shard().is_control()) return shard().post(std::move(message), prefetcher);
  const MutexLock lock(mutex_);
  if (is_moving_) {
    held_.push_back(std::move(message));
  } else {
    shard().post(std::move(message), prefetcher);
  }
}

Status ShardRoute::run_blocking(const std::function<void(Shard::Waiter&)>& start) {
  return shard().run_blocking(
      [&](Shard::Waiter& waiter) { dispatch([&start, &waiter] { start(waiter); }); });
}

void ShardRoute::transfer(std::function<Shard*()> leave, Shard::Message arrive) {
  ONCELOG_ASSERT(shard().is_driven_here());
  const auto hand_over = [this, choose = std::move(leave), then = std::move(arrive)] {
    Shard* const next = choose();
    next->post([this, next, then] { finish_transfer(*next, then); });
  };
  const MutexLock lock(mutex_);
  is_moving_ = true;
  shard().post([this, hand_over] { shard().after_round(hand_over); });
}

void ShardRoute::finish_transfer(Shard& next, const Shard::Message& arrive) {
  std::vector<Shard::Message> held;
  {
    const MutexLock lock(mutex_);
    held.swap(held_);
    owner_ = &next;  // first, because `is_here` reads them in the opposite order
    is_moving_ = false;
  }
  arrive();
  for (const Shard::Message& message : held)
    message();
}

}  // namespace oncelog
