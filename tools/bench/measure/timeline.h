// Latency over the course of a load: one coarse histogram per time interval.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "storage/base/log_linear_buckets.h"

namespace oncelog::tools::bench {

/// THREADS  one at a time: give each thread its own and merge them.
class Timeline {
 public:
  class Interval {
   public:
    void record(std::int64_t latency_ns);
    void merge(const Interval& other);
    std::uint64_t count() const { return count_; }
    std::int64_t max() const { return max_; }
    /// Accurate to about 3 %. Returns 0 if the interval is empty.
    std::int64_t quantile(double fraction) const;

   private:
    using Buckets = LogLinearBuckets<4>;
    std::vector<std::uint64_t> counts_;  // grows to the highest bucket in use
    std::uint64_t count_ = 0;
    std::int64_t max_ = 0;
  };

  /// Has no intervals and records nothing.
  Timeline() = default;
  /// Divides `run_ms` into at most 50 intervals of at least 100 ms. They are longer if `rate`, in
  /// operations per second, would leave too few samples for a median; 0 means unknown.
  Timeline(std::int64_t run_ms, std::int64_t rate);

  /// `at_ns` counts from the start of the measurement. Times outside it are ignored.
  void record(std::int64_t at_ns, std::int64_t latency_ns);
  /// REQUIRES: both have the same intervals.
  void merge(const Timeline& other);

  const std::vector<Interval>& intervals() const { return intervals_; }
  std::int64_t interval_ns() const { return interval_ns_; }

 private:
  std::vector<Interval> intervals_;
  std::int64_t interval_ns_ = 1;
};

}  // namespace oncelog::tools::bench
