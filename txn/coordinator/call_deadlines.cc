// Fails the calls whose time has passed.
#include "txn/coordinator/call_deadlines.h"

#include <string>

#include "txn/log/leader_log.h"

namespace oncelog {

void CallDeadlines::add(Call call) {
  while (!calls_.empty() && !calls_.front().is_pending())
    calls_.pop_front();
  call.deadline_ns = deadline_after(control_.io().clock(), timeout_ms_);
  calls_.push_back(std::move(call));
  set_alarm();
}

void CallDeadlines::set_alarm() {
  if (has_alarm_ || calls_.empty() || calls_.front().deadline_ns == kNoDeadline) return;
  has_alarm_ = true;
  control_.post_at(calls_.front().deadline_ns, [weak = weak_from_this()] {
    if (const std::shared_ptr<CallDeadlines> self = weak.lock()) self->expire();
  });
}

void CallDeadlines::expire() {
  has_alarm_ = false;
  const std::int64_t now_ns = control_.io().clock().monotonic_ns();
  while (!calls_.empty()) {
    if (calls_.front().is_pending() && calls_.front().deadline_ns > now_ns) break;
    const Call call = std::move(calls_.front());
    calls_.pop_front();
    if (!call.is_pending()) continue;
    const bool is_queued = call.code == ErrorCode::kConcurrentTransactions;
    call.fail(make_error(call.code,
                         std::string(is_queued ? "the id's previous change" : "the change") +
                             " did not complete within " + std::to_string(timeout_ms_) + " ms"));
  }
  set_alarm();
}

void CallDeadlines::fail_all(const Error& why) {
  for (const Call& call : std::exchange(calls_, {}))
    call.fail(why);
}

}  // namespace oncelog
