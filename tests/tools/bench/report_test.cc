// The report of a measuring command as a page and as JSON.
#include "tools/bench/measure/report.h"

#include <string>

#include <gtest/gtest.h>

namespace oncelog::tools::bench {
namespace {

Report small_report() {
  Measured part{"appends", {}};
  part.result.run_ms = 250;
  part.result.slices = {100, 200, 50};
  for (int i = 1; i <= 1000; ++i)
    part.result.latency.record(i * 50'000);
  Report report;
  report.title = "oncelog bench <append>";
  report.options = {{"load", "as fast as answers come"}};
  report.measured = {part};
  report.steps = {{"write", 20'000, 90'000, 12}};
  return report;
}

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST(BenchReport, ShowsCurvesAndStepsAndNeedsNothingFromOutside) {
  const std::string page = to_html(small_report());

  for (const char* part : {"oncelog bench &lt;append&gt;", "1400 per second", "99.9 %", "write",
                           "20.0 µs, 99 %: 90.0 µs", "aria-label=\"Latency by percentile\""})
    EXPECT_TRUE(contains(page, part)) << part;
  for (const char* part : {"http", "src=", "url(", "<script", "nan", "inf"})
    EXPECT_FALSE(contains(page, part)) << part;
}

TEST(BenchReport, IsAPageAlsoWhenNothingEnded) {
  Report report = small_report();
  report.measured.front().result = {};
  report.steps.clear();

  EXPECT_TRUE(contains(to_html(report), "No operation completed within the measured time"));
}

TEST(BenchReport, LeavesOutStepsThatWereNotMet) {
  StoreMetrics metrics;
  metrics.write.counts[100] = 3;

  const std::vector<Step> steps = steps_of(metrics);

  ASSERT_EQ(steps.size(), 1U);
  EXPECT_EQ(steps[0].name, "write");
  EXPECT_EQ(steps[0].samples, 3U);
}

TEST(BenchReport, GivesLatenciesInMicroseconds) {
  Histogram latency;
  latency.record(2500);

  const Json json = latency_json(latency);

  EXPECT_EQ(json["p50"], Json(2.5));
  EXPECT_EQ(json["max"], Json(2.5));
}

}  // namespace
}  // namespace oncelog::tools::bench
