// The sentence with which a comparison begins.
#include "tools/bench/report/verdict.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/bench/steady_second.h"
#include "tools/bench/report/report.h"
#include "tools/bench/report/report_page.h"
#include "tools/bench/report/saved_report.h"

namespace oncelog::tools::bench {
namespace {

std::string verdict_on_rates(std::vector<Side> sides) {
  return verdict_of({"64 logs", "appends/s", false, std::move(sides)});
}

/// Two rounds, of which the second is 10 µs slower.
Series two_rounds(const char* name, std::int64_t rate, std::int64_t completed, std::int64_t us) {
  return summarize(name, std::vector{steady_second(rate, completed, us),
                                     steady_second(rate, completed, us + 10)});
}

std::vector<std::string> verdicts_on_series(std::vector<Series> series) {
  Report report;
  report.series = std::move(series);
  return verdicts_of(report);
}

TEST(Verdict, NamesTheWinnerAndTheFactorWhicheverSideItIs) {
  const Side own{"oncelog", SideRole::kOwn, {30, 20, 25}};

  EXPECT_EQ(verdict_on_rates({own, {"peer", SideRole::kPeer, {9, 10, 19}}}),
            "Winner: oncelog by a factor of 2.50 over peer. 64 logs, appends/s: 25 (20 to 30) "
            "against 10 (9 to 19).");
  EXPECT_TRUE(verdict_on_rates({own, {"peer", SideRole::kPeer, {31, 50, 60}}})
                  .starts_with("Winner: peer by a factor of 2.00 over oncelog."));
}

TEST(Verdict, HasNoWinnerIfTheRangesTouch) {
  EXPECT_TRUE(
      verdict_on_rates({{"a", SideRole::kOwn, {20, 90, 95}}, {"b", SideRole::kPeer, {9, 10, 20}}})
          .starts_with("No winner: the ranges of a and b overlap."));
}

TEST(Verdict, DoesNotDeclareAWinnerAfterOneRound) {
  EXPECT_EQ(verdict_on_rates({{"a", SideRole::kOwn, {20}}, {"b", SideRole::kPeer, {10}}}),
            "Ahead: a by a factor of 2.00 over b. 64 logs, appends/s: 20 against 10. One round has "
            "no range; raise --rounds.");
}

TEST(Verdict, HasNoFactorOverASideThatCompletedNothing) {
  EXPECT_TRUE(verdict_on_rates({{"a", SideRole::kOwn, {2, 3}}, {"b", SideRole::kPeer, {0, 0}}})
                  .starts_with("Winner: a over b."));
}

TEST(Verdict, PrefersTheBestPeerToABaseline) {
  std::vector<Side> sides{{"limit", SideRole::kBaseline, {80, 80}},
                          {"oncelog", SideRole::kOwn, {40, 40}}};
  EXPECT_TRUE(
      verdict_on_rates(sides).starts_with("Winner: limit by a factor of 2.00 over oncelog."));

  sides.push_back({"slow", SideRole::kPeer, {1, 1}});
  sides.push_back({"fast", SideRole::kPeer, {10, 10}});

  EXPECT_TRUE(
      verdict_on_rates(sides).starts_with("Winner: oncelog by a factor of 4.00 over fast."));
  EXPECT_EQ(verdict_on_rates({sides.front()}), "");
}

TEST(Verdict, ComparesTheLatencyOfSeriesAtAFixedRate) {
  const std::vector<std::string> verdicts =
      verdicts_on_series({two_rounds("a", 1000, 1000, 195), two_rounds("b", 1000, 1000, 95)});

  ASSERT_EQ(verdicts.size(), 2U);
  EXPECT_EQ(verdicts[0],
            "Winner: b by a factor of 2.00 over a. 1000 offered/s, p50 latency: 100 µs (95.0 µs to "
            "105 µs) against 200 µs (195 µs to 205 µs).");
  EXPECT_TRUE(verdicts[1].contains("p99 latency")) << verdicts[1];
}

TEST(Verdict, ComparesTheRateUnderOverloadAndInAClosedLoop) {
  for (const std::int64_t rate : {0, 1000}) {
    const std::vector<std::string> verdicts =
        verdicts_on_series({two_rounds("a", rate, 1000, 200), two_rounds("b", rate, 250, 50)});

    ASSERT_EQ(verdicts.size(), 1U);
    EXPECT_TRUE(verdicts[0].starts_with("Winner: a by a factor of 4.00 over b.")) << verdicts[0];
    EXPECT_TRUE(verdicts[0].contains("completed/s")) << verdicts[0];
  }
}

TEST(Verdict, PrefersAnOverloadedPeerToTheBareDevice) {
  const std::vector<std::string> verdicts =
      verdicts_on_series({two_rounds("a", 1000, 1000, 200), two_rounds("b", 1000, 250, 50),
                          two_rounds("bare device", 1000, 1000, 200)});

  ASSERT_EQ(verdicts.size(), 1U);
  EXPECT_TRUE(verdicts[0].starts_with("Winner: a by a factor of 4.00 over b.")) << verdicts[0];
}

TEST(Verdict, ComparesTheSameSeriesOfTwoSavedRuns) {
  const std::vector<std::string> verdicts = verdicts_on_series(
      {two_rounds("old: serve", 0, 100, 50), two_rounds("old: library", 0, 900, 50),
       two_rounds("new: serve", 0, 200, 50), two_rounds("new: library", 0, 300, 50)});

  ASSERT_EQ(verdicts.size(), 2U);
  EXPECT_TRUE(
      verdicts[0].starts_with("Winner: old: library by a factor of 3.00 over new: library."));
  EXPECT_TRUE(verdicts[1].starts_with("Winner: new: serve by a factor of 2.00 over old: serve."));
}

TEST(Verdict, IsInThePageAndTheJsonUnlessTheSeriesAreUnrelated) {
  Report report;
  report.series = {two_rounds("<a>", 100, 100, 50), two_rounds("b", 100, 100, 200)};

  const std::string page = to_html(report);
  EXPECT_LT(page.find("Winner: &lt;a&gt;"), page.find("<table>"));
  EXPECT_EQ(with_report(Json::object(), report)["verdicts"], Json::array_of(verdicts_of(report)));

  report.compares_series = false;

  EXPECT_TRUE(verdicts_of(report).empty());
}

}  // namespace
}  // namespace oncelog::tools::bench
