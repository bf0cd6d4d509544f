// Assigns latencies to time intervals.
#include "tools/bench/measure/timeline.h"

#include <algorithm>

namespace oncelog::tools::bench {

void Timeline::Interval::record(std::int64_t latency_ns) {
  const auto value = static_cast<std::uint64_t>(std::max<std::int64_t>(latency_ns, 0));
  const std::size_t bucket = Buckets::index_of(value);
  if (bucket >= counts_.size()) counts_.resize(bucket + 1);
  ++counts_[bucket];
  ++count_;
  max_ = std::max(max_, latency_ns);
}

void Timeline::Interval::merge(const Interval& other) {
  counts_.resize(std::max(counts_.size(), other.counts_.size()));
  for (std::size_t i = 0; i < other.counts_.size(); ++i)
    counts_[i] += other.counts_[i];
  count_ += other.count_;
  max_ = std::max(max_, other.max_);
}

std::int64_t Timeline::Interval::quantile(double fraction) const {
  const double wanted = fraction * static_cast<double>(count_);
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    seen += counts_[i];
    if (seen == 0 || static_cast<double>(seen) < wanted) continue;
    const std::uint64_t middle = (Buckets::begin_of(i) + Buckets::begin_of(i + 1) - 1) / 2;
    return std::min(static_cast<std::int64_t>(middle), max_);
  }
  return max_;
}

Timeline::Timeline(std::int64_t run_ms, std::int64_t rate) {
  constexpr std::int64_t kIntervalsMax = 50;
  constexpr std::int64_t kIntervalMsMin = 100;
  constexpr std::int64_t kSamplesPerIntervalMin = 40;
  std::int64_t count = run_ms / kIntervalMsMin;
  if (rate > 0) count = std::min(count, rate * run_ms / 1000 / kSamplesPerIntervalMin);
  count = std::clamp<std::int64_t>(count, 1, kIntervalsMax);
  intervals_.resize(static_cast<std::size_t>(count));
  interval_ns_ = std::max<std::int64_t>((run_ms * 1'000'000 + count - 1) / count, 1);
}

void Timeline::record(std::int64_t at_ns, std::int64_t latency_ns) {
  if (at_ns < 0) return;
  const auto index = static_cast<std::size_t>(at_ns / interval_ns_);
  if (index < intervals_.size()) intervals_[index].record(latency_ns);
}

void Timeline::merge(const Timeline& other) {
  for (std::size_t i = 0; i < intervals_.size(); ++i)
    intervals_[i].merge(other.intervals_[i]);
}

}  // namespace oncelog::tools::bench
