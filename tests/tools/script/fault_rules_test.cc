// Fault rules as script fields, and what is left of them after some hits.
#include "tools/cli/script/fault_rules.h"

#include <string>

#include <gtest/gtest.h>

namespace oncelog::tools::script {
namespace {

TEST(FaultRules, SurviveTheWayToAnotherProcess) {
  for (const std::string text :
       {R"({"on":"write","nth":3,"times":-1,"file":"*.log","error":"ENOSPC"})",
        R"({"on":"fsync","nth":1,"times":2,"file":"*","lie":true})",
        R"({"on":"read","nth":1,"times":1,"file":"a?","short":7})",
        R"({"on":"fsync_dir","nth":1,"times":1,"file":"*","error":"EIO"})"}) {
    const auto rule = parse_fault(parse_json(text).value());

    ASSERT_TRUE(rule.ok()) << text;
    EXPECT_EQ(to_text(fault_fields(*rule)), text);
  }
}

TEST(FaultRules, RefuseEffectsThatContradictEachOther) {
  EXPECT_FALSE(parse_fault(parse_json(R"({"on":"fsync","lie":true,"error":"EIO"})").value()).ok());
  EXPECT_FALSE(parse_fault(parse_json(R"({"on":"write","short":1,"error":"EIO"})").value()).ok());
  EXPECT_FALSE(parse_fault(parse_json(R"({"on":"read","lie":true})").value()).ok());
  EXPECT_FALSE(parse_fault(parse_json(R"({"on":"rename","short":1})").value()).ok());
  EXPECT_FALSE(parse_fault(parse_json(R"({"on":"write","nth":0})").value()).ok());
}

TEST(FaultPlan, TellsWhatIsLeftOfARule) {
  FaultPlan plan;
  FaultRule rule;
  rule.nth = 3;
  rule.times = 2;
  ASSERT_TRUE(plan.add(rule).ok());

  EXPECT_FALSE(plan.next(FaultPoint::kWrite, "x").has_value());
  ASSERT_EQ(plan.remaining().size(), 1U);
  EXPECT_EQ(plan.remaining()[0].nth, 2);
  EXPECT_EQ(plan.remaining()[0].times, 2);
  EXPECT_FALSE(plan.next(FaultPoint::kWrite, "x").has_value());
  EXPECT_TRUE(plan.next(FaultPoint::kWrite, "x").has_value());
  ASSERT_EQ(plan.remaining().size(), 1U);
  EXPECT_EQ(plan.remaining()[0].nth, 1);
  EXPECT_EQ(plan.remaining()[0].times, 1);
  EXPECT_TRUE(plan.next(FaultPoint::kWrite, "x").has_value());
  EXPECT_TRUE(plan.remaining().empty());
}

TEST(FaultPlan, KeepsARuleThatHoldsForGood) {
  FaultPlan plan;
  FaultRule rule;
  rule.times = -1;
  ASSERT_TRUE(plan.add(rule).ok());

  EXPECT_TRUE(plan.next(FaultPoint::kWrite, "x").has_value());

  ASSERT_EQ(plan.remaining().size(), 1U);
  EXPECT_EQ(plan.remaining()[0].times, -1);
}

}  // namespace
}  // namespace oncelog::tools::script
