// Grants memory to requests, and to the waiting ones in their order.
#include "tools/broker/server/request_memory.h"

#include <algorithm>
#include <utility>

namespace oncelog::tools::broker {

std::size_t RequestMemory::Charge::extend(std::size_t received) {
  const std::lock_guard lock(memory_->mutex_);
  if (granted_ <= received) memory_->grant(*this);
  return granted_;
}

void RequestMemory::Charge::wait(Loop& loop, Loop::Task granted) {
  const std::lock_guard lock(memory_->mutex_);
  if (memory_->grant(*this)) return loop.post(std::move(granted));
  memory_->waiting_.push_back({this, &loop, std::move(granted)});
}

bool RequestMemory::grant(Charge& charge) {
  constexpr std::size_t kStepBytesMax = 1 << 20;
  const std::size_t step =
      std::min(charge.size_ - charge.granted_,
               std::clamp(3 * charge.granted_, kFirstStepBytes, kStepBytesMax));
  Pool& pool = pool_of(charge);
  if (charge.size_ > (*charge.account_ == 0 ? kFirstStepBytes : kSmallBytes)) {
    if (exceeds_own_share(charge)) return false;
    const std::size_t half = bytes_max_ / 2;
    const bool fits =
        ordinary_.used + std::min(large_.used, half) + step <= bytes_max_ + excused_ &&
        (&pool == &ordinary_ || large_.used + step <= half + excused_);
    if (!fits && pool.overdraft == nullptr) pool.overdraft = &charge;
    if (!fits && pool.overdraft != &charge) return false;
  }
  pool.used += step;
  *charge.account_ += step;
  charge.granted_ += step;
  return true;
}

void RequestMemory::grant_waiting() {
  waiting_.remove_if([this](const Waiter& waiter) {
    if (!grant(*waiter.charge)) return false;
    waiter.loop->post(waiter.granted);
    return true;
  });
}

void RequestMemory::release(Charge& charge) {
  const std::lock_guard lock(mutex_);
  Pool& pool = pool_of(charge);
  pool.used -= charge.granted_;
  *charge.account_ -= charge.granted_;
  if (pool.overdraft == &charge) pool.overdraft = nullptr;
  if (charge.granted_ < charge.size_)
    waiting_.remove_if([&](const Waiter& waiter) { return waiter.charge == &charge; });
  grant_waiting();
}

void RequestMemory::excuse(std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(excused_, bytes) >= bytes) return;
  ordinary_.overdraft = large_.overdraft = nullptr;  // they may be among the stalled requests
  grant_waiting();
}

bool RequestMemory::is_short(std::size_t size) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(waiting_, [&](const Waiter& waiter) {
    return !exceeds_own_share(*waiter.charge) &&
           (waiter.charge->size_ > kOrdinaryBytesMax) == (size > kOrdinaryBytesMax);
  });
}

std::size_t RequestMemory::used() const {
  const std::lock_guard lock(mutex_);
  return ordinary_.used + large_.used;
}

}  // namespace oncelog::tools::broker
