// A run says what it has not tested, and does not blame the workload for a fault of the check.
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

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
  EXPECT_FALSE(has_text(run("seq 20; touch data; seq 20", "true"), "lines arrived"));
}

TEST_F(IncompleteRun, DoesNotTakeTwoFlushedLinesForABlock) {
  EXPECT_FALSE(has_text(run("touch data; echo 1; echo 2", "true"), "lines arrived"));
  EXPECT_TRUE(has_text(run("touch data; seq 2", "true"), "2 lines arrived"));
  EXPECT_TRUE(has_text(run("touch data; echo 1; echo 2; echo 3", "true"), "3 lines arrived"));
}

TEST_F(IncompleteRun, PassesWithMissingOrLateLinesOnlyIfThatIsAccepted) {
  for (const auto& [kind, output] : {std::pair{"no_lines", "true"}, {"late_lines", "seq 20"}}) {
    options_.accepted_gaps = {"pairs"};

    run(std::string("echo saved >new; sync new; mv new data; sync .; ") + output,
        "! [ -e data ] || grep -q saved data");

    EXPECT_EQ(report().outcome(), Outcome::kInconclusive) << kind;
    options_.accepted_gaps.emplace_back(kind);
    EXPECT_EQ(report().outcome(), Outcome::kPassed) << report().text();
  }
}

TEST_F(IncompleteRun, DoubtsACheckThatCannotFail) {
  for (const Method method : {Method::kSystemCalls, Method::kKill}) {
    options_.method = method;
    options_.states = method == Method::kKill ? 1 : 60;

    EXPECT_TRUE(run("echo saved >data; echo done", std::string("{ ") + kSavedCheck + "; } | cat")
                    .starts_with("INCOMPLETE: the check accepts both"));
    EXPECT_EQ(report().outcome(), Outcome::kInconclusive);
    EXPECT_TRUE(std::filesystem::is_empty(root_.path()));
  }
}

TEST_F(IncompleteRun, TrustsACheckThatRejectsEitherDirectory) {
  const std::string workload =
      "echo saved >new; chmod 444 new; sync new; mv new data; sync .; echo done";
  for (const char* const check :
       {"! [ -e data ] || grep -q saved data", "! read -r line || [ -e data ]"}) {
    EXPECT_TRUE(run(workload, check).starts_with("covered")) << check;
    EXPECT_TRUE(result_.failures.empty());
  }
}

TEST_F(IncompleteRun, TrustsACheckIfTheWorkloadLeavesNoFile) {
  options_.setup = "touch data";

  EXPECT_TRUE(
      run("rm data; sync .; echo done", "! read -r line || ! [ -e data ]").starts_with("covered"));
}

TEST_F(IncompleteRun, TrustsOnlySoundChecksOfAQueueThatEndsEmpty) {
  options_.setup = "mkdir jobs";
  const std::string workload =
      "cd jobs; echo saved >new; sync new; mv new job; sync .; echo put; sync .; echo done; rm job";
  for (const char* const check :
       {"[ $(wc -l) != 1 ] || [ -e job ]", "! [ -e job ] || grep -q saved job"}) {
    const std::string sound = std::string("cd jobs && { ") + check + "; }";

    EXPECT_TRUE(run(workload, sound).starts_with("covered")) << check;
    EXPECT_TRUE(has_text(run(workload, sound + " | cat"), "the check accepts both")) << check;
  }
}

TEST_F(IncompleteRun, DoubtsACheckThatNeedsOnlyTheSetup) {
  options_.setup = "mkdir app; echo valid >app/config; touch app/log";
  options_.states = 2;
  for (const Method method : {Method::kSystemCalls, Method::kKill}) {
    options_.method = method;

    EXPECT_TRUE(has_text(
        run("echo saved >>app/log; echo done", "cd app && grep valid config && [ -e log ]"),
        "the check accepts both"));
  }
}

