// The leader's rules: the high watermark, ISR proposals and their outcomes.
#include "tools/broker/replication/rules/leader_state.h"

#include <cstdint>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

namespace oncelog::tools::broker {
namespace {

using Nodes = std::vector<std::int32_t>;

constexpr std::int64_t kLagMs = 1'000;
constexpr std::int64_t kPauseMs = 100;

/// Broker 1 leads epoch 5 at partition epoch 10. Broker n has the broker epoch 100 + n.
class Leadership {
 public:
  explicit Leadership(const Nodes& isr, LeaderState::Start start = {0, 0, 0},
                      std::int32_t min_isr = 1, bool is_recovering = false)
      : partition{1, 5, 10, {1, 2, 3}, isr, is_recovering, min_isr},
        rules({1, 101, kLagMs, kPauseMs}, brokers, partition, start, now_ms) {}

  void append_until(Offset end) { rules.on_log_end(end, now_ms); }
  void fetch(std::int32_t node, Offset offset, Offset log_start = 0) {
    rules.on_fetch({node, 100 + node, offset, log_start}, now_ms);
  }
  Offset watermark() {
    rules.advance_high_watermark(now_ms);
    return rules.high_watermark();
  }
  /// Empty if there is no new proposal.
  Nodes propose() {
    if (!rules.propose(now_ms)) return {};
    Nodes nodes;
    for (const IsrProposal::Member& member : pending().isr)
      nodes.push_back(member.node);
    return nodes;
  }
  IsrProposal pending() const { return rules.proposal().value_or(IsrProposal{}); }
  IsrOutcome accept(const Nodes& isr) {
    const std::int32_t sent = pending().partition_epoch;
    return rules.on_isr_response(sent, {KafkaError::kNone, 5, sent + 1, isr}, now_ms);
  }
  IsrOutcome reject(KafkaError error) {
    return rules.on_isr_response(pending().partition_epoch, {error}, now_ms);
  }
  void publish(const Nodes& isr, std::int32_t partition_epoch) {
    partition.isr = isr;
    partition.partition_epoch = partition_epoch;
    rules.on_metadata(partition);
  }

