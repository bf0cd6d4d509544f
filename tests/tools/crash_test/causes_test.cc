// `--keep-going`, `--baseline` and `--jobs`, and the identity of a cause.
#include <filesystem>
#include <fstream>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/crash_test/crash_test_fixture.h"
#include "tools/torture/crash_test/trace/sites.h"
#include "tools/torture/crash_test/trace/symbol_names.h"

namespace oncelog::crash_test {
namespace {

class EveryCause : public CrashTestFixture {
 protected:
  using Ids = std::set<std::string>;

  EveryCause() {
    options_.keeps_going = true;
    options_.states = 40;
  }

  std::string run_three_bugs() {
    options_.setup = "touch log; echo old >value; echo old >config";
    return run(
        "for i in 1 2; do echo $i >>log; t=$(mktemp XXXXXX); echo new >>$t; mv $t value; sync "
        "value .;"
        "echo new >config; sync config; echo $i; done",
        "[ -s value ] && [ -s config ] && [ $(wc -l <log) -ge $(wc -l) ]");
  }
  static Ids three_ids() {
    return {"unsynced write log", "unsynced write value(temporary)", "premature truncate config"};
  }

  /// Appends to a file in each directory, and syncs only those of `synced`.
  std::string run_streams(const std::string& unsynced, const std::string& synced = "") {
    options_.setup = "for d in " + unsynced + ' ' + synced + "; do mkdir $d; touch $d/log; done";
    return run("for d in " + unsynced + "; do echo 1 >>$d/log; echo $d; done; for d in " + synced +
                   "; do echo 1 >>$d/log; sync $d/log; echo $d; done",
               kStreamsCheck);
  }
  /// `paying` saves the file "paid" and prints that word. "logged" is always printed too early.
  std::string run_early_reply(const std::string& paying) {
    return run("save() { echo 1 >$1; sync $1 .; }; " + paying + "; echo logged 17; save logged",
               "while read -r name _; do [ -s $name ] || exit 1; done");
  }
  static constexpr const char* kStreamsCheck = "while read -r d; do [ -s $d/log ] || exit 1; done";

  Ids new_ids() const {
    Ids ids;
    for (const CheckFailure& failure : result_.failures) {
      if (!failure.is_in_baseline) ids.insert(failure.id);
    }
    return ids;
  }

