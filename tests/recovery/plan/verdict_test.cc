// The verdict table: rules 1 to 5 and the places where nothing is wrong.
#include "recovery/plan/verdict.h"

#include <gtest/gtest.h>

namespace oncelog {
namespace {

constexpr VerdictEvidence bad(bool below, bool behind, bool within) {
  return {ChainEnd::kInvalidBatch, below, behind, within};
}

TEST(Verdict, Rule1BadBytesBelowTheFloorAreDamageWhateverStandsBehind) {
  for (const bool behind : {false, true}) {
    for (const bool within : {false, true}) {
      EXPECT_EQ(rule_for(bad(true, behind, within)).label, '1');
      EXPECT_EQ(rule_for(bad(true, behind, within)).outcome, RuleOutcome::kDamageBad);
    }
  }
}

TEST(Verdict, Rule2ALogThatEndsBelowTheFloorIsShort) {
  const VerdictRule& rule = rule_for({ChainEnd::kLogEnd, true, false, false});

  EXPECT_EQ(rule.label, '2');
  EXPECT_EQ(rule.outcome, RuleOutcome::kDamageShort);
  EXPECT_EQ(verdict_of(rule.outcome), Verdict::kDamage);
}

TEST(Verdict, Rule3NothingValidBehindIsATornTail) {
  EXPECT_EQ(rule_for(bad(false, false, false)).outcome, RuleOutcome::kTorn);
  EXPECT_EQ(rule_for(bad(false, false, true)).outcome, RuleOutcome::kTorn);
}

TEST(Verdict, Rule4ValidBatchesWithinTheWindowAreAHoledTail) {
  EXPECT_EQ(rule_for(bad(false, true, true)).label, '4');
  EXPECT_EQ(verdict_of(rule_for(bad(false, true, true)).outcome), Verdict::kHoledTail);
}

TEST(Verdict, Rule5ValidBatchesBeyondTheWindowAreDamage) {
  EXPECT_EQ(rule_for(bad(false, true, false)).label, '5');
  EXPECT_EQ(verdict_of(rule_for(bad(false, true, false)).outcome), Verdict::kDamage);
}

TEST(Verdict, ZerosAreNothingAtTheLogEndAndBeforeAContinuingSegment) {
  EXPECT_EQ(chain_end_of({.zeros_follow = true}), ChainEnd::kLogEnd);
  EXPECT_EQ(
      chain_end_of({.zeros_follow = true, .last_segment = false, .successor_continues = true}),
      ChainEnd::kContinued);
  EXPECT_EQ(rule_for({ChainEnd::kContinued, true, true, false}).outcome, RuleOutcome::kSound);
}

TEST(Verdict, ZerosWhereBatchesAreMissingAreABadSpot) {
  EXPECT_EQ(chain_end_of({.zeros_follow = true, .last_segment = false}), ChainEnd::kInvalidBatch);
}

TEST(Verdict, AnEarlierSegmentThatEndsEarlyIsAGapUnlessTheLossIsKnown) {
  EXPECT_EQ(chain_end_of({.last_segment = false}), ChainEnd::kGap);
  EXPECT_EQ(chain_end_of({.last_segment = false, .loss_is_known = true}), ChainEnd::kInvalidBatch);
  EXPECT_EQ(rule_for({ChainEnd::kGap, false, true, false}).outcome, RuleOutcome::kSound);
}

TEST(Verdict, GarbageIsABadSpotEverywhere) {
  for (const bool last : {false, true}) {
    for (const bool continues : {false, true}) {
      EXPECT_EQ(
          chain_end_of(
              {.garbage_follows = true, .last_segment = last, .successor_continues = continues}),
          ChainEnd::kInvalidBatch);
    }
  }
}

}  // namespace
}  // namespace oncelog
