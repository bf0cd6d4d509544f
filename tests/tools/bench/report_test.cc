// Reports: omitted percentiles, warnings, sweeps, the page, and saving and overlaying runs.
#include "tools/bench/report/report.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/bench/steady_second.h"
#include "tools/bench/report/report_page.h"
#include "tools/bench/report/saved_report.h"
#include "tools/bench/report/workload.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

Report report_with(std::vector<Series> series) {
  Report report;
  report.title = "oncelog bench <append>";
  report.options = {{"load", "open loop"}};
  report.environment.facts = {{"kernel", "Linux 6.1"}};
  report.series = std::move(series);
  return report;
}

Report small_report() {
  return report_with({summarize("appends", steady_second(1000, 1000, 50))});
}

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST(BenchReport, PageHasChartsAndFactsAndLoadsNothingElse) {
  Report report = small_report();
  report.steps = {{"write", 20'000, 90'000, 1000}, {"rare step", 1, 1, 19}};

  const std::string page = to_html(report);

  for (const char* part :
       {"oncelog bench &lt;append&gt;", "<td>1000</td>", "Linux 6.1", "open loop",
        "20.0 µs, p99: 90.0 µs", "aria-label=\"Latency by percentile\"",
        "aria-label=\"Latency over time\"", ">99 %<"})
    EXPECT_TRUE(contains(page, part)) << part;
  for (const char* part :
       {"http", "src=", "url(", "<script", "nan", "inf", "99.9 %", "rare step", "Warning"})
    EXPECT_FALSE(contains(page, part)) << part;
}

TEST(BenchReport, WarnsOfARunWithoutSamples) {
  EXPECT_TRUE(contains(to_html(report_with({summarize("appends", LoadResult())})),
                       "no operation was measured"));
}

TEST(BenchReport, OmitsAPercentileWithFewerThanTenSamplesAboveIt) {
  const Series enough = summarize("a", steady_second(1000, 1000, 50));
  const Series too_few = summarize("a", steady_second(999, 999, 50));

  EXPECT_EQ(results_table({enough})[1],
            (std::vector<std::string>{"a", "1000", "1000", "1000", "50.0 µs", "50.0 µs", "50.0 µs",
                                      "-", "-", "50.0 µs"}));
  EXPECT_EQ(too_few.percentiles[kP99], kOmitted);
  const Json saved = with_report(Json::object(), report_with({too_few}));
  EXPECT_EQ(saved["series"].items().at(0)["latency_us"].find("p99"), nullptr);
}

TEST(BenchReport, WarnsOfOverloadBeforeAnyFigure) {
  LoadResult result = steady_second(1000, 400, 50);
  result.unbegun = 600;

  const std::string page = to_html(report_with({summarize("appends", result)}));

  EXPECT_LT(page.find("overloaded, with 400 per second completed"), page.find("<table>"));
  EXPECT_LT(page.find("600 scheduled operations had not started"), page.find("<table>"));
  EXPECT_TRUE(contains(page, "<td>≥ 50.0 µs</td>"));
}

TEST(BenchReport, DoesNotMistakeALongCommitIntervalForOverload) {
  LoadResult result = steady_second(1000, 900, 50);
  EXPECT_TRUE(result.overloaded());

  result.grouping_ms = 100;

  EXPECT_FALSE(result.overloaded());
}

TEST(BenchReport, ComparesTheMediansOfTheRounds) {
  const auto rounds = [](std::int64_t a, std::int64_t b, std::int64_t c) {
    return std::vector{steady_second(100, 100, a), steady_second(100, 100, b),
                       steady_second(100, 100, c)};
  };

  const Table table = comparison_table(
      {summarize("a", rounds(900, 100, 50)), summarize("b", rounds(250, 200, 300))});

  EXPECT_EQ(table.at(2),
            (std::vector<std::string>{"b", "100", "250 µs", "2.50", "-", "-", "200 µs to 300 µs"}));
}

TEST(BenchReport, GivesTheSpreadOfEachFigure) {
  const std::vector rounds{steady_second(100, 100, 300), steady_second(100, 98, 200)};

  const Table table = spread_table({summarize("a", rounds)});

  using Row = std::vector<std::string>;
  EXPECT_EQ(table.at(1), (Row{"a, lowest", "100", "98", "200 µs", "-", "-", "-", "-", "200 µs"}));
  EXPECT_EQ(table.at(2), (Row{"a, highest", "100", "100", "300 µs", "-", "-", "-", "-", "300 µs"}));
  EXPECT_TRUE(spread_table(small_report().series).empty());
}

TEST(BenchReport, MarksSaturationButNotAStallBelowASustainedRate) {
  const Report report = report_with({summarize("a", steady_second(100, 50, 50)),
                                     summarize("a", steady_second(200, 200, 50)),
                                     summarize("a", steady_second(400, 250, 9000))});

  EXPECT_EQ(saturation_notes(report.series),
            std::vector<std::string>{"a: saturates between 200 and 400 per second."});
  EXPECT_TRUE(contains(to_html(report), "class=\"cross\""));
}

TEST(BenchReport, DoesNotCallARateSustainedIfOneRoundFellBehind) {
  const std::vector rounds{steady_second(200, 200, 50), steady_second(200, 100, 50),
                           steady_second(200, 200, 50)};

  const std::vector<std::string> notes =
      saturation_notes({summarize("a", steady_second(100, 100, 50)), summarize("a", rounds)});

  EXPECT_PRED2(contains, notes.at(0), "overloaded in 1 of 3 rounds at 200 per second");
}

