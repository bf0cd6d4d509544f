// The order of the search, its coverage, and the reports of a failure.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/crash_test/crash_test_fixture.h"

namespace oncelog::crash_test {
namespace {

class StateSearch : public CrashTestFixture {};

TEST_F(StateSearch, FindsARareMissingSyncInItsFirstState) {
  options_.setup = "touch data";
  options_.states = 1;

  const std::string report =
      run("for i in $(seq 40); do echo $i >>data; [ $i = 17 ] || sync data; echo $i; done",
          "[ $(wc -l <data) -ge $(wc -l) ]");

  EXPECT_TRUE(has_text(report, "before print \"17\""));
}

TEST_F(StateSearch, ReducesManyLossesToOne) {
  const std::string report =
      run("touch $(seq 30) data; sync .; for i in $(seq 15) data $(seq 16 30); do"
          " echo saved >>$i; done; echo done",
          kSavedCheck);

  ASSERT_TRUE(has_text(report, "cause: write data"));
  EXPECT_EQ(result_.failure->diagnosis->state.losses.size(), 1U);
  EXPECT_EQ(std::filesystem::file_size(result_.failure->kept + "/state/data"), 0U);
  EXPECT_EQ(std::filesystem::file_size(result_.failure->kept + "/state/30"), 6U);
}

TEST_F(StateSearch, SaysWhenOneSyncIsNotEnough) {
  EXPECT_TRUE(has_text(run("echo saved >data; echo done", kSavedCheck),
                       "other lost operations still fail"));
}

TEST_F(StateSearch, BlamesNoOperationIfTheCheckAlwaysFails) {
  EXPECT_TRUE(has_text(run("echo saved >data; echo done", "false"),
                       "the check fails before the first operation"));
}

TEST_F(StateSearch, EndsOnceItHasCheckedEveryDistinctState) {
  options_.states = UINT64_MAX;
  options_.setup = "touch data";

  const std::string report = run("echo saved >>data; sync data; echo done", kSavedCheck);

  EXPECT_TRUE(has_text(report, "1/1 call sites"));
  EXPECT_EQ(result_.states, 4U);  // empty, zeros, written, and written with the line
}

TEST_F(StateSearch, AcceptsWhatAJournalOrdersOnRequest) {
  options_.ordering = MetadataMode::kJournalled;

  EXPECT_TRUE(has_text(run("echo saved >data; sync data; echo done", kSavedCheck), "\npassed"));
}

TEST_F(StateSearch, DoesNotPassWithoutTheRequestedFault) {
  options_.faults = {FaultKind::kSync};

  EXPECT_TRUE(has_text(run("touch data; echo done", "true"), "no fault was tested"));
}

TEST_F(StateSearch, KeepsAStateThatFailsAgain) {
  ASSERT_TRUE(has_text(run("echo saved >data; echo done", kSavedCheck), "FAILED"));
  options_.method = Method::kReplay;
  options_.replay = result_.failure->kept;

  EXPECT_TRUE(has_text(run("", kSavedCheck), "FAILED (replay)"));
}

TEST_F(StateSearch, ReportsTheCauseInJsonAndHtml) {
  ASSERT_TRUE(has_text(
      run("echo saved >'<a>'; sync '<a>'; echo done", "! read -r l || [ -s '<a>' ]"), "FAILED"));
  const Report report{options_, result_};

  const tools::Json causes = report.json()["failure"]["diagnosis"]["causes"];
  ASSERT_EQ(causes.items().size(), 1U);
  EXPECT_EQ(causes.items()[0]["missing_sync"].as_string(), ".");
  EXPECT_TRUE(
      has_text(html_page(report), R"(<title>1: create &lt;a&gt;</title><path class="mark lost")"));
  EXPECT_FALSE(has_text(html_page(report), "<a>"));
}

}  // namespace
}  // namespace oncelog::crash_test
