// A search for the highest rate that meets a latency limit.
#pragma once

#include <cmath>

namespace oncelog::tools::bench {

/// Bisects a range of rates on a logarithmic scale.
class RateSearch {
 public:
  RateSearch(double low, double high) : low_(low), high_(high) {}

  /// The rate to try next.
  double rate() const { return std::round(std::sqrt(low_ * high_)); }
  void record(bool sustained) {
    const double tried = rate();
    (sustained ? low_ : high_) = tried;
    if (sustained) best_ = tried;
  }
  /// The highest rate that was tried and sustained, or 0.
  double best() const { return best_; }

 private:
  double low_;
  double high_;
  double best_ = 0;
};

}  // namespace oncelog::tools::bench
