// The commands that test and measure, on a disk that has no space for them.
#include <string>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"
#include "tests/tools/run_program.h"

namespace oncelog::tools {
namespace {

class CommandOnFullDisk : public ::testing::Test {
 protected:
  void SetUp() override {
    if (run_between("true", "--version", "true").exit_code != 0)
      GTEST_SKIP() << "cannot mount a tmpfs";
  }

  /// Runs the program in a new tmpfs of 1 MiB, between two shell commands.
  ProgramRun run_between(const std::string& before, const std::string& arguments,
                         const std::string& after) const {
    return run_program(arguments, "unshare -rm sh -c 'mount -t tmpfs -o size=1m none " +
                                      folder_.string() + " && cd " + folder_.string() + " && { " +
                                      before + "; \"$@\"; code=$?; " + after +
                                      "; exit $code; }' sh ");
  }

  void expect_trouble(const std::string& arguments) const {
    const ProgramRun done = run_between("true", arguments, "true");
    EXPECT_EQ(done.exit_code, 2) << done.errors;
    // The first failed write has the system's message, and later appends have the library's.
    EXPECT_TRUE(done.errors.contains("No space left") || done.errors.contains("the disk is full"))
        << done.errors;
  }

  static constexpr const char* kFill = "cat /dev/zero >filler 2>/dev/null";
  test::TempDirectory folder_;
};

TEST_F(CommandOnFullDisk, TortureKillReportsNoViolation) {
  const ProgramRun done =
      run_between(kFill, "torture kill --dir runs --seeds 1..9 --workers 1", "ls runs");

  EXPECT_EQ(done.exit_code, 2) << done.errors;
  EXPECT_NE(done.errors.find("less than 64 MiB free"), std::string::npos) << done.errors;
  EXPECT_EQ(done.out, "seed-1\n");
}

TEST_F(CommandOnFullDisk, AReportKeepsItsPredecessor) {
  const ProgramRun done =
      run_between(std::string("echo earlier >report.html; ") + kFill,
                  "torture sim --seeds 1..1 --html report.html", "cat report.html*");

  EXPECT_EQ(done.exit_code, 2) << done.errors;
  EXPECT_TRUE(done.out.ends_with("earlier\n")) << done.out;
}

TEST_F(CommandOnFullDisk, TheDemoReportsNoCorruption) {
  expect_trouble("demo --dir data --seconds 60");
}

TEST_F(CommandOnFullDisk, BenchmarksNameTheCause) {
  expect_trouble("bench disk . --ms 10");
  expect_trouble("bench recover --dir .");
  expect_trouble("bench compare --workload job --dir .");
  expect_trouble("bench e2e --library --dir . --rate 20000 --timeout 1");
}

}  // namespace
}  // namespace oncelog::tools
