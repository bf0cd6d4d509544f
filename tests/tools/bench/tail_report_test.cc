// The causes of the tail in text, in JSON and on the page in a browser.
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/bench/steady_second.h"
#include "tests/tools/run_program.h"
#include "tools/bench/report/saved_report.h"
#include "tools/bench/report/tail_text.h"
#include "tools/bench/stalls/attribution.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// Two rounds of a second. The first has a wait for a CPU in its middle, and the second a stall
/// without a cause.
std::string saved_run_with_tail() {
  std::vector<LoadResult> rounds(2, steady_second(1000, 1000, 200));
  rounds[0].tail = Tail{1000, {{"cpu_wait", 30, 1, 90'000, 6000, {{0.5, 6000}}}}};
  rounds[1].tail =
      Tail{1000, {{"unexplained", 1, 1, 30'000, 30'000, {{0.5, 30'000}}}}, {"steal time"}};
  Report report;
  report.series = {summarize("appends", rounds)};
  return to_text(with_report(Json::object(), report));
}

TEST(BenchTailReport, EndsWithAFindingAndANextStep) {
  const test::TempDirectory folder;
  std::ofstream(folder.path("run.json")) << saved_run_with_tail();

  const ProgramRun ran = tools::run_program("bench report " + folder.path("run.json"));

  EXPECT_TRUE(ran.out.ends_with(
      "75% of the time of slow operations (1.00 ms or more) coincided with a wait for a CPU; the "
      "slowest, 30.0 ms, is unexplained. Not observed: steal time.\nNext step: Stop other busy "
      "processes, or give the benchmark more CPUs or fewer threads.\n"))
      << ran.out;
}

TEST(BenchTailReport, MentionsAConstantWaitForACpuAlthoughItMakesNoTail) {
  LoadResult result = steady_second(1000, 1000, 5000);
  const std::vector<Window> windows{
      {.end_ns = 10'000, .cpu_wait_ns = 8000, .loads = {{.any = true}}}};
  result.tail = explain_tail(windows, 0, result.latency);

  const std::string finding = tail_verdict({summarize("appends", result)}).finding;

  EXPECT_TRUE(finding.starts_with("No tail") && finding.ends_with("80% of the run.")) << finding;
}

TEST(BenchTailReport, LeavesTheWarmUpOutOfTheWaitForACpu) {
  const std::vector<Window> windows{{.begin_ns = -10'000, .cpu_wait_ns = 8000, .loads = {{}}},
                                    {.end_ns = 10'000, .loads = {{.any = true}}}};

  EXPECT_EQ(explain_tail(windows, 0, steady_second(1000, 1000, 200).latency).cpu_wait_share, 0);
}

Series series_with(Tail tail, std::int64_t rate = 1000) {
  LoadResult result = steady_second(rate, 1000, 200);
  result.tail = std::move(tail);
  return summarize("appends", result);
}

TailCause cause_with(const std::string& name, double percent) {
  return {.name = name, .total_us = 1000 * percent, .max_us = 100 * percent};
}

TEST(BenchTailReport, LeadsWithSmallerCausesThatHaveMostOfTheTimeTogether) {
  const TailVerdict verdict = tail_verdict({series_with(
      {1000,
       {cause_with("unexplained", 34), cause_with("steal", 25), cause_with("paused", 21),
        cause_with("cpu_wait", 15), cause_with("device", 5)}})});

  EXPECT_EQ(
      verdict.finding,
      "In appends at 1000 per second, 25% of the time of slow operations (1.00 ms or more) "
      "coincided with a machine paused by its hypervisor (steal time), 21% with a paused "
      "process or machine, and 15% with a wait for a CPU; the slowest, 3.40 ms, is unexplained.");
  EXPECT_EQ(verdict.next_step, "Repeat on a machine with dedicated CPUs.");
}

TEST(BenchTailReport, SaysUnexplainedIfThatIsMostOfTheTime) {
  const TailVerdict verdict = tail_verdict({series_with(
      {1000, {cause_with("unexplained", 55), cause_with("steal", 25), cause_with("paused", 20)}})});

  EXPECT_TRUE(verdict.finding.ends_with("(1.00 ms or more) is unexplained.")) << verdict.finding;
}

TEST(BenchTailReport, NamesTheCpuLimitOfASavedRunInPlaceOfItsWaitForACpu) {
  Report report;
  report.series = {
      series_with({.cpu_wait_share = 0.8, .limits = {{"throttled", "0.1 CPUs", 0.9}}})};
  const Result<Report> saved = parse_report(to_text(with_report(Json::object(), report)));
  ASSERT_OK(saved);

  const TailVerdict verdict = tail_verdict(saved->series);

  EXPECT_TRUE(verdict.finding.ends_with(
      ". The control group reached its CPU limit of 0.1 CPUs in 90% of its periods."))
      << verdict.finding;
  EXPECT_TRUE(verdict.next_step.starts_with("Raise the container's CPU limit"));
}

TEST(BenchTailReport, ReadsARunThatWasSavedWithoutLimits) {
  std::string saved = saved_run_with_tail();
  saved.insert(saved.find("limits_reached"), "no_");

  const Result<Report> report = parse_report(saved);

  ASSERT_OK(report);
  EXPECT_TRUE(report->series.front().tail->limits.empty());
}

TEST(BenchTailReport, KeepsTheNextStepOfAnotherCauseUnderAReachedLimit) {
  const TailVerdict verdict = tail_verdict({series_with(
      {.causes = {cause_with("device", 100)}, .limits = {{"throttled", "2 CPUs", 0.3}}})});

  EXPECT_TRUE(verdict.next_step.starts_with("Look for other users of the disk"));
}

TEST(BenchTailReport, NamesTheIoLimitThatSaturatedARate) {
  const Series saturated = series_with({.limits = {{"io_limit", "9 writes per second", 1}}}, 5000);
  EXPECT_TRUE(tail_verdict({saturated}).next_step.starts_with("Raise the container's limit"));

  const std::string finding = tail_verdict({series_with({}), saturated}).finding;
  EXPECT_TRUE(
      finding.ends_with("In appends at 5000 per second, the control group used 100% of its I/O "
                        "limit of 9 writes per second."))
      << finding;
}

TEST(BenchTailReport, RejectsAnInvalidCause) {
  std::string saved = saved_run_with_tail();
  saved.insert(saved.find("90000"), "-");

  const Result<Report> report = parse_report(saved);

  ASSERT_FALSE(report.ok());
  EXPECT_TRUE(report.error().message.starts_with("series[0].tail.causes[0].total_us"));
}

TEST(BenchTailReport, IsInTheJsonOfEachCommand) {
  const test::TempDirectory folder;
  for (const char* command : {"append --rate 100", "fetch --log-mib 1 --rate 100", "txn --rate 100",
                              "e2e", "mixed --partitions 2"}) {
    const ProgramRun ran = tools::run_program(
        text("bench {} --warm-up 0 --seconds 0.1 --json --dir {}", command, folder.string()));
    const Result<Report> report = parse_report(ran.out);
    ASSERT_OK(report);
    EXPECT_TRUE(report->series.front().tail) << command;
  }
}

class BenchPage : public ::testing::Test {
 protected:
  void SetUp() override {
    // NOLINTNEXTLINE(concurrency-mt-unsafe)
    if (std::system("command -v chromium >/dev/null") != 0)
      GTEST_SKIP() << "no browser: install Debian's package chromium";
  }

  /// The value of a JavaScript expression on the page of `bench report` with `limits`.
  static std::string evaluate(const std::string& limits, const std::string& expression) {
    const test::TempDirectory folder;
    std::ofstream(folder.path("run.json")) << saved_run_with_tail();
    tools::run_program(
        text("bench report {0}/run.json --html {0}/page.html {1}", folder.string(), limits));
    std::ofstream(folder.path("page.html"), std::ios::app) << R"(<script>
        const all = selector => [...document.querySelectorAll(selector)];
        const named = (selector, name) => all(selector).find(e => e.textContent == name);
        const colour = e => getComputedStyle(e).color;
        const middle = e => (box => box.x + box.width / 2)(e.getBoundingClientRect());
        document.title = )" << expression << "</script>";
    const std::string command = text(
        "HOME={0} chromium --headless {1} --disable-gpu --dump-dom file://{0}/page.html >{0}/dom "
        "2>/dev/null",
        folder.string(), ::geteuid() == 0 ? "--no-sandbox" : "");
    EXPECT_EQ(std::system(command.c_str()), 0);  // NOLINT(concurrency-mt-unsafe)
    const std::string document = read_and_remove(folder.path("dom"));
    const std::string head = document.substr(0, document.find("</title>"));
    return head.substr(head.rfind('>') + 1);
  }
};

TEST_F(BenchPage, StartsWithTheVerdictAndSetsFailuresApart) {
  EXPECT_EQ(evaluate("--max-latency p50=1us --min-rate 900", R"([all('h1 + p')[0].innerText,
      colour(named('td', 'FAILED')) != colour(named('td', 'ok'))])"),
            "FAILED: 1 of 2 limits met,true");
}

TEST_F(BenchPage, SaysFirstThatALimitCouldNotBeChecked) {
  EXPECT_EQ(evaluate("--max-latency p99.99=1s", "all('h1 + p')[0].innerText.split(':')[0]"),
            "NOT CHECKED");
}

TEST_F(BenchPage, MarksEachStallUnderItsTime) {
  EXPECT_EQ(evaluate("", R"(all('[aria-label="Causes of stalls"] text').map((name, i) =>
      [name.textContent, all('[aria-label="Latency over time"] text').find(
          tick => Math.abs(middle(tick) - middle(all('.mark')[i])) < 2).textContent]))"),
            "a wait for a CPU,0.50 s,unexplained,1.50 s");
}

}  // namespace
}  // namespace oncelog::tools::bench
