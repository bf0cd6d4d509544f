// A histogram of latencies with a bounded relative error, in the manner of HdrHistogram.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/base/log_linear_buckets.h"

namespace oncelog::tools::bench {

/// Counts values of 0 .. 2^40 ns (18 minutes; others are clamped to this range) with an
/// error of at most 0.4 %. 66 KiB each.
///
/// THREADS  one at a time: give each thread its own and merge them.
class Histogram {
 public:
  static constexpr std::int64_t kValueMax = std::int64_t{1} << 40;

  Histogram() : counts_(Buckets::index_of(std::uint64_t{kValueMax}) + 1) {}
  void record(std::int64_t nanoseconds, std::uint64_t times = 1);
  void merge(const Histogram& other);

  std::uint64_t count() const { return count_; }
  // All 0 when nothing was recorded. The extremes are exact.
  std::int64_t min() const { return count_ == 0 ? 0 : min_; }
  std::int64_t max() const { return max_; }
  double mean() const;
  double standard_deviation() const;
  /// The value that the fraction `p` (0..1) of all values does not exceed.
  std::int64_t quantile(double p) const;
  double quantile_us(double p) const { return static_cast<double>(quantile(p)) / 1000; }

  struct Point {
    double part = 0;            ///< 0..1, of all values
    std::int64_t value = 0;     ///< which that part does not exceed
    std::uint64_t at_most = 0;  ///< how many values do not exceed it
  };
  /// The curve from the smallest value to the largest: five points for each half of what is left
  /// above (0, 0.1, .. 0.5, 0.55, .. 0.75, 0.775, ..), the last one with part 1. Empty when nothing
  /// was recorded.
  std::vector<Point> curve() const;

 private:
  using Buckets = LogLinearBuckets<8>;
  std::int64_t value_of(std::size_t bucket) const;

  std::vector<std::uint64_t> counts_;
  std::uint64_t count_ = 0;
  std::int64_t min_ = kValueMax;
  std::int64_t max_ = 0;
  double sum_ = 0;
};

/// The percentile distribution in microseconds, as the plotters of HdrHistogram read it.
std::string to_hdr_text(const Histogram& histogram);

}  // namespace oncelog::tools::bench
