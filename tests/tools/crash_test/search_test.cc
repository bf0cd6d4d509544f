// The order of the search, its coverage, and the reports of a failure.
#include <filesystem>
#include <string>
#include <utility>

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
  EXPECT_EQ(result_.failure()->diagnosis->state.losses.size(), 1U);
  EXPECT_EQ(std::filesystem::file_size(result_.failure()->kept + "/state/data"), 0U);
  EXPECT_EQ(std::filesystem::file_size(result_.failure()->kept + "/state/30"), 6U);
}

TEST_F(StateSearch, SaysWhenOneSyncIsNotEnough) {
  EXPECT_TRUE(has_text(run("echo saved >data; echo done", kSavedCheck),
                       "other lost operations still fail"));
}

TEST_F(StateSearch, PlansTheLossOfBothCopies) {
  options_.setup = "touch log pointer first second copy1 copy2";
  options_.states = UINT64_MAX;
  // Numbered files share a call site.
  for (const std::string copies : {"first second", "copy1 copy2"}) {
    const std::string report =
        run("for i in $(seq 5); do echo $i >>log; sync log; echo $i; done; for f in " + copies +
                "; do echo saved >>$f; done; echo 1 >>pointer; sync " + copies + " pointer",
            "! grep -q 1 pointer || grep -q saved " + copies);

    ASSERT_TRUE(has_text(report, "FAILED"));
    EXPECT_EQ(result_.failure()->diagnosis->state.losses.size(), 2U);
    EXPECT_EQ(result_.coverage->random_subsets, 0U);
  }
}

TEST_F(StateSearch, PlansTearsOfBothCopies) {
  options_.setup = "yes | head -c 1K >new; yes n | head -c 1K | tee old a >b";
  options_.states = UINT64_MAX;

  const std::string report =
      run("dd if=new of=a bs=1K conv=notrunc; dd if=new of=b bs=1K conv=notrunc; sync a b",
          "for f in a b; do cmp -s $f old || cmp -s $f new && exit; done; false");

  ASSERT_TRUE(has_text(report, "FAILED"));
  EXPECT_EQ(result_.coverage->random_subsets, 0U);
}

TEST_F(StateSearch, PlansNoMorePairsForALongerRunOfTheSameCalls) {
  options_.setup = "touch a b";
  options_.states = 1;
  const auto pairs_of = [&](const std::string& rounds) {
    run("for i in $(seq " + rounds + "); do echo >>a; echo >>b; done; echo done", "true");
    return result_.coverage->pairs.total;
  };

  const std::uint64_t few = pairs_of("10");

  EXPECT_GT(few, 0U);
  EXPECT_EQ(pairs_of("300"), few);
}

TEST_F(StateSearch, PlansNoMoreForDirectoriesWithNamesThanWithNumbers) {
  options_.states = 1;
  const auto plan_of = [&](const std::string& names) {
    run("for d in " + names + "; do mkdir new; echo >new/log; mv new $d; echo $d; done", "true");
    return std::pair(result_.coverage->call_sites.total, result_.coverage->pairs.total);
  };

  const auto numbered = plan_of("d1 d2 d3 d4 d5");

  EXPECT_GT(numbered.first, 0U);
  EXPECT_EQ(plan_of("orders users mail audit visits"), numbered);
}

TEST_F(StateSearch, DrawsNoSubsetsIfEachChangeIsSyncedAlone) {
  options_.setup = "touch data";

  run("for i in 1 2; do echo saved >>data; sync data; echo $i; done", kSavedCheck);

  EXPECT_EQ(result_.coverage->random_subsets, 0U);
}

TEST_F(StateSearch, NamesTheNextStepAfterACauseThatOnlyPosixAllows) {
  EXPECT_TRUE(has_text(run("echo saved >data; sync data; echo done", kSavedCheck),
                       "--fs journaled or --keep-going"));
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
  options_.replay = result_.failure()->kept;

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
  EXPECT_TRUE(has_text(html_page(report), "<h1>create &lt;a&gt; was lost"));
  EXPECT_TRUE(has_text(html_page(report), "fsync belongs here"));
  EXPECT_FALSE(has_text(html_page(report), "<a>"));
}

}  // namespace
TEST_F(StateSearch, LosesSeparateSectorsOfOneWrite) {
  options_.setup = "yes | head -c 2048 >ones; truncate -s 2048 data";
  options_.states = UINT64_MAX;
  const std::string report = run(
      "dd if=ones of=data bs=2K conv=notrunc",
      "has() { cmp -s -i $1 -n 512 data ones; }; has 0 || has 1536 || ! { has 512 || has 1024; }");

  EXPECT_TRUE(has_text(report, "and 1 more range: a write is not atomic"));
}

TEST_F(StateSearch, ReachesAcknowledgementsDespiteALongStart) {
  options_.states = 16;

  run("for f in g h i j k l m n; do echo >$f; done; sync -f .; for i in $(seq 9); do echo $i; sync "
      ".; done",
      "true");

  EXPECT_GE(result_.states_with_lines, 4U);
}

}  // namespace oncelog::crash_test
