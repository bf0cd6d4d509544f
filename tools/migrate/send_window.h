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

  /// At a steady rate, a full window drains in an eighth of `timeout_ms`.
  SendWindow(std::int64_t timeout_ms, std::int64_t bytes_max)
      : memory_ms_(static_cast<double>(timeout_ms) / 2),
        bytes_max_(std::clamp(bytes_max, kBytesMin, kBytesMax)) {}

  std::int64_t bytes() const {
    // A quarter, because a quota admits a burst of about ten seconds before it throttles.
    return std::clamp(static_cast<std::int64_t>(recent_bytes_ / 4), kBytesMin, bytes_max_);
  }

  void add_delivered(std::int64_t bytes, std::int64_t now_ms) {
    recent_bytes_ *= std::exp(static_cast<double>(updated_ms_ - now_ms) / memory_ms_);
    recent_bytes_ += static_cast<double>(bytes);
    updated_ms_ = now_ms;
  }

 private:
  double memory_ms_;
  std::int64_t bytes_max_;
  double recent_bytes_ = 0;
  std::int64_t updated_ms_ = 0;
};

}  // namespace oncelog::tools::migrate
