// A run says what it has not tested, and does not blame the workload for a fault of the check.
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/crash_test/crash_test_fixture.h"

namespace oncelog::crash_test {
namespace {

class IncompleteRun : public CrashTestFixture {
 protected:
  static constexpr const char* kCorrect = "echo saved >data; sync data .; echo done";

  Report report() const { return {options_, result_}; }
  std::string outside() const { return root_.path() / "outside"; }
};

TEST_F(IncompleteRun, IsNotReportedAfterAWholeSearch) {
  options_.is_strict = true;

  EXPECT_TRUE(run(kCorrect, kSavedCheck).starts_with("covered"));
  EXPECT_EQ(report().outcome(), Outcome::kPassed);
}

TEST_F(IncompleteRun, PassesWithUntestedSitesUnlessStrict) {
  options_.states = 2;

  EXPECT_TRUE(run(kCorrect, kSavedCheck).starts_with("INCOMPLETE: only 1 of 2 call sites"));
  EXPECT_EQ(report().json()["untested"].items().at(0)["remedy"].as_string(), "raise --states");
  EXPECT_TRUE(has_text(html_page(report()), "Incomplete: only 1 of 2 call sites"));
  EXPECT_EQ(report().outcome(), Outcome::kPassed);
  options_.is_strict = true;
  EXPECT_EQ(report().outcome(), Outcome::kInconclusive);
}

TEST_F(IncompleteRun, DoesNotPassIfTimeEndsBeforeTheFirstSite) {
  options_.seconds = 0;

  EXPECT_TRUE(has_text(run(kCorrect, kSavedCheck), "time ran out before any call site"));
  EXPECT_EQ(report().outcome(), Outcome::kInconclusive);
}

TEST_F(IncompleteRun, DoesNotPassIfMappedDataIsElsewhere) {
  const std::string workload =
      "echo 1 >pid; mkdir " + outside() + "; cd " + outside() + "; " + sample_writer("mapping");

  EXPECT_TRUE(has_text(run(workload, "true"), outside() + "/data"));
  EXPECT_EQ(report().outcome(), Outcome::kInconclusive);
}

TEST_F(IncompleteRun, ReportsBufferedLines) {
  EXPECT_TRUE(has_text(run("touch data; seq 20", "true"), "20 lines arrived in 1 block"));
  EXPECT_TRUE(has_text(run("seq 2000; touch data; seq 2000", "true"), "arrived in 2 blocks"));
  EXPECT_FALSE(has_text(run("seq 20; touch data; seq 20", "true"), "INCOMPLETE"));
}

TEST_F(IncompleteRun, NamesNoCauseIfTheCheckFailsOnlyOnce) {
  ASSERT_TRUE(
      has_text(run("echo saved >data; echo done", "! mkdir " + outside()), "not repeatable"));

  EXPECT_FALSE(result_.failure()->diagnosis);
}

TEST_F(IncompleteRun, DoesNotBlameTheWorkloadForAFailedAllocation) {
  EXPECT_TRUE(has_text(run(kCorrect, "echo 'fallocate: No space left on device'; false"),
                       "the disk was full"));
}

}  // namespace

}  // namespace oncelog::crash_test
