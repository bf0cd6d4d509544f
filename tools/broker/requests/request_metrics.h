// Counters of requests, connections and loops. Only API keys and error codes become labels, so
// clients cannot multiply them.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>

#include "tools/broker/protocol/errors.h"

namespace oncelog::tools::broker {

/// THREADS  any.
struct DurationCounts {
  static constexpr auto kBoundsUs =
      std::to_array<std::int64_t>({100, 250, 500, 1'000, 2'500, 5'000, 10'000, 25'000, 50'000,
                                   100'000, 250'000, 500'000, 1'000'000, 5'000'000, 30'000'000});

  void add(std::int64_t duration_ns) {
    const std::int64_t us = std::max<std::int64_t>(duration_ns, 0) / 1'000;
    ++counts.at(
        static_cast<std::size_t>(std::ranges::lower_bound(kBoundsUs, us) - kBoundsUs.begin()));
    sum_us += us;
  }

  std::array<std::atomic<std::int64_t>, kBoundsUs.size() + 1> counts{};  ///< the last is unbounded
  std::atomic<std::int64_t> sum_us = 0;
};

/// THREADS  any.
class RequestMetrics {
 public:
  static constexpr std::int16_t kApiKeys = 128;
  struct OfApi {
    DurationCounts latency;
    std::atomic<std::int64_t> request_bytes = 0;
    std::atomic<std::int64_t> response_bytes = 0;
  };
  using Errors = std::map<std::pair<std::int16_t, KafkaError>, std::int64_t>;

  /// REQUIRES: the broker supports `api`.
  OfApi& of(std::int16_t api) { return apis_.at(static_cast<std::size_t>(api)); }
  void count_error(std::int16_t api, KafkaError error) {
    const std::lock_guard lock(mutex_);
    ++errors_[{api, error}];
  }
  Errors errors() const {
    const std::lock_guard lock(mutex_);
    return errors_;
  }

  std::atomic<std::int64_t> connections = 0;
  std::atomic<std::int64_t> refused_connections = 0;
  DurationCounts loop_lag;

 private:
  std::array<OfApi, kApiKeys> apis_;
  mutable std::mutex mutex_;
  Errors errors_;  // guarded by mutex_
};

}  // namespace oncelog::tools::broker
