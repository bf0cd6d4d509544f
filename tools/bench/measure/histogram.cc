// Histogram: counting, quantiles, and the text format of percentile plotters.
#include "tools/bench/measure/histogram.h"

#include <algorithm>
#include <cmath>

#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr int kPointsPerHalf = 5;

}  // namespace

void Histogram::record(std::int64_t nanoseconds, std::uint64_t times) {
  if (times == 0) return;
  const std::int64_t value = std::clamp<std::int64_t>(nanoseconds, 0, kValueMax);
  counts_[Buckets::index_of(static_cast<std::uint64_t>(value))] += times;
  count_ += times;
  min_ = std::min(min_, value);
  max_ = std::max(max_, value);
  sum_ += static_cast<double>(value) * static_cast<double>(times);
}

void Histogram::merge(const Histogram& other) {
  for (std::size_t i = 0; i < counts_.size(); ++i)
    counts_[i] += other.counts_[i];
  count_ += other.count_;
  min_ = std::min(min_, other.min_);
  max_ = std::max(max_, other.max_);
  sum_ += other.sum_;
}

double Histogram::mean() const {
  return count_ == 0 ? 0 : sum_ / static_cast<double>(count_);
}

double Histogram::standard_deviation() const {
  if (count_ == 0) return 0;
  double squares = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    const double distance = static_cast<double>(value_of(i)) - mean();
    squares += distance * distance * static_cast<double>(counts_[i]);
  }
  return std::sqrt(squares / static_cast<double>(count_));
}

/// The middle of a bucket, and never a value beyond those that were recorded.
std::int64_t Histogram::value_of(std::size_t bucket) const {
  const std::uint64_t middle = (Buckets::begin_of(bucket) + Buckets::begin_of(bucket + 1) - 1) / 2;
  return std::clamp(static_cast<std::int64_t>(middle), min(), max());
}

std::int64_t Histogram::quantile(double p) const {
  if (count_ == 0) return 0;
  if (p >= 1) return max_;
  const double wanted = p * static_cast<double>(count_);
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    seen += counts_[i];
    if (seen > 0 && static_cast<double>(seen) >= wanted) return value_of(i);
  }
  return max_;
}

std::vector<Histogram::Point> Histogram::curve() const {
  std::vector<Point> points;
  if (count_ == 0) return points;
  std::size_t bucket = 0;
  std::uint64_t seen = counts_[0];
  double left = 1;  // above the present half
  for (int step = 0; true; step = (step + 1) % kPointsPerHalf) {
    if (step == 0 && !points.empty()) left /= 2;
    const double part = 1 - left + left / 2 * step / kPointsPerHalf;
    while (seen == 0 || static_cast<double>(seen) < part * static_cast<double>(count_))
      seen += counts_[++bucket];
    if (seen == count_ && !points.empty()) break;
    points.push_back({part, value_of(bucket), seen});
  }
  points.push_back({1, max_, count_});
  return points;
}

std::string to_hdr_text(const Histogram& histogram) {
  const auto micros = [](double nanoseconds) { return nanoseconds / 1000; };
  std::string out = text("{:>12} {:>14} {:>10} {:>14}\n\n", "Value", "Percentile", "TotalCount",
                         "1/(1-Percentile)");
  for (const Histogram::Point& point : histogram.curve()) {
    out += text("{:12.3f} {:14.12f} {:10}", micros(static_cast<double>(point.value)), point.part,
                point.at_most);
    if (point.part < 1) out += text(" {:14.2f}", 1 / (1 - point.part));
    out += '\n';
  }
  out += text("#[Mean    = {:12.3f}, StdDeviation   = {:12.3f}]\n", micros(histogram.mean()),
              micros(histogram.standard_deviation()));
  out += text("#[Max     = {:12.3f}, Total count    = {:12}]\n",
              micros(static_cast<double>(histogram.max())), histogram.count());
  return out;
}

}  // namespace oncelog::tools::bench
