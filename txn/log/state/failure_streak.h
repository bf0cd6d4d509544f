// The consecutive failures of a task that is retried: their causes, and the backoff.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "oncelog/result.h"

#include "storage/base/lasting_cause.h"

namespace oncelog {

/// The delay doubles after each failure, from `first_ms` up to `max_ms`.
struct RetryDelays {
  std::int64_t first_ms = 0;
  std::int64_t max_ms = 0;
};

class FailureStreak {
 public:
  /// Also true once `kCausesMax` causes are known.
  bool knows_cause(const Error& error) const {
    return causes_.size() >= kCausesMax || causes_.contains(lasting_cause_of(error));
  }
  /// A failure during the backoff adds only its cause.
  void add(const Error& error, std::int64_t now_ns, RetryDelays delays) {
    if (causes_.size() < kCausesMax) causes_.insert(lasting_cause_of(error));
    if (count_ > 0 && now_ns < retry_ns_) return;
    ++count_;
    delay_ms_ = std::clamp(2 * delay_ms_, delays.first_ms, delays.max_ms);
    retry_ns_ = now_ns + delay_ms_ * 1'000'000;
  }
  std::int64_t count() const { return count_; }
  std::int64_t retry_ns() const { return retry_ns_; }

 private:
  static constexpr std::size_t kCausesMax = 16;

  std::set<std::string> causes_;
  std::int64_t count_ = 0;
  std::int64_t delay_ms_ = 0;
  std::int64_t retry_ns_ = 0;
};

}  // namespace oncelog
