// `oncelog bench mixed`.
#include <unistd.h>

#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"

namespace oncelog::tools {
namespace {

TEST(BenchMixed, MeasuresAppendsAndFetchesOverTime) {
  const ProgramRun ran = run_program("bench mixed --partitions 4 --warm-up 0 --seconds 0.3 --dir " +
                                     ::testing::TempDir());

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  EXPECT_EQ(ran.out.find("appends: no operation was measured"), std::string::npos);
  for (const std::string name : {"appends", "tailing fetches", "cold fetches"})
    EXPECT_NE(ran.out.find(name + ", max over time"), std::string::npos) << ran.out;
}

TEST(BenchMixed, ASavedRunDoesNotCompareFetchesWithAppends) {
  const std::string saved = ::testing::TempDir() + "/mixed-" + std::to_string(::getpid()) + ".json";
  const ProgramRun ran = run_program("bench mixed --partitions 4 --warm-up 0 --seconds 0.3 --dir " +
                                     ::testing::TempDir() + " --save " + saved);
  ASSERT_EQ(ran.exit_code, 0) << ran.errors;

  const ProgramRun report = run_program("bench report " + saved);
  std::filesystem::remove(saved);

  EXPECT_NE(report.out.find("tailing fetches"), std::string::npos) << report.errors;
  EXPECT_EQ(report.out.find("median of rounds"), std::string::npos) << report.out;
}

TEST(BenchMixed, WritesThePageAlthoughTheRunCannotBeSaved) {
  const std::string page = ::testing::TempDir() + "/mixed-" + std::to_string(::getpid()) + ".html";

  const ProgramRun ran =
      run_program("bench mixed --partitions 4 --warm-up 0 --seconds 0.1 --dir " +
                  ::testing::TempDir() + " --save " + page + ".absent/run.json --html " + page);

  EXPECT_EQ(ran.exit_code, 2);
  EXPECT_TRUE(std::filesystem::remove(page));
}

TEST(BenchMixed, RefusesADurationThatIsNotANumber) {
  const ProgramRun ran = run_program("bench mixed --seconds nan");

  EXPECT_EQ(ran.exit_code, 2);
  EXPECT_NE(ran.errors.find("--seconds: nan is not a number"), std::string::npos) << ran.errors;
}

}  // namespace
}  // namespace oncelog::tools
