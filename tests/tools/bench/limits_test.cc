// The limits of `bench report`: their syntax, verdicts, warnings and exit codes.
#include "tools/bench/report/limits.h"

#include <cstdint>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"
#include "tests/tools/bench/steady_second.h"
#include "tests/tools/run_program.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// One round for each latency, at 100 operations per second.
LabelledReport run_with_rounds(const std::vector<std::int64_t>& latencies_us,
                               std::int64_t completed = 100) {
  std::vector<LoadResult> rounds;
  rounds.reserve(latencies_us.size());
  for (const std::int64_t latency_us : latencies_us)
    rounds.push_back(steady_second(100, completed, latency_us));
  LabelledReport run{"run", {}};
  run.report.series = {summarize("appends", rounds)};
  return run;
}

/// "ok" or "failed", followed by the warnings; or the error.
std::string limit_verdict(const std::string& given, const std::vector<LabelledReport>& runs) {
  const Result<Limit> limit =
      given.contains('=') ? parse_latency_limit(given) : parse_rate_limit(given);
  if (!limit.ok()) return limit.error().message;
  const Result<LimitResults> results = check_limits({*limit}, runs);
  if (!results.ok()) return results.error().message;
  std::string out = results->failed == 0 ? "ok" : "failed";
  for (const std::string& warning : results->warnings)
    out += "; " + warning;
  return out;
}

bool mentions(const std::string& verdict, const std::string& part) {
  return verdict.contains(part);
}

TEST(BenchLimits, RejectMalformedLimits) {
  for (const char* given : {"", "p99", "p99=", "p99=5", "p98=5ms", "p99=-1ms", "p99=0x", "p99=nans",
                            "p99=1.2.3s", "p99=5 ms", "=5ms"})
    EXPECT_FALSE(parse_latency_limit(given).ok()) << given;
  for (const char* given : {"", "x", "0", "5ms", "95%", "1e3"})
    EXPECT_FALSE(parse_rate_limit(given).ok()) << given;
}

TEST(BenchLimits, CompareAbsoluteValuesInEachUnit) {
  const LabelledReport run = run_with_rounds({2000, 2000}, 98);

  for (const char* given : {"p50=2100us", "p50=2.1ms", "max=0.1s", "98"})
    EXPECT_EQ(limit_verdict(given, {run}), "ok") << given;
  for (const char* given : {"p50=1900us", "p50=1.9ms", "max=0.001s", "99"})
    EXPECT_EQ(limit_verdict(given, {run}), "failed") << given;
}

TEST(BenchLimits, CompareFactorsWithTheFirstRun) {
  const LabelledReport base = run_with_rounds({100, 110});

  EXPECT_EQ(limit_verdict("p50=1.3x", {base, run_with_rounds({120, 125})}), "ok");
  EXPECT_EQ(limit_verdict("p50=1.3x", {base, run_with_rounds({200, 220})}), "failed");
  EXPECT_EQ(limit_verdict("0.95x", {base, run_with_rounds({100, 100}, 96)}), "ok");
  EXPECT_EQ(limit_verdict("0.95x", {base, run_with_rounds({100, 100}, 90)}), "failed");
}

TEST(BenchLimits, WarnIfTheRoundsDisagreeOrAreTooFew) {
  const LabelledReport noisy = run_with_rounds({100, 100, 900});

  EXPECT_PRED2(mentions, limit_verdict("p50=200us", {noisy}), "ok; the spread of p50");
  EXPECT_PRED2(mentions, limit_verdict("max=200us", {noisy}), "failed; the spread of max");
  EXPECT_PRED2(mentions, limit_verdict("p50=1.3x", {noisy, run_with_rounds({200, 200})}),
               "too wide for the limit");
  EXPECT_PRED2(mentions, limit_verdict("p50=1s", {run_with_rounds({100})}), "is unknown");
}

TEST(BenchLimits, DoNotApplyToTheBareDevice) {
  const LabelledReport plain = run_with_rounds({100, 100});
  LabelledReport both = plain;
  both.report.series.push_back(run_with_rounds({9000, 9000}).report.series.at(0));
  both.report.series.back().name = "bare device";

  EXPECT_EQ(limit_verdict("p50=1ms", {both}), "ok");
  EXPECT_EQ(limit_verdict("p50=2x", {plain, both}), "ok");
  EXPECT_EQ(limit_verdict("p50=2x", {both, plain}), "ok");
}

TEST(BenchLimits, WarnOfARateThatSeemsToLackItsX) {
  EXPECT_PRED2(mentions, limit_verdict("0.95", {run_with_rounds({100, 100})}), "write 0.95x");
  EXPECT_EQ(limit_verdict("0.95", {run_with_rounds({100, 100}, 1)}), "ok");
}

TEST(BenchLimits, FailAnOverloadedRunWhateverItsLatency) {
  EXPECT_EQ(limit_verdict("p50=1s", {run_with_rounds({100, 100}, 50)}), "failed");
}

TEST(BenchLimits, DoNotPassOnAMissingFigure) {
  const LabelledReport run = run_with_rounds({100, 100});
  LabelledReport partial = run;
  partial.report.error = "the disk is full";
  LabelledReport longer = run;
  longer.report.series.push_back(summarize("appends", steady_second(200, 200, 100)));

  EXPECT_PRED2(mentions, limit_verdict("p99=1s", {run}), "p99 needs 1000 samples");
  EXPECT_PRED2(mentions, limit_verdict("p50=2x", {run}), "needs two files");
  EXPECT_PRED2(mentions, limit_verdict("p50=1s", {partial}), "the disk is full");
  EXPECT_PRED2(mentions, limit_verdict("p50=2x", {longer, run}), "at 200 per second");
  EXPECT_PRED2(mentions, limit_verdict("p50=2x", {run, longer}), "at 200 per second");
  EXPECT_PRED2(mentions, limit_verdict("p50=2x", {run_with_rounds({100}, 50), run}), "overloaded");
}

TEST(BenchLimits, DecideTheExitCodeOfTheCommand) {
  const test::TempDirectory folder;
  for (const std::int64_t latency_us : {100, 200}) {
    std::ofstream(folder.path() / text("{}.json", latency_us))
        << to_text(with_report(Json::object(), run_with_rounds({latency_us, latency_us}).report));
  }
  const auto report = [&](const std::string& limits) {
    return tools::run_program(
        text("bench report {0}/100.json {0}/200.json {1}", folder.string(), limits));
  };

  EXPECT_EQ(report("").exit_code, 0);
  EXPECT_EQ(report("--max-latency p50=2.1x --min-rate 99").exit_code, 0);
  EXPECT_EQ(report("--max-latency p99=2.1x").exit_code, 2);
  const ProgramRun failed = report("--max-latency p50=1.3x --min-rate 99");
  EXPECT_EQ(failed.exit_code, 1);
  EXPECT_TRUE(failed.out.ends_with("FAILED: 1 of 2 limits met\n")) << failed.out;
}

}  // namespace
}  // namespace oncelog::tools::bench
