// Histograms of latencies: the error they allow, quantiles, merging, and the plotters' text.
#include "tools/bench/measure/histogram.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/base/log_linear_buckets.h"

namespace oncelog::tools::bench {
namespace {

std::uint64_t seed() {
  const char* const given = std::getenv("ONCELOG_SEED");  // NOLINT(concurrency-mt-unsafe)
  const std::uint64_t value =
      given != nullptr ? std::strtoull(given, nullptr, 10) : std::random_device{}();
  std::cout << "ONCELOG_SEED=" << value << '\n';
  return value;
}

/// Latencies as they are: most near 50 us, few of milliseconds.
std::vector<std::int64_t> latencies(std::size_t count) {
  std::mt19937_64 random(seed());
  std::lognormal_distribution<double> spread(10.8, 1.5);
  std::vector<std::int64_t> values;
  for (std::size_t i = 0; i < count; ++i)
    values.push_back(static_cast<std::int64_t>(spread(random)));
  return values;
}

TEST(LogLinearBuckets, LieBehindOneAnotherAndHoldWhatBeginsInThem) {
  using Buckets = LogLinearBuckets<4>;
  static_assert(Buckets::index_of(0) == 0);
  static_assert(Buckets::index_of(31) + 1 == Buckets::index_of(32));

  for (std::size_t bucket = 0; bucket < 800; ++bucket) {
    const std::uint64_t begin = Buckets::begin_of(bucket);
    const std::uint64_t end = Buckets::begin_of(bucket + 1);

    EXPECT_EQ(Buckets::index_of(begin), bucket);
    EXPECT_EQ(Buckets::index_of(end - 1), bucket);
    EXPECT_LE((end - begin - 1) * 16, begin) << "wider than a sixteenth";
  }
}

TEST(Histogram, KnowsEachQuantileWithinItsError) {
  std::vector<std::int64_t> values = latencies(20000);
  Histogram histogram;
  for (const std::int64_t value : values)
    histogram.record(value);
  std::sort(values.begin(), values.end());

  for (const double part : {0.01, 0.5, 0.9, 0.99, 0.999}) {
    const auto exact = static_cast<double>(
        values[static_cast<std::size_t>(part * static_cast<double>(values.size())) - 1]);

    EXPECT_NEAR(static_cast<double>(histogram.quantile(part)), exact, exact * 0.004 + 1) << part;
  }
  EXPECT_EQ(histogram.quantile(1), values.back());
  EXPECT_EQ(histogram.min(), values.front());
  EXPECT_EQ(histogram.count(), values.size());
}

TEST(Histogram, IsTheSameWhetherValuesWereCountedTogetherOrMerged) {
  const std::vector<std::int64_t> values = latencies(3000);
  Histogram together;
  Histogram first;
  Histogram second;
  for (std::size_t i = 0; i < values.size(); ++i) {
    together.record(values[i]);
    (i % 3 == 0 ? first : second).record(values[i]);
  }

  first.merge(second);

  EXPECT_EQ(to_hdr_text(first).substr(0, 2000), to_hdr_text(together).substr(0, 2000));
  EXPECT_EQ(first.max(), together.max());
  EXPECT_EQ(first.min(), together.min());
}

TEST(Histogram, TakesTheNearestForWhatLiesOutside) {
  Histogram histogram;

  histogram.record(-5);
  histogram.record(INT64_MAX);

  EXPECT_EQ(histogram.min(), 0);
  EXPECT_EQ(histogram.max(), Histogram::kValueMax);
  EXPECT_EQ(histogram.count(), 2U);
}

TEST(Histogram, IsAllZeroWhileEmpty) {
  const Histogram histogram;

  EXPECT_EQ(histogram.quantile(0.5), 0);
  EXPECT_EQ(histogram.min(), 0);
  EXPECT_EQ(histogram.mean(), 0);
  EXPECT_TRUE(histogram.curve().empty());
}

TEST(Histogram, DrawsACurveThatRisesToTheLargestValue) {
  Histogram histogram;
  for (int i = 1; i <= 1000; ++i)
    histogram.record(i * 1000);

  const std::vector<Histogram::Point> curve = histogram.curve();

  ASSERT_GT(curve.size(), 20U);
  for (std::size_t i = 1; i < curve.size(); ++i) {
    EXPECT_GT(curve[i].part, curve[i - 1].part);
    EXPECT_GE(curve[i].value, curve[i - 1].value);
    EXPECT_GE(curve[i].at_most, curve[i - 1].at_most);
  }
  EXPECT_EQ(curve.back().part, 1);
  EXPECT_EQ(curve.back().value, 1'000'000);
  EXPECT_EQ(curve.back().at_most, 1000U);
}

// The columns that plotters look for: value, part, count, and 1/(1-part) in all lines but the last.
TEST(Histogram, WritesWhatPlottersOfHdrHistogramRead) {
  Histogram histogram;
  histogram.record(10'000, 9);
  histogram.record(30'000);

  std::istringstream text(to_hdr_text(histogram));

  std::string line;
  std::getline(text, line);
  EXPECT_EQ(line, "       Value     Percentile TotalCount 1/(1-Percentile)");
  std::getline(text, line);
  EXPECT_EQ(line, "");
  std::getline(text, line);
  EXPECT_EQ(line, "      10.000 0.000000000000          9           1.00");
  std::string last;
  while (std::getline(text, line) && !line.starts_with('#'))
    last = line;
  EXPECT_EQ(last, "      30.000 1.000000000000         10");
  EXPECT_TRUE(line.starts_with("#[Mean    =       12.000, StdDeviation   = ")) << line;
}

}  // namespace
}  // namespace oncelog::tools::bench
