// Grants memory to requests, and to the waiting ones in their order.
#include "tools/broker/requests/request_memory.h"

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
  loop_ = &loop;
  on_granted_ = std::move(granted);
  memory_->retry(*this);
}

void RequestMemory::Charge::add(std::size_t bytes) {
  const std::lock_guard lock(memory_->mutex_);
  memory_->take(*this, bytes);
}

void RequestMemory::Charge::grow(std::size_t bytes, bool is_retried, Loop& loop, Loop::Task ended) {
  wanted_growth_ = bytes;  // no other thread reads these before the charge is queued
  is_retried_ = is_retried;
  wait(loop, std::move(ended));
}

/// Returns the reason that the step must wait, if any. It may give the charge the overdraft.
std::optional<RequestMemory::Lack> RequestMemory::admit_step(Charge& charge, std::size_t step) {
  const bool is_small = charge.size_ <= kFirstStepBytes;
  // Large requests wait too, or they could keep it above the half and starve the small ones.
  if (charge.granted_ == 0 && charge.is_produce_ && abandoned_ > half_max())
    return Lack::kAbandoned;
  if (is_small && charge.account_->used_ == 0) return std::nullopt;
  if (charge.granted_ == 0 && charge.account_->used_ > bytes_max_ / 4) return Lack::kOwnShare;
  Pool& pool = pool_of(charge);
  const bool fits =
      ordinary_.used + std::min(large_.used, bytes_max_ / 2) + step <= bytes_max_ + excused_ &&
      (&pool == &ordinary_ || large_.used + step <= half_max());
  if (fits) return std::nullopt;
  // It continues once its connection's earlier requests are written. With the overdraft, it could
  // wait for their responses, and they for a follower's fetch that needs the overdraft.
  if (is_small) return Lack::kSmall;
  if (pool.overdraft == nullptr) pool.overdraft = &charge;
  if (pool.overdraft == &charge) return std::nullopt;
  return &pool == &large_ ? Lack::kLarge : Lack::kOrdinary;
}

/// Charges the next step or the wanted growth, or returns the reason that it must wait.
std::optional<RequestMemory::Lack> RequestMemory::grant(Charge& charge) {
  if (charge.wanted_growth_ > 0) {
    if (grown_ > half_max()) {  // whatever its size, so that each gets its turn
      // Thousands of such requests would pile up, each with a megabyte to write.
      if (charge.is_retried_ && charge.account_->is_closed_) return std::nullopt;
      return Lack::kGrowth;
    }
    const std::size_t bytes = std::exchange(charge.wanted_growth_, 0);
    charge.grown_ += bytes;
    charge.account_->grown_ += bytes;
    grown_ += bytes;
    take(charge, bytes);
    if (charge.account_->is_closed_) abandoned_ -= bytes;
    return std::nullopt;
  }
  constexpr std::size_t kStepBytesMax = 1 << 20;
  const std::size_t step =
      std::min(charge.size_ - charge.granted_,
               std::clamp(3 * charge.granted_, kFirstStepBytes, kStepBytesMax));
  if (const std::optional<Lack> lack = admit_step(charge, step)) return lack;
  charge.granted_ += step;
  take(charge, step);
  return std::nullopt;
}

void RequestMemory::take(Charge& charge, std::size_t bytes) {
  charge.used_ += bytes;
  charge.account_->used_ += bytes;
  pool_of(charge).used += bytes;
  if (charge.account_->is_closed_) abandoned_ += bytes;
}

/// Moves the charge to the end of another queue, or out of all. A connection has at most one
/// waiting request, because it begins the next only after this one is queued in the logs.
void RequestMemory::set_lack(Charge& charge, std::optional<Lack> lack) {
  if (charge.lack_ == lack) return;
  if (charge.lack_) queue(*charge.lack_).erase(charge.place_);
  if (lack) charge.place_ = queue(*lack).insert(queue(*lack).end(), &charge);
  charge.lack_ = lack;
  charge.account_->waiting_ = lack ? &charge : nullptr;
}

void RequestMemory::retry(Charge& charge) {
  set_lack(charge, grant(charge));
  if (!charge.lack_) charge.loop_->post(std::exchange(charge.on_granted_, nullptr));
}

/// Stops at the first request of each queue that must still wait, so its cost does not depend on
/// their number. Only a release on its own connection can end `Lack::kOwnShare`.
void RequestMemory::grant_waiting() {
  for (const Lack lack :
       {Lack::kLarge, Lack::kOrdinary, Lack::kSmall, Lack::kAbandoned, Lack::kGrowth}) {
    while (has_waiting(lack)) {
      Charge& first = *queue(lack).front();
      retry(first);
      if (first.lack_ == lack) break;
    }
  }
}

void RequestMemory::release(Charge& charge) {
  const std::lock_guard lock(mutex_);
  set_lack(charge, std::nullopt);
  Account& account = *charge.account_;
  Pool& pool = pool_of(charge);
  pool.used -= charge.used_;
  account.used_ -= charge.used_;
  account.grown_ -= charge.grown_;
  grown_ -= charge.grown_;
  if (account.is_closed_) abandoned_ -= charge.used_ - charge.grown_;
  if (pool.overdraft == &charge) pool.overdraft = nullptr;
  grant_waiting();
  if (account.waiting_ != nullptr) retry(*account.waiting_);
}

void RequestMemory::abandon(Account& account) {
  const std::lock_guard lock(mutex_);
  account.is_closed_ = true;
  abandoned_ += account.used_ - account.grown_;
  if (account.waiting_ != nullptr && account.waiting_->is_retried_) retry(*account.waiting_);
}

void RequestMemory::excuse(std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(excused_, bytes) >= bytes) return;
  ordinary_.overdraft = large_.overdraft = nullptr;  // they may be among the stalled requests
  grant_waiting();
}

bool RequestMemory::is_short(std::size_t size) const {
  const std::lock_guard lock(mutex_);
  if (size > kOrdinaryBytesMax) return has_waiting(Lack::kLarge);
  return has_waiting(Lack::kOrdinary) || has_waiting(Lack::kSmall);
}

std::size_t RequestMemory::used() const {
  const std::lock_guard lock(mutex_);
  return ordinary_.used + large_.used;
}

}  // namespace oncelog::tools::broker
