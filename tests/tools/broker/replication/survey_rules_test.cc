// The successor that an elected replica accepts after a crash.
#include <cstdint>

#include <gtest/gtest.h>

#include "tools/broker/replication/rules/health_rules.h"

namespace oncelog::tools::broker {
namespace {

/// Broker 1 is elected, and broker 2, which is not eligible, has `reported`.
std::int32_t choose_leader(LogEnd own, LogEnd reported) {
  const Survey survey{
      .completeness = Completeness::kUnconfirmed, .own = own, .reports = {{2, {reported, 102}}}};
  const PartitionState partition{.leader = 1, .leader_epoch = 9, .replicas = {1, 2}, .isr = {1}};
  return evaluate_survey(survey, partition, {{1, {101, false}}, {2, {102, false}}}).leader;
}

TEST(SurveyRules, AcceptASuccessorWhoseLogContinuesTheReplicasOwn) {
  EXPECT_EQ(choose_leader({3, 10}, {3, 11}), 2);
  EXPECT_EQ(choose_leader({kNoLeaderEpoch, 0}, {0, 1}), 2);
}

TEST(SurveyRules, RefuseASuccessorThatMayLackTheReplicasRecords) {
  EXPECT_EQ(choose_leader({3, 10}, {4, 11}), 1);
}

}  // namespace
}  // namespace oncelog::tools::broker