  /// Returns the error, or an empty string.
  std::string use_baseline(const std::string& content) {
    const std::string path = root_.path() / "baseline";
    std::ofstream(path) << content;
    const Result<Baseline> loaded = Baseline::load(path);
    if (!loaded.ok()) return to_string(loaded.error());
    options_.baseline = *loaded;
    return {};
  }
};

TEST_F(EveryCause, IsListedOnceAndKept) {
  const std::string report = run_three_bugs();

  EXPECT_EQ(new_ids(), three_ids());
  ASSERT_EQ(result_.failures.size(), 3U) << report;
  EXPECT_NE(result_.failures[1].kept, result_.failures[2].kept);
  EXPECT_TRUE(std::filesystem::exists(result_.failures[2].kept + "/state/log"));
}

TEST_F(EveryCause, IsFoundBySeveralJobs) {
  options_.jobs = 3;
  run_three_bugs();

  EXPECT_EQ(new_ids(), three_ids());
  EXPECT_LE(result_.states, options_.states);
}

TEST_F(EveryCause, IsSearchedByConcurrentChecks) {
  options_.jobs = 2;
  const std::string started = root_.path() / "started";
  const std::string check = "s=" + started +
                            "; touch $s$ONCELOG_JOB; until [ -e ${s}0 -a -e ${s}1 ]; do sleep "
                            "0.01; done; [ -e data ] || ! read -r line";

  EXPECT_TRUE(has_text(run("echo saved >data; sync .; echo done", check), "\npassed ("));
}

TEST_F(EveryCause, FailsOnlyIfTheBaselineLacksIt) {
  ASSERT_EQ(use_baseline("unsynced write log\npremature truncate config\ntorn write fixed\n"), "");

  EXPECT_TRUE(has_text(run_three_bugs(), "but not found: torn write fixed"));
  EXPECT_EQ(new_ids(), Ids{"unsynced write value(temporary)"});
}

TEST_F(EveryCause, IsNotHiddenByAnotherKindAtItsSite) {
  ASSERT_EQ(use_baseline("torn write data"), "");
  options_.setup = "touch data";
  const std::string check = "grep -q saved data || { ! read -r line && ! [ -s data ]; }";

  EXPECT_TRUE(has_text(run("echo saved >>data; sync data; echo done", check), "\npassed"));
  run("echo saved >>data; echo done", check);
  EXPECT_EQ(new_ids(), Ids{"unsynced write data"});
}

TEST_F(EveryCause, OfAFirstStartDoesNotExcuseALaterLoss) {
  const auto run_with = [&](const std::string& sync) {
    return run("echo 0 >next; mv next value; sync value .; for n in 1 2; do echo $n >next; " +
                   sync + " mv next value; sync .; echo $n; done",
               "if [ -e value ]; then grep -q '[0-9]' value; else ! read -r line; fi");
  };
  const std::string id = "unsynced write value(temporary)";
  run_with("sync next;");
  ASSERT_EQ(new_ids(), Ids{id + " before the first line"});
  ASSERT_EQ(use_baseline(id + " before the first line"), "");

  EXPECT_TRUE(has_text(run_with("sync next;"), "\npassed"));
  run_with("");
  EXPECT_EQ(new_ids(), Ids{id});
}

TEST_F(EveryCause, IsNotLimitedToTheFirstStartIfItsLossOutlastsIt) {
  run("echo 0 >next; mv next value; sync .; echo done", "! [ -e value ] || grep -q 0 value");

  EXPECT_TRUE(new_ids().contains("unsynced write value(temporary)"));
}

TEST_F(EveryCause, OfAFirstStartIsAcceptedByTheEntriesOfEarlierReleases) {
  ASSERT_EQ(use_baseline("torn write a\nunsynced write b after a restart\n"
                         "unsynced write c + unsynced write d\n"
                         "premature truncate e before the first line"),
            "");

  for (const std::string id : {"torn write a", "unsynced write b after a restart",
                               "unsynced write c + unsynced write d"}) {
    EXPECT_TRUE(options_.baseline.accepts(id)) << id;
    EXPECT_TRUE(options_.baseline.accepts(id + " before the first line")) << id;
  }
  EXPECT_FALSE(options_.baseline.accepts("unsynced write b before the first line"));
  EXPECT_FALSE(options_.baseline.accepts("premature truncate e"));
}

TEST_F(EveryCause, IsOneForDirectoriesThatGetTheSameCalls) {
  run_streams("orders users mail", "audit");

  EXPECT_EQ(new_ids(), Ids{"unsynced write (any)/log"});
}

TEST_F(EveryCause, NamesADirectoryThatAloneLacksASync) {
  ASSERT_EQ(use_baseline("unsynced write (any)/log"), "");

  run_streams("orders", "users mail audit");

  EXPECT_EQ(new_ids(), Ids{"unsynced write orders/log"});
}

TEST_F(EveryCause, IsAcceptedOnlyInTheDirectoriesThatTheBaselineNames) {
  ASSERT_EQ(use_baseline("unsynced write orders/log\nunsynced write users/log"), "");

  const std::string report = run_streams("orders users");
  EXPECT_TRUE(has_text(report, "distinct failures: 0 new, 2 in the baseline"));
  EXPECT_FALSE(has_text(report, "not found"));
  for (const char* const streams : {"mail orders users", "orders users mail"}) {
    run_streams(streams);
    EXPECT_EQ(new_ids(), Ids{"unsynced write (any)/log"}) << streams;
  }
}

TEST_F(EveryCause, OfAnEarlyReplyDoesNotExcuseAnotherKindOfReply) {
  run_early_reply("save paid; echo paid");
  ASSERT_EQ(new_ids(), Ids{"premature print logged"});
  ASSERT_EQ(use_baseline("premature print logged"), "");

  run_early_reply("echo paid; save paid");
  EXPECT_EQ(new_ids(), Ids{"premature print paid"});
}

TEST_F(EveryCause, OfEveryEarlyReplyIsAcceptedByAnEntryWithoutAWord) {
  ASSERT_EQ(use_baseline("premature print"), "");

  const std::string report = run_early_reply("echo paid; save paid");

  EXPECT_TRUE(has_text(report, "distinct failures: 0 new, 1 in the baseline"));
  EXPECT_FALSE(has_text(report, "not found"));
}

TEST_F(EveryCause, IsOneIfOneSyncFixesSeveralLosses) {
  run("echo saved >new; sync new; mv new data; echo done", kSavedCheck);

  EXPECT_EQ(new_ids(), Ids{"unsynced rename data"});
}

TEST_F(EveryCause, IsFoundIfTwoLeaveTheSameFiles) {
  run("echo saved >data; echo done", kSavedCheck);

  EXPECT_EQ(new_ids(), (Ids{"unsynced create data", "unsynced write data"}));
}

TEST_F(EveryCause, HasAnIdWithoutLinesOrLibraryFrames) {
  run(sample_writer("dsync broken"), kSavedCheck);

  EXPECT_EQ(new_ids(), Ids{"unsynced write data in write_text < save_synchronously < main"});
}

TEST_F(EveryCause, DoesNotExcuseAFailureWithoutACause) {
  ASSERT_EQ(use_baseline("unsynced create data\n\n"), "");

  EXPECT_TRUE(has_text(run("touch data; echo done", "false"), "FAILED"));
}

TEST_F(EveryCause, IsReadFromAnEditedBaseline) {
  ASSERT_EQ(use_baseline("\xEF\xBB\xBF# known\r\n\r\n id: unsynced\twrite \xC2\xA0log # why\r\n"),
            "");

  EXPECT_TRUE(options_.baseline.accepts("unsynced write log"));
  EXPECT_TRUE(options_.baseline.accepts("torn write index + unsynced write log after a restart"));
  EXPECT_FALSE(options_.baseline.accepts("unsynced write log in append"));
  EXPECT_TRUE(has_text(use_baseline("\ncause: write log"), "line 2 of the baseline is not the id"));
  EXPECT_TRUE(has_text(use_baseline(std::string("t\0o\0", 4)), "UTF-8"));
  EXPECT_FALSE(Baseline::load(root_.path()).ok());
}

TEST(NamePattern, OmitsGeneratedParts) {
  EXPECT_EQ(name_pattern("MANIFEST-000004"), "MANIFEST-*");
  EXPECT_EQ(name_pattern("3f2a9c1e-abcd-4e0f-9a7b-0c1d2e3f4a5b.db"), "*-*-*-*-*.db");
  EXPECT_EQ(name_pattern("seg-qw_rty.log", true), "seg-*.log");
  EXPECT_EQ(name_pattern("my #1"), "my%20%23*");
}

TEST(LinePattern, IsThatOfTheFirstWord) {
  EXPECT_EQ(line_pattern("  paid\torder 17"), "paid");
  EXPECT_EQ(line_pattern("put:17#a\r"), "put:*%23a");
  EXPECT_EQ(line_pattern(" "), "(empty)");
  EXPECT_EQ(line_pattern(std::string(1000, 'x')), std::string(40, 'x'));
}

TEST(FunctionName, OmitsHashesAndCopies) {
  EXPECT_EQ(function_name("save.constprop.0"), "save");
  EXPECT_EQ(function_name("_ZN3app14Store$LT$T$GT$4save17h0123456789abcdefE"),
            "app::Store<T>::save");
  EXPECT_EQ(function_name("_RNvCs15kBYyAo9fc_3app4save"), "app::save");
  EXPECT_EQ(unqualified_name("void db::Table<std::pair<int, int> >::add<char>"), "add");
  EXPECT_TRUE(is_runtime_function("os.(*File).Write", "app", "/go/src/os/file.go"));
  EXPECT_FALSE(is_runtime_function("main.save", "app", "/home/app/main.go"));
}

}  // namespace

}  // namespace oncelog::crash_test