TEST_F(IncompleteRun, TrustsConsistencyChecksOfChangesToTheSetup) {
  options_.setup = "echo old | tee a b >config";
  const auto is_trusted = [&](const std::string& change, const std::string& check) {
    return run(change + "; sync .; echo done", check).starts_with("covered");
  };

  EXPECT_TRUE(is_trusted("mv a c", "[ -e a ] || [ -e c ]"));
  EXPECT_TRUE(is_trusted("rm a; sync .; rm b", "! [ -e a ] || [ -e b ]"));
  EXPECT_TRUE(is_trusted("echo new >t; sync t; mv t c", "! [ -e c ] || [ -s c ]"));
  EXPECT_TRUE(is_trusted("touch 1a 2a 3a 4a; sync .; touch 1b 2b 3b 4b",
                         "for i in 1 2 3 4; do ! [ -e ${i}b ] || [ -e ${i}a ] || exit 1; done"));
  EXPECT_TRUE(is_trusted("touch c; mv c a", "[ -e a ]"));
  EXPECT_TRUE(is_trusted("echo new 1<>a", "[ -s a ]"));
  EXPECT_TRUE(is_trusted("touch -r a c; echo new 1<>a; touch -r c a", "grep -e old -e new a"));
}

TEST_F(IncompleteRun, DoubtsACheckThatOnlyRejectsAnUntestedPrefix) {
  options_.method = Method::kKill;
  options_.states = 1;

  EXPECT_TRUE(has_text(run("touch data; seq 2", "[ $(wc -l) != 1 ]"), "the check accepts both"));
}

TEST_F(IncompleteRun, AcceptsOnlyTheNamedGapAndStillReportsIt) {
  options_.is_strict = true;
  options_.accepted_gaps = {"check"};

  EXPECT_TRUE(has_text(run(kCorrect, "true"), "accepted by --accept-gap check"));
  EXPECT_TRUE(has_text(html_page(report()), "accepted by --accept-gap check"));
  EXPECT_TRUE(report().json()["incomplete"].as_bool());
  EXPECT_TRUE(report().json()["untested"].items().at(0)["accepted"].as_bool());
  EXPECT_EQ(report().outcome(), Outcome::kPassed);
  options_.accepted_gaps = {"pairs"};
  EXPECT_EQ(report().outcome(), Outcome::kInconclusive);
}

TEST_F(IncompleteRun, AcceptsNoFatalGap) {
  options_.seconds = 0;
  options_.accepted_gaps = {"call_sites"};

  EXPECT_FALSE(has_text(run(kCorrect, kSavedCheck), "accepted"));
  EXPECT_EQ(report().outcome(), Outcome::kInconclusive);
}

TEST_F(IncompleteRun, GarblesNoFileOutsideItsDirectory) {
  std::ofstream(outside()) << "mine";
  options_.setup = "ln " + outside() + " hard; ln -s " + outside() + " soft";

  ASSERT_TRUE(
      has_text(run("mv hard hard2; mv soft soft2; echo done", "true"), "the check accepts both"));

  std::string content;
  std::ifstream(outside()) >> content;
  EXPECT_EQ(content, "mine");
}

TEST_F(IncompleteRun, ReportsAWorkloadThatOnlyTheDefaultLimitStopped) {
  const std::string endless = std::string(kCorrect) + "; sleep 600";
  options_.states = 1;
  options_.accepted_gaps = {"no_lines"};  // the only state can precede the line
  for (const Method method : {Method::kSystemCalls, Method::kKill}) {
    options_.method = method;

    options_.workload_ms.reset();
    EXPECT_TRUE(has_text(run(endless, kSavedCheck), "INCOMPLETE: the default limit of 2 s"));
    EXPECT_EQ(report().outcome(), Outcome::kPassed);
    options_.workload_ms = 1;
    EXPECT_FALSE(has_text(run(endless, kSavedCheck), "the default limit"));
  }
}

TEST_F(IncompleteRun, ReportsPairsThatALimitOmitted) {
  options_.setup = "touch a b c";
  const std::string workload = "for f in a b c; do echo saved >>$f; done; sync a b c; echo done";

  // Raises the limit until every call site is tested.
  options_.states = 12;
  do {
    options_.states += 2;
    run(workload, "! read -r line || grep -q saved a");
    ASSERT_FALSE(result_.gaps.empty());
  } while (result_.gaps.front().kind == "call_sites");

  EXPECT_EQ(result_.gaps.front().kind, "pairs");
}

TEST_F(IncompleteRun, SaysThatTheSetupIsNotCrashed) {
  EXPECT_FALSE(has_text(run(kCorrect, kSavedCheck), "--setup"));
  options_.setup = "touch data";

  EXPECT_TRUE(has_text(run(kCorrect, kSavedCheck), "\nnot crashed: --setup"));
  EXPECT_TRUE(report().json()["not_crashed"].is_string());
  EXPECT_TRUE(has_text(html_page(report()), "not crashed"));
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
