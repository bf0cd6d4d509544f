// The seed options that all torture modes share.
#include "tools/torture/commands/seed_range.h"

#include <set>
#include <string>

#include <gtest/gtest.h>

namespace oncelog::tools {
namespace {

TEST(SeedOptions, AcceptClosedAndOpenRanges) {
  EXPECT_EQ(choose_seeds("3..7")->count_or(0), 5);
  EXPECT_EQ(choose_seeds("3")->count_or(0), 1);
  EXPECT_EQ(choose_seeds("3..")->seconds({}), 60);
  EXPECT_EQ(choose_seeds("", 9)->first, 9U);
}

TEST(SeedOptions, RejectMalformedAndConflictingValues) {
  for (const char* seeds : {"7..3", "..3", "-1", "1...2", "x", "18446744073709551616"})
    EXPECT_FALSE(choose_seeds(seeds).ok()) << seeds;
  EXPECT_FALSE(choose_seeds("1..2", 1).ok());
}

TEST(SeedOptions, DefaultToARandomSeedThatIsPrinted) {
  std::set<std::uint64_t> drawn;
  for (int i = 0; i < 4; ++i) {
    ::testing::internal::CaptureStderr();
    const std::uint64_t seed = choose_seeds("")->first;
    EXPECT_NE(::testing::internal::GetCapturedStderr().find(std::to_string(seed)),
              std::string::npos);
    drawn.insert(seed);
  }
  EXPECT_GT(drawn.size(), 1U);
}

}  // namespace
}  // namespace oncelog::tools
