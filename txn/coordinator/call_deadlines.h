// Limits how long callers wait in a cluster. The work that they wait for continues.
//
// THREADS  the control shard's driver.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "oncelog/result.h"

#include "txn/shard/shard.h"

namespace oncelog {

class CallDeadlines : public std::enable_shared_from_this<CallDeadlines> {
 public:
  /// With a negative `timeout_ms`, `bound` returns its argument.
  CallDeadlines(Shard& control, std::int64_t timeout_ms)
      : control_(control), timeout_ms_(timeout_ms) {}

  /// Returns a function that calls `done`, unless that has already got `code` after the timeout, or
  /// the error of `fail_all`.
  template <class Outcome>
  std::function<void(Outcome)> bound(std::function<void(Outcome)> done,
                                     ErrorCode code = ErrorCode::kCoordinatorNotAvailable) {
    if (timeout_ms_ < 0) return done;
    const auto held = std::make_shared<std::function<void(Outcome)>>(std::move(done));
    const auto is_pending = [held] { return *held != nullptr; };
    const auto once = [held](Outcome outcome) {
      if (*held != nullptr) std::exchange(*held, nullptr)(std::forward<Outcome>(outcome));
    };
    add({0, code, is_pending, once});
    return once;
  }
  void fail_all(const Error& why);

 private:
  struct Call {
    std::int64_t deadline_ns = 0;
    ErrorCode code = ErrorCode::kCoordinatorNotAvailable;
    std::function<bool()> is_pending;
    std::function<void(const Error&)> fail;
  };
  void add(Call call);
  void set_alarm();
  void expire();

  Shard& control_;
  const std::int64_t timeout_ms_;
  std::deque<Call> calls_;  // by deadline
  bool has_alarm_ = false;  // a shard's timers cannot be cancelled, so there is at most one
};

}  // namespace oncelog
