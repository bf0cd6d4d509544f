// The order and the backoff of steps.
#include "txn/log/remote/sync_state.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace oncelog {

Status SyncState::begin_step(bool may_wait) {
  MutexLock lock(mutex_);
  while (is_running_) {
    if (!may_wait) return make_error(ErrorCode::kBusy, "the log is being uploaded; retry");
    lock.wait(idle_);
  }
  is_current_ = true;  // before the step looks at the log, so that no change is missed
  is_running_ = true;
  return {};
}

Status SyncState::end_step(const Status& result, std::int64_t now_ns) {
  constexpr std::int64_t kBackoffMinNs = 500'000'000;
  constexpr std::int64_t kBackoffMaxNs = 30'000'000'000;
  const MutexLock lock(mutex_);
  is_running_ = false;
  idle_.notify_all();
  if (!result.ok()) {
    is_current_ = false;
    needs_sweep = true;
  }
  // An interrupted step says nothing about the bucket.
  if (!result.ok() && result.error().code == ErrorCode::kBusy) return last_result_;
  // An attempt during the backoff does not prolong it.
  if (!result.ok() && now_ns < retry_at_ns_) return std::exchange(last_result_, result);
  backoff_ns_ = result.ok() ? 0 : std::clamp(2 * backoff_ns_, kBackoffMinNs, kBackoffMaxNs);
  retry_at_ns_ = now_ns + backoff_ns_;
  return std::exchange(last_result_, result);
}

Status SyncState::last_result() const {
  const MutexLock lock(mutex_);
  return last_result_;
}

bool SyncState::schedule(std::int64_t now_ns) {
  const MutexLock lock(mutex_);
  return now_ns >= retry_at_ns_ && !is_scheduled_.exchange(true);
}

std::optional<TieringConsent> SyncState::consent() const {
  const MutexLock lock(mutex_);
  return consent_;
}

void SyncState::set_consent(const TieringConsent& consent) {
  const MutexLock lock(mutex_);
  if (std::exchange(consent_, consent).value_or(TieringConsent()) != consent) invalidate();
}

bool SyncState::begin_check() {
  const std::lock_guard lock(check_mutex_);
  return !std::exchange(is_checking_, true);
}

void SyncState::end_check() {
  const std::lock_guard lock(check_mutex_);
  is_checking_ = false;
  checked_.notify_all();
}

bool SyncState::await_check(std::int64_t wait_ms) {
  std::unique_lock lock(check_mutex_);
  return checked_.wait_for(lock, std::chrono::milliseconds(wait_ms),
                           [this] { return !is_checking_; });
}

}  // namespace oncelog
