// The output and the guards of the torture commands.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/run_program.h"
#include "tools/common/json.h"

namespace oncelog::tools {
namespace {

TEST(TortureCommand, ReportsTheChecksOfEachGuarantee) {
  for (const std::string mode : {"sim", "txn"}) {
    const Result<Json> summary =
        parse_json(run_program("torture " + mode + " --seeds 2 --json").out);

    ASSERT_OK(summary);
    const Json::Array& guarantees = (*summary)["guarantees"].items();
    ASSERT_FALSE(guarantees.empty()) << mode;
    EXPECT_EQ(guarantees.front()["name"].as_string(), "acknowledged_lost");
    EXPECT_GT(guarantees.front()["checks"].as_integer(), 0) << mode;
    const auto unchecked = std::ranges::find_if(
        guarantees, [](const Json& one) { return one["name"].as_string() == "stays_full"; });
    ASSERT_NE(unchecked, guarantees.end());
    EXPECT_EQ((*unchecked)["checks"].as_integer(-1), 0) << mode;
  }
}

TEST(TortureCommand, ReplayPrintsLineBreaksAndGuarantees) {
  const ProgramRun run = run_program("torture replay 2");

  EXPECT_EQ(run.exit_code, 0) << run.errors;
  EXPECT_EQ(run.out.find("\\n"), std::string::npos);
  EXPECT_NE(run.out.find("\n  t-0: segments of "), std::string::npos);
  EXPECT_NE(run.out.find("  acknowledged_lost     No acknowledged"), std::string::npos);
}

TEST(TortureCommand, APassingRunLeavesNoEarlierHistory) {
  const test::TempDirectory folder;
  const std::string path = folder.string() + "/history";
  std::ofstream(path) << "earlier\n";

  EXPECT_EQ(run_program("torture sim --workload log --seeds 2 --history " + path).exit_code, 0);

  EXPECT_TRUE(std::filesystem::is_empty(path));
}

TEST(TortureCommand, RefusesAHistoryThatItCannotWriteBeforeItRuns) {
  const test::TempDirectory folder;

  const ProgramRun run =
      run_program("torture sim --seeds 2 --history " + folder.string() + "/missing/history");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_EQ(run.out, "");
  EXPECT_NE(run.errors.find("cannot create the history file"), std::string::npos) << run.errors;
}

TEST(TortureCommand, PowerRefusesAcknowledgementsOnTheDiskUnderTest) {
  const test::TempDirectory folder;

  const ProgramRun run = run_program("torture power --seconds 1 --write " + folder.string() +
                                     "/data --ack " + folder.string() + "/acks");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("on the same file system"), std::string::npos) << run.errors;
  EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
}

TEST(TortureCommand, PowerKeepsTheAcknowledgementsFromBeingOverwritten) {
  const test::TempDirectory folder;
  const std::string acks = folder.string() + "/acks";
  std::ofstream(acks) << "evidence";

  const ProgramRun run = run_program("torture power --verify " + folder.string() + " --ack " +
                                     acks + " --history " + acks);

  EXPECT_NE(run.errors.find("would overwrite"), std::string::npos) << run.errors;
  EXPECT_EQ(read_and_remove(acks), "evidence");
}

TEST(TortureCommand, RejectsAnUnwritableReportBeforeItRuns) {
  const test::TempDirectory folder;
  const std::string html = " --html " + folder.string() + "/missing/report.html";
  const std::string ran = folder.string() + "/ran";

  for (const std::string& mode : {"run --states 1 --check true --workload 'touch file " + ran + "'",
                                  std::string("sim --seeds 1"), std::string("disk --seeds 1")}) {
    const ProgramRun run = run_program("torture " + mode + html);

    EXPECT_EQ(run.exit_code, 2) << mode;
    EXPECT_NE(run.errors.find("cannot write the report"), std::string::npos) << run.errors;
    EXPECT_EQ(run.out, "") << mode;
  }
  EXPECT_FALSE(std::filesystem::exists(ran));
}

TEST(TortureCommand, AProducerResendsOffsetsWhoseLogWasReloadedAfterTheVerification) {
  for (const std::string seed : {"109288639", "109289051", "109289439"}) {
    const ProgramRun run = run_program("torture txn --seeds " + seed);

    EXPECT_EQ(run.exit_code, 0) << run.errors;
  }
}

TEST(TortureCommand, RunLeavesTheReportAloneIfNothingWasTested) {
  const test::TempDirectory folder;
  const std::string earlier = folder.string() + "/earlier.html";
  std::ofstream(earlier) << "earlier";

  for (const std::string& path : {earlier, folder.string() + "/new.html"})
    EXPECT_EQ(run_program("torture run --workload false --check true --html " + path).exit_code, 2);

  EXPECT_EQ(read_and_remove(earlier), "earlier");
  EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
}

TEST(TortureCommand, NamesAMistypedStepAndTheValidOnes) {
  const ProgramRun done = run_program("torture sim --seeds 1 --skip-steps move,bakup");

  EXPECT_EQ(done.exit_code, 2);
  EXPECT_NE(done.errors.find("unknown step 'bakup'"), std::string::npos) << done.errors;
  EXPECT_NE(done.errors.find(" backup "), std::string::npos) << done.errors;
}

TEST(TortureCommand, NamesAMistypedMode) {
  const ProgramRun done = run_program("torture simm --seeds 1");

  EXPECT_EQ(done.exit_code, 2);
  EXPECT_NE(done.errors.find("no such command: torture simm"), std::string::npos) << done.errors;
}

TEST(TortureCommand, RunDistinguishesItsOwnFullDiskFromAFinding) {
  const test::TempDirectory folder;
  const std::string on_small_disk =
      "unshare -rm sh -c 'mount -t tmpfs -o size=1m,nr_inodes=50 none " + folder.string() +
      " && exec \"$@\"' sh ";
  if (run_program("--version", on_small_disk).exit_code != 0)
    GTEST_SKIP() << "cannot mount a tmpfs";
  const auto run_with = [&](const std::string& check) {
    return run_program("torture run --states 1 --workload 'echo a >file; echo a' --keep " +
                           folder.string() + " --check '" + check + "'",
                       on_small_disk);
  };

  for (const char* const check : {"head -c 2M /dev/zero >big", "touch $(seq 100)"}) {
    const ProgramRun full = run_with(check);
    EXPECT_EQ(full.exit_code, 2) << full.out;
    EXPECT_NE(full.errors.find("the disk was full"), std::string::npos) << full.errors;
  }
  EXPECT_EQ(run_with("false").exit_code, 1);
}

}  // namespace
}  // namespace oncelog::tools
