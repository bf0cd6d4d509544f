// Limits the bytes in flight to those that the cluster has recently shown it can take in time.
//
// A record's delivery timeout includes its wait in librdkafka's queue, so a fixed limit times out
// under any quota that is low enough.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace oncelog::tools::migrate {

class SendWindow {
 public:
  static constexpr std::int64_t kBytesMin = 32 << 10;
  static constexpr std::int64_t kBytesMax = 16 << 20;

  /// At a steady rate, a full window drains in about an eighth of `timeout_ms`.
  SendWindow(std::int64_t timeout_ms, std::int64_t bytes_max)
      : share_(timeout_ms >= 30'000 ? 0.5 : 0.25),
        memory_ms_(static_cast<double>(timeout_ms) / 8 / share_),
        bytes_max_(std::clamp(bytes_max, kBytesMin, kBytesMax)),
        bytes_min_(std::clamp(timeout_ms * kBytesPerMsMin, kBytesMin, bytes_max_)) {}

  std::int64_t bytes() const {
    return std::clamp(static_cast<std::int64_t>(recent_bytes_ * share_), bytes_min_, bytes_max_);
  }

  void add_delivered(std::int64_t bytes, std::int64_t now_ms) {
    recent_bytes_ *= std::exp(static_cast<double>(updated_ms_ - now_ms) / memory_ms_);
    recent_bytes_ += static_cast<double>(bytes);
    updated_ms_ = now_ms;
  }

 private:
  static constexpr std::int64_t kBytesPerMsMin = 2;  // assumed before the first delivery

  // Of the recently delivered bytes. Below 1, because a quota admits a burst of about ten seconds.
  double share_;
  double memory_ms_;
  std::int64_t bytes_max_;
  std::int64_t bytes_min_;
  double recent_bytes_ = 0;
  std::int64_t updated_ms_ = 0;
};

}  // namespace oncelog::tools::migrate
