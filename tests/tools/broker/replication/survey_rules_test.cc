// The successor that an elected replica accepts after a crash.
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/replication/replicated_partition.h"
#include "tools/broker/replication/rules/health_rules.h"

namespace oncelog::tools::broker {
namespace {

Survey::Report follower_at(LogEnd end, std::vector<LogEnd> earlier_epochs = {}, Offset start = 0) {
  return {end, kUnknownBrokerEpoch, start, std::move(earlier_epochs)};
}

/// Broker 1 is elected, and the followers are the brokers from 2 on.
std::int32_t leader_after_survey(LogEnd own, const std::vector<Survey::Report>& followers,
                                 const NodeIds& eligible = {},
                                 Completeness completeness = Completeness::kUnconfirmed) {
  Survey survey{.completeness = completeness, .own = own};
  PartitionState partition{
      .leader = 1, .leader_epoch = 9, .replicas = {1}, .isr = {1}, .eligible_leaders = eligible};
  BrokerStates brokers{{1, {100, false}}};
  for (const Survey::Report& report : followers) {
    const NodeId node = partition.replicas.back() + 1;
    partition.replicas.push_back(node);
    brokers[node] = {100, false};
    survey.reports[node] = report;
  }
  return evaluate_survey(survey, partition, brokers).leader;
}

TEST(SurveyRules, AcceptASuccessorWhoseLogContinuesTheReplicasOwn) {
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({3, 11})}), 2);
  EXPECT_EQ(leader_after_survey({kNoLeaderEpoch, 0}, {follower_at({0, 1})}), 2);
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 11}, {{3, 10}})}), 2);
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({6, 13}, {{4, 12}, {3, 11}})}), 2);
}

TEST(SurveyRules, AcceptASuccessorThatHasDeletedAllOfTheReplicasRecords) {
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 11}, {}, 10)}), 2);
  EXPECT_EQ(leader_after_survey({kNoLeaderEpoch, 10}, {follower_at({4, 11}, {}, 10)}), 2);
}

TEST(SurveyRules, RefuseASuccessorThatMayLackTheReplicasRecords) {
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 11})}), 1);
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 11}, {{3, 9}})}), 1);
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 11}, {{2, 10}})}), 1);
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 11}, {}, 9)}), 1);
}

TEST(SurveyRules, RefuseASuccessorThatHasOnlyAnEmptyEpochMore) {
  EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 10}, {{3, 10}})}), 1);
}

TEST(SurveyRules, PreferAnEligibleSuccessorUnlessAnotherContinuesItsLog) {
  for (const Completeness own : {Completeness::kUnconfirmed, Completeness::kIncomplete}) {
    const Survey::Report eligible = follower_at({3, 12});
    EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 13}, {{3, 10}}), eligible}, {3}, own),
              3);
    EXPECT_EQ(leader_after_survey({3, 10}, {follower_at({4, 13}, {{3, 12}}), eligible}, {3}, own),
              2);
  }
}

TEST(SurveyRules, CompareASuccessorThatIsNotEligibleWithTheBucket) {
  const auto leader_with = [](std::optional<LogEnd> uploaded, const NodeIds& eligible) {
    const Survey survey{.reports = {{2, follower_at({3, 10})}}, .uploaded = uploaded};
    const PartitionState partition{.leader = 1,
                                   .leader_epoch = 9,
                                   .replicas = {1, 2},
                                   .isr = {1},
                                   .eligible_leaders = eligible};
    return evaluate_survey(survey, partition, {{1, {100, false}}, {2, {100, false}}}).leader;
  };

  EXPECT_EQ(leader_with(LogEnd{3, 10}, {}), 2);
  EXPECT_EQ(leader_with(LogEnd{3, 11}, {}), 1);
  EXPECT_EQ(leader_with(LogEnd{4, 9}, {}), 1);
  EXPECT_EQ(leader_with(std::nullopt, {}), -1);
  EXPECT_EQ(leader_with(std::nullopt, {2}), 2);
}

TEST(SurveyRules, FindTheFirstOffsetInDifferentEpochs) {
  EXPECT_EQ(first_divergence({{0, 0}, {1, 5}}, {{0, 0}, {2, 7}}, 10), 5);
  EXPECT_EQ(first_divergence({{0, 0}}, {{0, 3}, {2, 7}}, 10), 7);
  EXPECT_EQ(first_divergence({{0, 0}, {1, 2}, {3, 12}}, {{1, 4}}, 10), 10);
  EXPECT_EQ(first_divergence({}, {{1, 4}}, 10), 10);
}

using CrashSurvey = Replication;

TEST_F(CrashSurvey, FindsACorruptLastWriteThatBeganAnEpoch) {
  simulation::BrokerMachine& last = cluster_.machine(1);
  last.stop();
  ASSERT_TRUE(cluster_.run_until([&] { return !last.is_running(); }));
  last.options().commit = CommitStrategy::kPerLog;  // a journal would restore the batch
  last.start();
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  ASSERT_EQ(produce(state().leader, {"second"}).error, KafkaError::kNone);
  for (const NodeId node : cluster_.nodes()) {
    cluster_.machine(node).crash(simulation::Crash::kPowerLoss);
    if (auto& options = cluster_.machine(node).options().cluster)
      options->replication.is_eligible_after_crash = node == 1;
  }
  const char* const segment = "/data/t-0/00000000000000000000.log";
  std::vector<std::byte> bytes = last.disk().read_file(segment).value();
  bytes.back() ^= std::byte{1};
  ASSERT_OK(last.disk().write_file(segment, bytes));
  // Broker 1 leaves the ISR last, and so is eligible.
  for (const NodeId node : {2, 3}) {
    simulation::ModelPartition wanted = state();
    std::erase(wanted.isr, node);
    cluster_.controller().change_partition(name_, wanted, cluster_.controller().rules_for(name_));
    cluster_.controller().commit();
  }
  cluster_.run_for(1'500);
  for (const NodeId node : cluster_.nodes())
    cluster_.machine(node).start();

  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  for (const NodeId node : cluster_.nodes())
    EXPECT_EQ(stored(node), (Values{"first", "second"})) << node;
}

}  // namespace
}  // namespace oncelog::tools::broker