TEST(BenchReport, ShowsAStallAtItsTime) {
  LoadResult result = steady_second(1000, 1000, 50);
  result.timeline.record(750'000'000, 8'000'000);

  const Series series = summarize("a", result);

  ASSERT_EQ(series.max_over_time.size(), 10U);
  EXPECT_DOUBLE_EQ(series.max_over_time[7].first, 0.75);
  EXPECT_EQ(series.max_over_time[7].second, 8000);
  EXPECT_EQ(series.max_over_time[6].second, 50);
  EXPECT_NEAR(series.p50_over_time.at(7).second, 50, 2);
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

TEST(SavedBenchReport, GivesTheSamePageAfterLoading) {
  Report report = report_with({summarize("a", steady_second(1000, 1000, 50)),
                               summarize("a", steady_second(20'000, 15'000, 700))});
  report.environment.warnings = {"not durable"};

  const Result<Report> loaded = parse_report(to_text(with_report(Json::object(), report)));

  ASSERT_OK(loaded);
  EXPECT_EQ(to_html(*loaded), to_html(report));
}

TEST(SavedBenchReport, LoadsWithoutTheRoundsThatEarlierReleasesOmitted) {
  Json saved = with_report(Json::object(), small_report());
  Json series = saved["series"].items().at(0);
  for (const char* key :
       {"round_p90_us", "round_p99_9_us", "round_p99_99_us", "round_max_us", "round_per_second"}) {
    ASSERT_NE(series.find(key), nullptr) << key;
    series.erase(key);
  }
  saved.set("series", Json::array({series}));

  const Result<Report> loaded = parse_report(to_text(saved));

  ASSERT_OK(loaded);
  EXPECT_EQ(median_of(loaded->series.at(0).round_percentiles[kP99]), 50);
}

TEST(SavedBenchReport, NamesTheInvalidMember) {
  const std::string saved = to_text(with_report(Json::object(), small_report()));
  const auto error_after = [&](const std::string& from, const std::string& to) {
    const auto loaded = parse_report(std::string(saved).replace(saved.find(from), from.size(), to));
    return loaded.ok() ? "accepted" : loaded.error().message;
  };

  EXPECT_PRED2(contains, error_after("\"report_format\":1", "\"report_format\":2"),
               "report_format");
  EXPECT_PRED2(contains, error_after("\"samples\":1000", "\"samples\":-1"), "series[0].samples");
  EXPECT_PRED2(contains, error_after("\"rounds\":1", "\"rounds\":0"), "series[0].rounds");
  EXPECT_PRED2(contains, error_after("\"rate_over_time\":[", "\"rate_over_time\":[[1],"),
               "series[0].rate_over_time[0]");
  EXPECT_PRED2(contains, error_after("\"Linux 6.1\"", "6"), "environment.kernel");
}

TEST(SavedBenchReport, OverlayKeepsEachRunsWarningsAndDifferingFacts) {
  Report other = small_report();
  other.environment = {{{"kernel", "Linux 6.6"}}, {"not durable"}};

  const Result<Report> both = overlay({{"old", small_report()}, {"new", other}});

  ASSERT_OK(both);
  EXPECT_EQ(both->series.at(1).name, "new");
  EXPECT_EQ(both->options, (Facts{{"command", other.title}, {"load", "open loop"}}));
  EXPECT_EQ(both->environment.facts,
            (Facts{{"old: kernel", "Linux 6.1"}, {"new: kernel", "Linux 6.6"}}));
  EXPECT_EQ(warnings_of(*both), std::vector<std::string>{"new: not durable"});
}

Report report_saved_as(const std::string& members) {
  Report report = small_report();
  report.workload = workload_of(parse_json('{' + members + '}').value());
  return report;
}

TEST(SavedBenchReport, OverlayNamesEveryOptionThatDiffersFromTheFirstRun) {
  const Result<Report> both = overlay(
      {{"old", report_saved_as(R"("records": 100, "shards": 1, "options": {"client": "acks=1"})")},
       {"new", report_saved_as(R"("runs": [{"records": 1, "shards": 1}])")}});

  ASSERT_OK(both);
  EXPECT_EQ(warnings_of(*both),
            std::vector<std::string>{
                "the workload of new differs from that of old: --records is 1 instead of 100; the "
                "client is unset instead of \"acks=1\""});
}

TEST(SavedBenchReport, OverlayDoesNotTakeFiguresOrPortsForOptions) {
  const auto report = [](int number) {
    return report_saved_as(text(R"("page_bytes": {0}, "options": {{"device I/O": "{0}",
        "target serve": "at 127.0.0.1:{0}; commit: journal"}})",
                                number));
  };

  const Result<Report> both = overlay({{"old", report(1)}, {"new", report(2)}});

  ASSERT_OK(both);
  EXPECT_EQ(warnings_of(*both), std::vector<std::string>{});
}

TEST(SavedBenchReport, OverlayRejectsRunsThatCannotBeDistinguished) {
  EXPECT_FALSE(overlay({{"run", small_report()}, {"run", small_report()}}).ok());
}

}  // namespace
}  // namespace oncelog::tools::bench
