// Each kind of bug is found and named, and its corrected program passes.
#include <ostream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/crash_test/crash_test_fixture.h"

namespace oncelog::crash_test {
namespace {

struct BugKind {
  std::string name;
  std::string broken;
  std::string correct;
  std::string check;
  std::string cause;
  bool fails_when_journaled = true;
  std::string setup = {};
  std::vector<FaultKind> faults = {};

  friend std::ostream& operator<<(std::ostream& out, const BugKind& kind) {
    return out << kind.name;
  }
};

constexpr const char* kOldData = "echo old >data";
constexpr const char* kOldOrSavedCheck =
    "grep -q saved data || { ! read -r line && grep -q old data; }";
constexpr const char* kAtomicReplace = "echo saved >new; sync new; mv new data; sync .; echo done";

std::vector<BugKind> ordering_bugs() {
  return {
      {"UnsyncedWrite", "echo saved >>data; echo done", "echo saved >>data; sync data; echo done",
       kSavedCheck,
       "write data (6 bytes at 4) was lost: needs fsync of the file before print \"done\"", true,
       kOldData},
      {"UnsyncedCreation", "echo saved >data; sync data; echo done",
       "echo saved >data; sync data .; echo done", kSavedCheck,
       "create data was lost: needs fsync of its directory '.'", false},
      {"UnsyncedParent", "mkdir a; echo saved >a/data; sync a/data a; echo done",
       "mkdir a; echo saved >a/data; sync a/data a .; echo done",
       "! read -r line || grep -q saved a/data", "create a was lost", false},
      {"UnsyncedRemoval", "rm data; echo done", "rm data; sync .; echo done",
       "! read -r line || ! [ -e data ]", "data was lost: needs fsync of its directory", true,
       kOldData},
      {"UnsyncedRename", "echo saved >new; sync new; mv new data; echo done", kAtomicReplace,
       kOldOrSavedCheck, "rename new to data was lost", true, kOldData},
      {"RenameBeforeSync", "echo saved >new; mv new data; sync data .; echo done", kAtomicReplace,
       kOldOrSavedCheck, "needs fsync of the file before rename new to data", true, kOldData},
      {"PointerBeforeData", "echo saved >>data; echo 1 >>head; sync data head; echo done",
       "echo saved >>data; sync data; echo 1 >>head; sync head; echo done",
       "! [ -s head ] || grep -q saved data", "needs fsync of the file before write head", true,
       "touch data head"},
      {"TruncateAndRewrite", "echo saved >data; sync data; echo done", kAtomicReplace,
       kOldOrSavedCheck, "truncate data to 0 bytes leaves a state that fails", true, kOldData},
      {"OverwriteAssumedAtomic", "dd if=ones of=data bs=8K conv=notrunc,fsync; echo done",
       "dd if=ones of=new bs=8K conv=fsync; mv new data; sync .; echo done",
       "cmp data ones || cmp data zeros", "a write is not atomic", true,
       "yes | head -c 8192 >ones; head -c 8192 /dev/zero | tee zeros >data"},
      {"AppendAssumedAtomic", "echo saved >>data; sync data; echo done", kAtomicReplace,
       "! [ -s data ] || grep -q saved data", "left zeros: a write is not atomic", true,
       "touch data"},
  };
}

std::vector<BugKind> other_bugs() {
  const auto sample = [](const std::string& name, const std::string& workload,
                         const std::string& cause) {
    return BugKind{name, sample_writer(workload + " broken"), sample_writer(workload), kSavedCheck,
                   cause};
  };
  BugKind short_write =
      sample("IgnoredShortWrite", "short", "write data (disk full) was made to fail");
  short_write.faults = {FaultKind::kSpace};
  return {sample("WriteOfAnotherThread", "thread", "write_text (sample_writer.cc:"),
          sample("MsyncOfAnotherPage", "mapping", "store to data (4096 bytes at 0) was lost"),
          sample("WriteBeforeDsyncWrite", "dsync", "write data (5 bytes at 0) was lost"),
          sample("UnsyncedTmpfile", "tmpfile", "needs fsync of the file before"),
          sample("StoreAfterMprotect", "mprotect",
                 "(4096 bytes at 0) was lost: needs fsync of the file"),
          sample("UnsyncedSplice", "splice", "splice data (5 bytes at 0) was lost"),
          sample("ReplyBeforeSync", "server", "needs fsync of the file before print \"replied\""),
          {"MappedIndexBeforeData", sample_writer("index broken"), sample_writer("index"),
           "! grep -q x index || grep -q saved data", "before store to index"},
          {"MiddleOfWrite", "dd if=ones of=data bs=12K conv=notrunc,fsync; echo done",
           "cp ones new; sync new; mv new data; echo done",
           "cmp data ones || ! cmp -n 9 data ones || ! cmp -i 12000 data ones",
           "lost bytes 4096 to 8191", true, "yes | head -c 12K >ones; truncate -s 12K data"},
          short_write,
          {"RetriedSync",
           "echo saved >>data; sync data || sync data; echo done",
           "echo saved >>data; sync data && echo done",
           kSavedCheck,
           "fsync data (EIO) was made to fail",
           true,
           kOldData,
           {FaultKind::kSync}}};
}

/// The broken workloads ignore the result of `step`.
std::vector<BugKind> ignored_errors() {
  const auto ignored = [](const std::string& name, const std::string& setup,
                          const std::string& step, FaultKind fault) {
    const char* const cause =
        fault == FaultKind::kSync ? "(EIO) was made to fail" : "data (disk full) was made to fail";
    return BugKind{name,
                   step + "; sync; echo done",
                   step + " && sync && echo done",
                   kSavedCheck,
                   cause,
                   true,
                   setup,
                   {fault}};
  };
  BugKind hole =
      ignored("WriteToHole", "truncate -s 8K data", "echo saved 1<>data", FaultKind::kSpace);
  hole.correct = "fallocate -l 4K data || exit; " + hole.broken;
  return {
      hole, ignored("Link", "echo saved >old", "ln old data", FaultKind::kSpace),
      ignored("Rename", "echo saved >old", "mv old data", FaultKind::kSpace),
      ignored("DsyncWrite", "echo saved >old", "dd if=old of=data oflag=dsync", FaultKind::kSync),
      ignored("Syncfs", "touch data", "echo saved >>data; sync -f .", FaultKind::kSync)};
}

class KindOfBug : public CrashTestFixture, public ::testing::WithParamInterface<BugKind> {
 protected:
  KindOfBug() {
    options_.setup = GetParam().setup;
    options_.faults = GetParam().faults;
  }
};

TEST_P(KindOfBug, IsFoundAndNamed) {
  const std::string report = run(GetParam().broken, GetParam().check);

  EXPECT_TRUE(has_text(report, GetParam().cause));
  EXPECT_TRUE(has_text(
      report, GetParam().fails_when_journaled ? "also fails with the ordering" : "POSIX allows"));
  if (has_text(report, "needs fsync")) {
    EXPECT_TRUE(has_text(report, "\nconfirmed: the check passes"));
  }
}

TEST_P(KindOfBug, PassesOnceCorrected) {
  options_.accepted_gaps = {"check", "late_lines"};  // each sample checks only its own bug
  ASSERT_TRUE(has_text(run(GetParam().correct, GetParam().check), "\npassed"));

  EXPECT_GT(result_.states_with_lines, 0U);
  EXPECT_EQ(result_.coverage->call_sites.covered, result_.coverage->call_sites.total);
}

INSTANTIATE_TEST_SUITE_P(Ordering, KindOfBug, ::testing::ValuesIn(ordering_bugs()),
                         ::testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(Other, KindOfBug, ::testing::ValuesIn(other_bugs()),
                         ::testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(IgnoredError, KindOfBug, ::testing::ValuesIn(ignored_errors()),
                         ::testing::PrintToStringParamName());

class CrashedRecovery : public CrashTestFixture {
 protected:
  std::string run_with(const std::string& recovery, const std::string& check = kSavedCheck) {
    options_.setup = "touch data";
    options_.recover = recovery;
    return run("echo saved >>data; sync data; echo done", check);
  }
};

TEST_F(CrashedRecovery, FailsIfItRewritesInPlace) {
  const std::string report = run_with("text=$(grep saved data); echo $text >data; sync data");

  EXPECT_TRUE(has_text(report, "then in the recovery"));
  EXPECT_TRUE(has_text(report, "truncate data to 0 bytes"));
}

TEST_F(CrashedRecovery, PassesIfItReplacesAtomically) {
  ASSERT_TRUE(has_text(run_with("grep saved data >new; sync new; mv new data"), "\npassed"));

  EXPECT_GT(result_.coverage->recovery_states, 0U);
}

TEST_F(CrashedRecovery, MustSyncTheDataThatItFindsAfterAKill) {
  const std::string recovery = "! grep saved data || touch seen";
  const std::string check = "! [ -e seen ] || grep saved data";
  options_.accepted_gaps = {"check"};

  EXPECT_TRUE(
      has_text(run_with(recovery, check), "before create seen, in the recovery from a kill"));
  EXPECT_TRUE(has_text(run_with("sync data; " + recovery, check), "\npassed"));
}

TEST_F(CrashedRecovery, FailsIfItExitsWithAnError) {
  EXPECT_TRUE(has_text(run_with("echo stuck; exit 3"), "the recovery exited with 3"));
}

}  // namespace
}  // namespace oncelog::crash_test