  BrokerStates brokers = {{1, {101, false}}, {2, {102, false}}, {3, {103, false}}};
  std::int64_t now_ms = 0;
  PartitionState partition;
  LeaderState rules;
};

/// Broker 3 has been proposed at offset 10. It is then fenced, so that only the proposal counts it,
/// and the others reach offset 20.
void propose_third_and_go_on(Leadership& it) {
  it.append_until(10);
  it.fetch(2, 10);
  it.fetch(3, 10);
  ASSERT_EQ(it.watermark(), 10);
  ASSERT_EQ(it.propose(), (Nodes{1, 2, 3}));
  it.brokers[3].is_fenced = true;
  it.append_until(20);
  it.fetch(2, 20);
}

TEST(LeaderWatermark, IsTheLowestEndInTheIsr) {
  Leadership it({1, 2, 3});
  it.append_until(10);
  it.fetch(2, 10);
  it.fetch(3, 7);
  EXPECT_EQ(it.watermark(), 7);
}

TEST(LeaderWatermark, WaitsForALeaderWhoseFollowersAreAhead) {
  Leadership it({1, 2, 3});
  it.append_until(10);
  it.fetch(2, 20);
  it.fetch(3, 15);
  EXPECT_EQ(it.watermark(), 10);
  it.now_ms += 1'000'000;
  EXPECT_EQ(it.propose(), Nodes{});
  it.append_until(20);
  EXPECT_EQ(it.watermark(), 15);
}

TEST(LeaderWatermark, WaitsForEveryMemberToFetchInTheNewEpoch) {
  Leadership it({1, 2, 3}, {10, 10, 4});
  it.fetch(2, 10);
  EXPECT_EQ(it.watermark(), 4);
  it.fetch(3, 10);
  EXPECT_EQ(it.watermark(), 10);
}

TEST(LeaderWatermark, FollowsTheLogOfALoneLeader) {
  Leadership it({1}, {10, 10, 4});
  EXPECT_EQ(it.watermark(), 10);
}

TEST(LeaderWatermark, NeverFalls) {
  Leadership it({1, 2}, {0, 10, 8});
  it.fetch(2, 3);
  EXPECT_EQ(it.watermark(), 8);
}

TEST(LeaderWatermark, StandsStillBelowTheMinimumIsr) {
  Leadership it({1}, {}, 2);
  it.append_until(10);
  it.fetch(2, 10);
  ASSERT_EQ(it.propose(), (Nodes{1, 2}));
  EXPECT_FALSE(it.rules.has_min_isr());
  EXPECT_EQ(it.watermark(), 0);
  it.accept({1, 2});
  EXPECT_EQ(it.watermark(), 10);
}

TEST(LeaderWatermark, CapsTheMinimumIsrByTheReplicas) {
  EXPECT_TRUE(Leadership({1, 2, 3}, {}, 5).rules.has_min_isr());
  EXPECT_FALSE(Leadership({1, 2}, {}, 5).rules.has_min_isr());
}

TEST(LeaderWatermark, WaitsForACaughtUpOutsiderUntilItLags) {
  Leadership it({1});
  it.fetch(2, 0);
  it.append_until(10);
  EXPECT_EQ(it.watermark(), 0);
  it.now_ms += kLagMs + 1;
  EXPECT_EQ(it.watermark(), 10);
}

TEST(LeaderWatermark, CountsAProposedMember) {
  Leadership it({1, 2});
  propose_third_and_go_on(it);
  EXPECT_EQ(it.watermark(), 10);
}

TEST(LeaderWatermark, CountsARemovedMemberUntilTheControllerConfirms) {
  Leadership it({1, 2, 3});
  it.fetch(3, 0);
  it.append_until(10);
  it.now_ms += kLagMs + 1;
  it.fetch(2, 10);
  ASSERT_EQ(it.propose(), (Nodes{1, 2}));
  EXPECT_EQ(it.watermark(), 0);
  EXPECT_EQ(it.accept({1, 2}), IsrOutcome::kCommitted);
  EXPECT_EQ(it.watermark(), 10);
}

TEST(IsrGrowth, NeedsTheHighWatermark) {
  Leadership it({1}, {0, 10, 0});
  it.fetch(2, 0);
  it.append_until(20);
  ASSERT_EQ(it.watermark(), 20);
  it.fetch(2, 10);
  EXPECT_EQ(it.propose(), Nodes{});
  it.fetch(2, 20);
  EXPECT_EQ(it.propose(), (Nodes{1, 2}));
}

TEST(IsrGrowth, NeedsTheStartOfTheEpochWhileTheWatermarkIsBehind) {
  Leadership it({1, 2}, {10, 10, 4});
  it.fetch(3, 10);
  it.fetch(3, 6);  // caught up, and past the high watermark
  EXPECT_EQ(it.propose(), Nodes{});
  it.fetch(3, 10);
  EXPECT_EQ(it.propose(), (Nodes{1, 2, 3}));
}

TEST(IsrGrowth, ExcludesFencedStoppingAndUnregisteredBrokers) {
  Leadership it({1});
  it.fetch(2, 0);
  it.brokers[2] = {102, true, false};
  EXPECT_EQ(it.propose(), Nodes{});
  it.brokers[2] = {102, false, true};
  EXPECT_EQ(it.propose(), Nodes{});
  it.brokers.erase(2);
  EXPECT_EQ(it.propose(), Nodes{});
  it.brokers[2] = {102, false, false};
  EXPECT_EQ(it.propose(), (Nodes{1, 2}));
}

TEST(IsrGrowth, IgnoresThePositionOfAnEarlierProcess) {
  Leadership it({1});
  it.fetch(2, 0);
  it.brokers[2].epoch = 200;
  EXPECT_EQ(it.propose(), Nodes{});
}

TEST(IsrGrowth, SendsTheBrokerEpochsOfTheFetches) {
  Leadership it({1, 2});
  it.fetch(3, 0);
  ASSERT_EQ(it.propose(), (Nodes{1, 2, 3}));
  const IsrProposal proposal = it.pending();
  EXPECT_EQ(proposal.leader_epoch, 5);
  EXPECT_EQ(proposal.partition_epoch, 10);
  EXPECT_EQ(proposal.isr[0].broker_epoch, 101);
  EXPECT_EQ(proposal.isr[1].broker_epoch, kUnknownBrokerEpoch);
  EXPECT_EQ(proposal.isr[2].broker_epoch, 103);
}

TEST(IsrGrowth, NeedsANewFetchAfterTheControllerRemovedTheReplica) {
  Leadership it({1, 2});
  it.fetch(2, 0);
  it.publish({1}, 11);  // its directory has failed, and its broker is alive
  EXPECT_EQ(it.propose(), Nodes{});
  it.fetch(2, 0);
  EXPECT_EQ(it.propose(), (Nodes{1, 2}));
}

TEST(IsrGrowth, DoesNotReadmitAStuckFollowerBelowTheMinimumIsr) {
  Leadership it({1, 2}, {}, 2);
  it.fetch(2, 0);
  it.append_until(10);
  it.fetch(2, 0);
  it.now_ms += kLagMs + 1;
  ASSERT_EQ(it.propose(), Nodes{1});
  it.accept({1});
  it.fetch(2, 0);  // at the high watermark, which stands still
  EXPECT_EQ(it.propose(), Nodes{});
}

TEST(IsrGrowth, WaitsUntilAnUncleanLeaderHasReportedItsRecovery) {
  Leadership it({1}, {}, 1, true);
  it.fetch(2, 0);
  ASSERT_EQ(it.propose(), Nodes{1});
  it.accept({1});
  EXPECT_FALSE(it.rules.partition().is_recovering);
  EXPECT_EQ(it.propose(), (Nodes{1, 2}));
}

TEST(IsrShrink, RemovesAMemberThatNeverFetches) {
  Leadership it({1, 2});
  it.now_ms += kLagMs;
  EXPECT_EQ(it.propose(), Nodes{});
  it.now_ms += 1;
  EXPECT_EQ(it.propose(), Nodes{1});
}

TEST(IsrShrink, CountsTheLagOfAnIdlePartitionFromItsNextAppend) {
  Leadership it({1, 2});
  it.fetch(2, 0);
  it.now_ms += 100 * kLagMs;
  EXPECT_EQ(it.propose(), Nodes{});
  it.append_until(1);
  it.now_ms += kLagMs;
  EXPECT_EQ(it.propose(), Nodes{});
  it.now_ms += 1;
  EXPECT_EQ(it.propose(), Nodes{1});
}

TEST(IsrShrink, KeepsAFollowerThatIsAlwaysOneFetchBehind) {
  Leadership it({1, 2});
  for (Offset end = 1; end < 100; ++end) {
    it.append_until(end);
    it.fetch(2, end - 1);
    it.now_ms += kLagMs / 4;
    ASSERT_EQ(it.propose(), Nodes{}) << end;
  }
}

TEST(IsrShrink, RemovesAFollowerThatFetchesButFallsBehind) {
  Leadership it({1, 2});
  for (Offset step = 1; step <= 5; ++step) {
    it.append_until(10 * step);
    it.fetch(2, step);
    it.now_ms += kLagMs / 4;
  }
  EXPECT_EQ(it.propose(), Nodes{1});
}

TEST(IsrShrink, IsNotCombinedWithGrowth) {
  Leadership it({1, 2});
  it.now_ms += kLagMs + 1;
  it.fetch(3, 0);
  ASSERT_EQ(it.propose(), Nodes{1});
  EXPECT_EQ(it.propose(), Nodes{});
  it.accept({1});
  EXPECT_EQ(it.propose(), (Nodes{1, 3}));
}

TEST(IsrOutcomes, RollBackOnlyIfTheControllerCannotHaveAppliedIt) {
  for (const auto error : {KafkaError::kIneligibleReplica, KafkaError::kOperationNotAttempted}) {
    Leadership it({1, 2});
    propose_third_and_go_on(it);
    EXPECT_EQ(it.reject(error), IsrOutcome::kRolledBack);
    EXPECT_EQ(it.watermark(), 20);
  }
}

TEST(IsrOutcomes, KeepTheProposalAfterALostResponse) {
  for (const auto error : {KafkaError::kNetworkException, KafkaError::kNotController,
                           KafkaError::kUnknownServerError}) {
    Leadership it({1, 2});
    propose_third_and_go_on(it);
    EXPECT_EQ(it.reject(error), IsrOutcome::kRetry);
    EXPECT_EQ(it.watermark(), 10);
  }
}

TEST(IsrOutcomes, WaitForMetadataAfterAStaleEpoch) {
  for (const auto error : {KafkaError::kInvalidUpdateVersion, KafkaError::kFencedLeaderEpoch,
                           KafkaError::kNewLeaderElected, KafkaError::kUnknownTopicId}) {
    Leadership it({1, 2});
    propose_third_and_go_on(it);
    EXPECT_EQ(it.reject(error), IsrOutcome::kAwaitsMetadata);
    it.publish({1, 2}, 10);  // such as a change of the topic's settings
    EXPECT_EQ(it.watermark(), 10);
    it.publish({1, 2}, 12);
    EXPECT_EQ(it.watermark(), 20);
  }
}

TEST(IsrOutcomes, PauseAfterARollback) {
  Leadership it({1});
  it.fetch(2, 0);
  ASSERT_EQ(it.propose(), (Nodes{1, 2}));
  it.reject(KafkaError::kIneligibleReplica);
  EXPECT_EQ(it.propose(), Nodes{});
  it.now_ms += kPauseMs;
  EXPECT_EQ(it.propose(), (Nodes{1, 2}));
}

TEST(IsrOutcomes, IgnoreAResponseThatTheMetadataHasOvertaken) {
  Leadership it({1, 2});
  propose_third_and_go_on(it);
  it.publish({1}, 13);
  EXPECT_EQ(it.rules.on_isr_response(10, {KafkaError::kNone, 5, 11, {1, 2, 3}}, it.now_ms),
            IsrOutcome::kSuperseded);
  EXPECT_EQ(it.rules.partition().isr, Nodes{1});
}

TEST(IsrOutcomes, IgnoreMetadataThatAResponseHasOvertaken) {
  Leadership it({1, 2});
  propose_third_and_go_on(it);
  it.accept({1, 2, 3});
  it.publish({1, 2}, 10);
  EXPECT_EQ(it.watermark(), 10);
}

TEST(IsrOutcomes, LeaveANewLeaderEpochToTheMetadata) {
  Leadership it({1, 2});
  propose_third_and_go_on(it);
  EXPECT_EQ(it.rules.on_isr_response(10, {KafkaError::kNone, 6, 11, {1}}, it.now_ms),
            IsrOutcome::kAwaitsMetadata);
  EXPECT_EQ(it.watermark(), 10);
}

TEST(LeaderFollowers, RefuseAStrangerAndAReplacedProcess) {
  Leadership it({1, 2});
  EXPECT_EQ(it.rules.check_follower(2, 102), KafkaError::kNone);
  EXPECT_EQ(it.rules.check_follower(2, 101), KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(it.rules.check_follower(1, 101), KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(it.rules.check_follower(4, 104), KafkaError::kNotLeaderOrFollower);
  it.rules.on_fetch({2, 200, 0, 0}, it.now_ms);  // ahead of the metadata
  EXPECT_EQ(it.rules.check_follower(2, 102), KafkaError::kNotLeaderOrFollower);
}

TEST(LeaderFollowers, IncludeAReplicaThatAReassignmentAdds) {
  Leadership it({1, 2});
  it.partition.replicas = {1, 2, 3, 4};
  it.publish({1, 2}, 11);
  EXPECT_EQ(it.rules.check_follower(4, 104), KafkaError::kNone);
}

TEST(LowWatermark, IsTheLowestStartOfTheLiveReplicas) {
  Leadership it({1, 2}, {0, 10, 10});
  it.fetch(2, 10, 5);
  EXPECT_EQ(it.rules.low_watermark(8), kNoOffset);
  it.fetch(3, 10, 2);
  EXPECT_EQ(it.rules.low_watermark(8), 2);
  it.brokers[3].is_fenced = true;
  EXPECT_EQ(it.rules.low_watermark(8), 5);
}

}  // namespace
}  // namespace oncelog::tools::broker
