// The loop over rates and rounds, with results that the test supplies.
#include "tools/bench/report/sweep.h"

#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/bench/steady_second.h"
#include "tools/bench/report/saved_report.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

class BenchSweep : public ::testing::Test {
 protected:
  /// A rate of 900 fails.
  SweepResult sweep(const std::string& rates, std::int64_t rounds) {
    const auto run = [&](std::size_t target, const LoadTimes& times) -> Result<LoadResult> {
      calls_ += text("{}@{} ", target, times.rate);
      if (times.rate == 900) return make_error(ErrorCode::kDiskFull, "the disk is full");
      return steady_second(times.rate, times.rate, 50);
    };
    const auto describe = [](const LoadResult& total) {
      return RateOutput{
          {},
          Json::object({{"samples", total.latency.count()}, {"per_second", total.per_second()}}),
          {{"figure", text("{}", total.rate)}}};
    };
    LoadArguments arguments;
    arguments.sweep = rates;
    arguments.rounds = rounds;
    return run_sweep({"calls", {"a", "b"}, run, describe}, arguments);
  }

  std::string calls_;
};

TEST_F(BenchSweep, InterleavesTheRoundsOfEachRateAndAddsThem) {
  const SweepResult result = sweep("200,100", 2);

  ASSERT_OK(result.status);
  EXPECT_EQ(calls_, "0@100 1@100 1@100 0@100 0@200 1@200 1@200 0@200 ");
  ASSERT_TRUE(result.output);
  EXPECT_EQ(result.output->summary["runs"].items().at(1),
            Json::object({{"samples", 400}, {"per_second", 200.0}, {"rounds", 2}}));
  EXPECT_EQ(result.output->report.series.size(), 4U);
  EXPECT_EQ(result.output->report.options.back(), Facts::value_type("figure at 200/s", "200"));
}

TEST_F(BenchSweep, KeepsTheFinishedRatesAndSavesTheError) {
  const SweepResult result = sweep("100,900,1000", 1);

  EXPECT_FALSE(result.status.ok());
  EXPECT_EQ(calls_, "0@100 1@100 0@900 ");
  ASSERT_TRUE(result.output);
  const Result<Report> saved =
      parse_report(to_text(with_report(result.output->summary, result.output->report)));
  ASSERT_OK(saved);
  EXPECT_EQ(saved->series.size(), 2U);
  EXPECT_NE(warnings_of(*saved).at(0).find("ended at 900 per second"), std::string::npos);
}

TEST_F(BenchSweep, HasNoReportIfTheFirstRateFails) {
  const SweepResult result = sweep("900", 1);

  EXPECT_FALSE(result.status.ok());
  EXPECT_FALSE(result.output);
}

}  // namespace
}  // namespace oncelog::tools::bench
