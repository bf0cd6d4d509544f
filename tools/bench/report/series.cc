// Reduces histograms to figures and curves.
#include "tools/bench/report/series.h"

#include <algorithm>
#include <map>

namespace oncelog::tools::bench {
namespace {

double as_micros(std::int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1000;
}

template <class Distribution>
double percentile_of(const Distribution& latency, const Percentile& percentile) {
  if (latency.count() < percentile.samples_min) return kOmitted;
  return as_micros(latency.quantile(percentile.fraction));
}

Points percentile_curve(const Histogram& latency) {
  constexpr double kSamplesAboveMin = 10;
  Points points;
  if (latency.count() < kPercentiles[kP50].samples_min) return points;
  const double furthest = static_cast<double>(latency.count()) / kSamplesAboveMin;
  for (const Histogram::Point& point : latency.curve()) {
    if ((1 - point.part) * furthest <= 1) break;
    points.emplace_back(1 / (1 - point.part), as_micros(point.value));
  }
  points.emplace_back(furthest, as_micros(latency.quantile(1 - 1 / furthest)));
  return points;
}

template <class Figure>
Points by_round(std::span<const LoadResult> rounds, const Figure& figure_of) {
  Points points;
  for (const LoadResult& round : rounds) {
    const double value = figure_of(round);
    if (value < 0) return {};
    points.emplace_back(static_cast<double>(points.size() + 1), value);
  }
  return points;
}

double max_of(const Histogram& latency) {
  return latency.count() > 0 ? as_micros(latency.max()) : kOmitted;
}

void add_latency_over_time(const Timeline& timeline, double start_s, Series& series) {
  const double interval_s = static_cast<double>(timeline.interval_ns()) / 1e9;
  for (std::size_t i = 0; i < timeline.intervals().size(); ++i) {
    const Timeline::Interval& interval = timeline.intervals()[i];
    const auto add = [&](Points& points, double value) {
      if (value >= 0)
        points.emplace_back(start_s + (static_cast<double>(i) + 0.5) * interval_s, value);
    };
    add(series.p50_over_time, percentile_of(interval, kPercentiles[kP50]));
    add(series.p99_over_time, percentile_of(interval, kPercentiles[kP99]));
    add(series.max_over_time, interval.count() > 0 ? as_micros(interval.max()) : kOmitted);
  }
}

void add_rate_over_time(const LoadResult& result, double start_s, Series& series) {
  constexpr std::size_t kPointsMax = 200;
  const std::size_t step = (result.slices.size() + kPointsMax - 1) / kPointsMax;
  const auto seconds_at = [&](std::size_t slice) {
    const std::int64_t ms = static_cast<std::int64_t>(slice) * LoadResult::kSliceMs;
    return static_cast<double>(std::min(ms, result.run_ms)) / 1000;
  };
  for (std::size_t first = 0; first < result.slices.size(); first += step) {
    const std::size_t end = std::min(first + step, result.slices.size());
    std::uint64_t completed = 0;
    for (std::size_t i = first; i < end; ++i)
      completed += result.slices[i];
    series.rate_over_time.emplace_back(
        start_s + (seconds_at(first) + seconds_at(end)) / 2,
        static_cast<double>(completed) / (seconds_at(end) - seconds_at(first)));
  }
}

}  // namespace

Series summarize(std::string name, std::span<const LoadResult> rounds) {
  Series series;
  series.name = std::move(name);
  series.rate = rounds.front().rate;
  series.rounds = static_cast<std::int64_t>(rounds.size());
  Histogram latency;
  double start_s = 0;
  for (const LoadResult& round : rounds) {
    latency.merge(round.latency);
    series.per_second += round.per_second() / static_cast<double>(rounds.size());
    series.unbegun += static_cast<std::int64_t>(round.unbegun);
    series.overloaded_rounds += round.overloaded() ? 1 : 0;
    add_latency_over_time(round.timeline, start_s, series);
    add_rate_over_time(round, start_s, series);
    if (round.tail) {
      if (!series.tail) series.tail.emplace();
      series.tail->add_round(*round.tail, start_s);
    }
    start_s += static_cast<double>(round.run_ms) / 1000;
  }
  series.samples = static_cast<std::int64_t>(latency.count());
  for (std::size_t i = 0; i < kPercentiles.size(); ++i) {
    series.percentiles[i] = percentile_of(latency, kPercentiles[i]);
    series.round_percentiles[i] = by_round(rounds, [i](const LoadResult& round) {
      return percentile_of(round.latency, kPercentiles[i]);
    });
  }
  series.max = max_of(latency);
  series.round_max =
      by_round(rounds, [](const LoadResult& round) { return max_of(round.latency); });
  series.round_per_second =
      by_round(rounds, [](const LoadResult& round) { return round.per_second(); });
  series.by_percentile = percentile_curve(latency);
  return series;
}

double median_of(const Points& points) {
  if (points.empty()) return kOmitted;
  Points sorted = points;
  std::ranges::sort(sorted, {}, &Points::value_type::second);
  return (sorted[(sorted.size() - 1) / 2].second + sorted[sorted.size() / 2].second) / 2;
}

Spread spread_of(const Points& points) {
  if (points.empty()) return {};
  const auto extremes = std::ranges::minmax(points, {}, &Points::value_type::second);
  return {extremes.min.second, extremes.max.second};
}

std::vector<std::vector<const Series*>> group_by_name(const std::vector<Series>& all) {
  std::vector<std::vector<const Series*>> groups;
  std::map<std::string, std::size_t> positions;
  for (const Series& series : all) {
    const auto entry = positions.emplace(series.name, groups.size());
    if (entry.second) groups.emplace_back();
    groups[entry.first->second].push_back(&series);
  }
  for (std::vector<const Series*>& group : groups)
    std::ranges::sort(group, {}, &Series::rate);
  return groups;
}

std::vector<std::vector<const Series*>> group_by_rate(const std::vector<Series>& all) {
  std::map<std::int64_t, std::vector<const Series*>> by_rate;
  for (const Series& series : all)
    by_rate[series.rate].push_back(&series);
  std::vector<std::vector<const Series*>> groups;
  groups.reserve(by_rate.size());
  for (auto& [rate, group] : by_rate)
    groups.push_back(std::move(group));
  return groups;
}

}  // namespace oncelog::tools::bench
