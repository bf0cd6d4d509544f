// The ranges that `bench compare` reports, and its restart workload.
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/run_program.h"
#include "tools/bench/host/slow_disk.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/report/round_figures.h"
#include "tools/bench/report/series.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// The median of two rounds is the middle of their range.
void expect_range_of_two_rounds(const Json& engine, const std::string& key) {
  const Json::Array& range = engine[key + "_range"].items();
  ASSERT_EQ(range.size(), 2U) << to_text(engine);
  const Json ends = Json::object({{"low", range[0]}, {"high", range[1]}});
  EXPECT_LE(number_in(ends, "low"), number_in(ends, "high"));
  EXPECT_DOUBLE_EQ(number_in(engine, key), (number_in(ends, "low") + number_in(ends, "high")) / 2);
}

TEST(CompareRounds, EachFigureHasItsOwnMedianAndRange) {
  const RoundFigures rounds({{.per_second = 30, .p50_us = 1.5},
                             {.per_second = 10, .p50_us = 9},
                             {.per_second = 14, .p50_us = 0.5}});
  Json row;

  rounds.add_to(row, "rate", &RunFigures::per_second);

  EXPECT_EQ(row, Json::object({{"rate", 14.0}, {"rate_range", Json::array({10.0, 30.0})}}));
  EXPECT_EQ(rounds.cell(&RunFigures::per_second, 0), "14 (10 to 30)");
  EXPECT_EQ(rounds.latency_cell(&RunFigures::p50_us, kP50, 1000), "1.5 (0.5 to 9.0)");
  EXPECT_EQ(rounds.latency_cell(&RunFigures::p50_us, kP50, 1), "-");
}

TEST(CompareRounds, RatiosPairTheRunsOfEachRound) {
  const RoundFigures rounds({{.per_second = 30}, {.per_second = 10}, {.per_second = 20}});
  const RoundFigures base({{.per_second = 10}, {.per_second = 8}, {.per_second = 40}});

  EXPECT_EQ(rounds.rates_over(base).cell(&RunFigures::per_second, 2), "1.25 (0.50 to 3.00)");
}

TEST(CompareRounds, OneRoundIsPrintedWithoutARange) {
  const RunFigures run{.per_second = 30};

  EXPECT_EQ(RoundFigures({run}).cell(&RunFigures::per_second, 0), "30");
}

TEST(CompareRounds, EachWorkloadReportsRanges) {
  for (const std::string workload :
       {"--workload append", "--workload job --log-mib 1", "--rate 2000 --warm-up 0",
        "--workload fetch-latency --log-mib 1",
        "--workload many-logs --logs 2 --journal-mib 1 --only journal"}) {
    SCOPED_TRACE(workload);
    const std::string command =
        text("bench compare {} --ms 10 --rounds 2 --dir {}", workload, ::testing::TempDir());

    const ProgramRun printed = tools::run_program(command);
    const ProgramRun ran = tools::run_program(command + " --json");

    const std::size_t table = printed.out.find("medians (ranges) of 2 runs");
    ASSERT_NE(table, std::string::npos) << printed.out << printed.errors;
    EXPECT_NE(printed.out.find(" to ", printed.out.find("µs", table)), std::string::npos)
        << printed.out;
    ASSERT_EQ(ran.exit_code, 0) << ran.errors;
    const Json summary = parse_json(ran.out).value();
    const Json& result =
        summary.find("results") != nullptr ? summary["results"].items().at(0) : summary;
    ASSERT_FALSE(result["engines"].items().empty());
    for (const Json& engine : result["engines"].items())
      expect_range_of_two_rounds(engine, "p50_us");
  }
}

TEST(CompareRounds, ReportBeginsWithTheVerdictAndHasAPage) {
  const Result<TemporaryDirectory> directory = TemporaryDirectory::make("oncelog-test");
  ASSERT_OK(directory);
  const std::string path = directory->path() + "/report.html";
  for (const std::string workload :
       {"--workload append", "--rate 2000 --warm-up 0",
        "--workload many-logs --logs 2 --journal-mib 1 --only journal,limit"}) {
    SCOPED_TRACE(workload);

    const ProgramRun ran =
        tools::run_program(text("bench compare {} --ms 10 --rounds 2 --dir {} --html {}", workload,
                                directory->path(), path));

    ASSERT_EQ(ran.exit_code, 0) << ran.errors;
    const std::string verdict = ran.out.substr(0, ran.out.find('\n'));
    EXPECT_TRUE(verdict.starts_with("Winner: ") || verdict.starts_with("No winner: ")) << ran.out;
    const std::string page = read_text_file(path).value();
    EXPECT_LT(page.find(verdict), page.find("<table>")) << page;
    EXPECT_TRUE(page.contains("medians (ranges) of 2 runs")) << page;
  }
}

TEST(CompareRestart, TimesEachEngineOrSaysThatItIsMissing) {
  if (const Status support = SlowDisk::check_support_without_cache(); !support.ok())
    GTEST_SKIP() << support.error().message;

  const ProgramRun ran =
      tools::run_program("bench compare --workload restart --logs 4 --ms 10 --rounds 2 --json");

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  EXPECT_EQ(summary["engines"].items().size() + summary["missing"].items().size(), 2U);
  for (const Json& engine : summary["engines"].items()) {
    EXPECT_GT(number_in(engine, "restart_ms"), 0.7) << "less than the volume's access time";
    expect_range_of_two_rounds(engine, "restart_ms");
  }
}

TEST(CompareRestart, RefusesOptionsOfOtherWorkloads) {
  for (const std::string option :
       {"--threads 2", "--cold-read", "--records 5", "--commit per-log"}) {
    const ProgramRun ran = tools::run_program("bench compare --workload restart " + option);

    EXPECT_EQ(ran.exit_code, 2) << option;
    EXPECT_NE(ran.errors.find("the restart workload takes only"), std::string::npos) << ran.errors;
  }
}

}  // namespace
}  // namespace oncelog::tools::bench
