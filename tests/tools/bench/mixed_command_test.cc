// `oncelog bench mixed`.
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

}  // namespace
}  // namespace oncelog::tools
