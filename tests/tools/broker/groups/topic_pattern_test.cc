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
  std::string pattern;
  for (int i = 0; i < 200; ++i)
    pattern += "(.{10}){100}";
  expect_refusal(pattern, {}, "compile failed");  // RE2's default limit accepts it
}

TEST(TopicPattern, IsBoundedBeforeItIsParsed) {
  for (const char* const piece :
       {"\\pL", "[^\\P{L}]", "a{0,999}", "(?i:[a-\\x{1ffff}])", "\u0101"}) {
    std::string pattern = ")";  // the parser would stop here, with another error
    while (pattern.size() < 30'000)
      pattern += piece;
    expect_refusal(pattern, {}, "bytes is too large");
  }
  std::string names = "t";
  while (names.size() < 30'000)
    names += "|topic-" + std::to_string(names.size());
  EXPECT_EQ(match_topics(names, {"t", "u"}).value(), Names{"t"});
}

TEST(TopicPattern, AcceptsBothFormsOfANamedGroup) {
  EXPECT_EQ(match_topics("(?<x>a|b)(?P<y>c)", {"ac", "c"}).value(), Names{"ac"});
  for (const char* const pattern : {"[(?<x>]", "[](?<x>]", "[[:digit:](?<x>]", "x|\\Q(?<x>"})
    EXPECT_EQ(match_topics(pattern, {"x", ":", "(?:"}).value(), Names{"x"}) << pattern;
  expect_refusal("(?<=a)b", {}, "(?<");
  expect_refusal("(?<x>a", {}, "missing ): (?<x>a");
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
