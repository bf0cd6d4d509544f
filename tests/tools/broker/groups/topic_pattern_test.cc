// What a subscription pattern matches, and what it may cost.
#include "tools/broker/groups/topic_pattern.h"

#include <bitset>
#include <functional>

#include <gtest/gtest.h>

namespace oncelog::tools::broker {

namespace {

using Names = std::vector<std::string>;

/// Every alternative stays possible until the end of a name that consists of binary digits.
std::string wide_pattern(int alternatives) {
  std::string pattern = "none";
  for (int i = 0; i < alternatives; ++i)
    pattern += "|[01]*1[01]{200}x" + std::to_string(i);
  return pattern;
}

void expect_refusal(const std::string& pattern, const Names& names, const std::string& cause) {
  const auto matches = match_topics(pattern, names);
  ASSERT_FALSE(matches.ok());
  EXPECT_EQ(matches.error().code, ErrorCode::kInvalidArgument);
  EXPECT_NE(matches.error().message.find(cause), std::string::npos) << matches.error().message;
}

TEST(TopicPattern, MatchesWholeNames) {
  EXPECT_EQ(match_topics("a|t.", {"a", "ab", "t1", "t12", "xt1"}).value(), (Names{"a", "t1"}));
}

TEST(TopicPattern, NamesASyntaxError) {
  expect_refusal("t(", {}, "missing )");
}

TEST(TopicPattern, RefusesAPatternOverTheMemoryLimit) {
  expect_refusal(wide_pattern(1000), {}, "too large");  // RE2's default limit accepts it
}

TEST(TopicPattern, StopsAtTheCpuLimit) {
  Names names(50'000);  // far more work than the limit allows on any CPU
  int piece = 0;
  for (std::string& name : names) {
    while (name.size() < 240)
      name += std::bitset<60>(std::hash<std::string>()(std::to_string(++piece))).to_string();
  }
  EXPECT_EQ(match_topics(wide_pattern(100), {"none"}).value(), Names{"none"});
  expect_refusal(wide_pattern(100), names, "1000 ms of CPU time for 50000 topics");
}

}  // namespace

}  // namespace oncelog::tools::broker
