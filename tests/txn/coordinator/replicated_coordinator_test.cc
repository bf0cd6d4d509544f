// The transaction coordinator in a cluster: loading, the commit point, fencing and markers.
#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/txn/coordinator/coordinator_support.h"
#include "tests/txn/coordinator/sim_cluster.h"

namespace oncelog::testing {
namespace {

using Values = std::vector<std::string>;
constexpr std::int64_t kSettleSteps = 200;

std::string outcome_of(const Status& status) {
  return status.ok() ? "ok" : to_string(status.error());
}

/// Commits one transaction and aborts the next.
Status run_two_transactions(ClusterProducer& producer) {
  ONCELOG_TRY(producer.init());
  for (const Offset number : {1, 2}) {
    ONCELOG_TRY(producer.send(kOnBroker1, std::to_string(number)));
    ONCELOG_TRY(producer.send(kOnBroker2, std::to_string(number)));
    ONCELOG_TRY(producer.send_offset(number));
    ONCELOG_TRY(producer.end(number == 1));
  }
  return {};
}

void expect_only_the_first_transaction(SimCluster& cluster) {
  EXPECT_EQ(cluster.committed_values(kOnBroker1), Values{"1"});
  EXPECT_EQ(cluster.committed_values(kOnBroker2), Values{"1"});
  for (const TopicPartition& name : {kOnBroker1, kOnBroker2, kOffsetsLog}) {
    const LogOffsets offsets = cluster.log(name).offsets();
    EXPECT_EQ(offsets.last_stable, offsets.log_end) << to_string(name);
  }
  const Result<std::vector<GroupOffset>> stored = cluster.offsets().stable_offsets("g");
  ASSERT_EQ(outcome_of(stored.status()), "ok");
  EXPECT_EQ(stored->at(0).offset, 1);
  EXPECT_EQ(cluster.coordinator().describe("p")->state, TransactionState::kCompleteAbort);
}

/// The transaction version, and whether the old leader misses the election.
class LeaderChange : public ::testing::TestWithParam<std::tuple<int, bool>> {};

TEST_P(LeaderChange, AtEveryStepLeavesEachTransactionAtomic) {
  const int version = std::get<0>(GetParam());
  const bool is_isolated = std::get<1>(GetParam());
  bool has_changed = true;
  std::int64_t at = 0;
  for (; has_changed && !HasFailure(); ++at) {
    SCOPED_TRACE("election at step " + std::to_string(at));
    SimCluster cluster;
    has_changed = false;
    cluster.before_step = [&, step = cluster.steps() + at] {
      if (cluster.steps() != step) return;
      has_changed = true;
      cluster.broker(0).is_isolated = is_isolated;
      cluster.elect(1);
    };
    ClusterProducer producer(cluster, version);
    ASSERT_EQ(outcome_of(run_two_transactions(producer)), "ok");
    cluster.run(48);
    cluster.before_step = nullptr;
    if (has_changed) cluster.rejoin(0);
    cluster.run(kSettleSteps);

    expect_only_the_first_transaction(cluster);
  }
  EXPECT_GT(at, 100);
}

INSTANTIATE_TEST_SUITE_P(Cluster, LeaderChange,
                         ::testing::Combine(::testing::Values(1, 2), ::testing::Bool()));

class ReplicatedCoordinator : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(outcome_of(producer_.init()), "ok");
    ASSERT_EQ(outcome_of(producer_.send(kOnBroker1, "x")), "ok");
  }
  TransactionState state() { return cluster_.coordinator().describe("p")->state; }
  Pending<Result<TransactionEnd>> start_commit(bool until_complete = false) {
    Pending<Result<TransactionEnd>> ended;
    cluster_.coordinator().end(producer_.who(), {true, until_complete}, ended.callback());
    return ended;
  }
  Status load(std::size_t broker, const LedPartition& led) {
    return cluster_.call<Status>(
        [&](auto done) { cluster_.broker(broker).coordinator->load(led, done); });
  }

  SimCluster cluster_;
  ClusterProducer producer_{cluster_, 2};
};

TEST_F(ReplicatedCoordinator, AFollowerIsNotTheCoordinatorButIssuesIdempotentIds) {
  TransactionCoordinator& follower = *cluster_.broker(1).coordinator;

  EXPECT_EQ(code_of(follower.describe("p").status()), ErrorCode::kNotCoordinator);
  EXPECT_TRUE(follower.list()->empty());
  const auto init = [&](auto done) { follower.init_producer({}, done); };
  std::vector<ProducerId> ids;
  while (ids.size() < 3)
    ids.push_back(cluster_.call<Result<ProducerIdentity>>(init)->id);
  EXPECT_EQ(producer_.who().identity.id, 0);
  EXPECT_EQ(ids, (std::vector<ProducerId>{2, 3, 4}));
}

TEST_F(ReplicatedCoordinator, AFailedOrInvalidIdBlockIsRetriable) {
  const auto init = [&](auto done) { cluster_.broker(1).coordinator->init_producer({}, done); };
  for (const Result<ProducerIdBlock>& block :
       {Result<ProducerIdBlock>(make_error(ErrorCode::kIo, "no controller")),
        Result<ProducerIdBlock>(ProducerIdBlock{7, 0})}) {
    cluster_.next_block = [block] { return block; };
    EXPECT_EQ(code_of(cluster_.call<Result<ProducerIdentity>>(init).status()),
              ErrorCode::kCoordinatorLoading);
  }
  cluster_.next_block = [] { return ProducerIdBlock{7, 1}; };
  EXPECT_EQ(cluster_.call<Result<ProducerIdentity>>(init)->id, 7);
}

TEST_F(ReplicatedCoordinator, LoadsOnlyOnceTheHighWatermarkHasReachedTheLogEnd) {
  cluster_.is_replicating = false;
  const auto ended = start_commit();
  cluster_.run(16);
  cluster_.elect(0);
  cluster_.run(2 * SimCluster::kTimeoutMs);

  EXPECT_EQ(code_of(ended.get().status()), ErrorCode::kNotCoordinator);
  EXPECT_EQ(code_of(cluster_.coordinator().describe("p").status()), ErrorCode::kCoordinatorLoading);
  EXPECT_EQ(code_of(cluster_.coordinator().list().status()), ErrorCode::kCoordinatorLoading);
  EXPECT_EQ(cluster_.committed_values(kOnBroker1), Values{});

  cluster_.is_replicating = true;
  EXPECT_EQ(outcome_of(load(0, {0, 1, 1})), "ok");
  cluster_.run(kSettleSteps);
  EXPECT_EQ(cluster_.committed_values(kOnBroker1), Values{"x"});
}

TEST_F(ReplicatedCoordinator, LoadChecksItsArguments) {
  EXPECT_EQ(code_of(load(0, {1, 1, 0})), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(load(0, {1, 2, 0})), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(load(1, {1, 2, 0})), ErrorCode::kNotOpen);
  EXPECT_EQ(code_of(load(1, {0, 1, 5})), ErrorCode::kUnknownLeaderEpoch);
  cluster_.elect(0);
  EXPECT_EQ(code_of(load(0, {0, 1, 0})), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(outcome_of(load(0, {0, 1, 1})), "ok");
  EXPECT_EQ(state(), TransactionState::kOngoing);
}

TEST_F(ReplicatedCoordinator, ADecisionThatTimesOutTakesEffectOnlyWhenItIsReplicated) {
  cluster_.is_replicating = false;
  const auto ended = start_commit();
  Pending<Result<TransactionEnd>> aborted;
  cluster_.coordinator().end(producer_.who(), {.commit = false}, aborted.callback());

  EXPECT_EQ(code_of(cluster_.await(ended).status()), ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(code_of(cluster_.await(aborted).status()), ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(state(), TransactionState::kOngoing);
  EXPECT_EQ(cluster_.log(kOnBroker1).offsets().log_end, 1);

  cluster_.is_replicating = true;
  EXPECT_EQ(outcome_of(producer_.end(true)), "ok");
  EXPECT_EQ(cluster_.committed_values(kOnBroker1), Values{"x"});
  EXPECT_EQ(ended.calls() + aborted.calls(), 2U);
}

TEST_F(ReplicatedCoordinator, UnloadFailsTheCallsThatWait) {
  cluster_.is_replicating = false;
  const auto first = start_commit();
  const auto queued = start_commit();
  cluster_.run(16);
  cluster_.coordinator().unload(0);
  cluster_.run(8);

  EXPECT_EQ(code_of(first.get().status()), ErrorCode::kNotCoordinator);
  EXPECT_EQ(code_of(queued.get().status()), ErrorCode::kNotCoordinator);
  EXPECT_EQ(outcome_of(cluster_.coordinator().close()), "ok");
  EXPECT_EQ(outcome_of(cluster_.log(kStateLog).flush()), "ok");
}

TEST_F(ReplicatedCoordinator, AppendsNothingUnderTheMinimumIsr) {
  const Offset end = cluster_.log(kStateLog).offsets().log_end;
  cluster_.coordinator().set_under_min_isr(0, true);
  EXPECT_EQ(code_of(cluster_.await(start_commit()).status()), ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(cluster_.log(kStateLog).offsets().log_end, end);

  cluster_.coordinator().set_under_min_isr(0, false);
  ASSERT_EQ(outcome_of(producer_.end(true)), "ok");
  cluster_.coordinator().set_under_min_isr(0, true);
  cluster_.run(kSettleSteps);
  EXPECT_EQ(state(), TransactionState::kPrepareCommit);

  cluster_.coordinator().set_under_min_isr(0, false);
  cluster_.run(kSettleSteps);
  EXPECT_EQ(state(), TransactionState::kCompleteCommit);
}

TEST_F(ReplicatedCoordinator, AnotherLeadersRecordsAtTheSameOffsetsCommitNothing) {
  Log& log = cluster_.log(kStateLog);
  const Offset end = log.offsets().log_end;
  cluster_.is_replicating = false;
  const auto ended = start_commit();
  cluster_.run(16);

  // The embedder follows a new leader before it has resigned or unloaded.
  ASSERT_EQ(outcome_of(log.truncate(end)), "ok");
  must_append(log, numbered(make_batch({}), end, 1), as_replica());
  ASSERT_EQ(outcome_of(log.set_high_watermark(end + 1).status()), "ok");

  EXPECT_EQ(code_of(cluster_.await(ended).status()), ErrorCode::kNotCoordinator);
  cluster_.run(16);
  EXPECT_EQ(cluster_.log(kOnBroker1).offsets().log_end, 1);
}

TEST_F(ReplicatedCoordinator, ANewLeaderEpochFencesTheAppends) {
  const Offset end = cluster_.log(kStateLog).offsets().log_end;
  ASSERT_EQ(outcome_of(cluster_.log(kStateLog).assign_leader_epoch(1)), "ok");

  EXPECT_EQ(code_of(cluster_.await(start_commit()).status()), ErrorCode::kNotCoordinator);
  EXPECT_EQ(cluster_.log(kStateLog).offsets().log_end, end);
}

TEST_F(ReplicatedCoordinator, AStaleCoordinatorsMarkerCannotEndTheNextTransaction) {
  ClusterProducer producer(cluster_, 1);  // version 1 keeps its epoch, so only the fence protects
  ASSERT_EQ(outcome_of(producer.init()), "ok");
  ASSERT_EQ(outcome_of(producer.send(kOnBroker2, "first")), "ok");
  cluster_.is_delivering = false;
  ASSERT_EQ(outcome_of(producer.end(true)), "ok");
  cluster_.run(8);
  const auto delayed = std::exchange(cluster_.markers, {});
  ASSERT_EQ(delayed.size(), 1U);
  cluster_.is_delivering = true;
  cluster_.broker(0).is_isolated = true;
  cluster_.elect(1);
  ASSERT_EQ(outcome_of(producer.send(kOnBroker2, "second")), "ok");

  cluster_.markers = delayed;
  cluster_.run(16);
  cluster_.is_delivering = false;
  cluster_.run(2000);

  EXPECT_EQ(cluster_.committed_values(kOnBroker2), Values{"first"});
  EXPECT_TRUE(cluster_.markers.empty());
  EXPECT_EQ(code_of(cluster_.broker(0).coordinator->end(producer.who()).status()),
            ErrorCode::kNotCoordinator);
}

TEST_F(ReplicatedCoordinator, ALeaderThatCommitsNothingCannotEndTheNextTransaction) {
  ClusterProducer producer(cluster_, 1);
  ASSERT_EQ(outcome_of(producer.init()), "ok");
  ASSERT_EQ(outcome_of(producer.send(kOnBroker2, "first")), "ok");
  cluster_.is_delivering = false;
  ASSERT_EQ(outcome_of(producer.end(true)), "ok");
  cluster_.run(kSettleSteps);
  // Only broker 0 gets the completion, and keeps it while broker 1 leads.
  cluster_.is_replicating = false;
  cluster_.is_delivering = true;
  cluster_.run(32);
  cluster_.is_delivering = false;
  cluster_.broker(0).is_isolated = true;
  cluster_.elect(1);
  cluster_.run(kSettleSteps);
  ASSERT_EQ(state(), TransactionState::kPrepareCommit);
  const auto delayed = std::exchange(cluster_.markers, {});
  cluster_.broker(0).is_isolated = false;
  cluster_.elect(0);
  cluster_.is_replicating = cluster_.is_delivering = true;
  ASSERT_EQ(outcome_of(producer.send(kOnBroker2, "second")), "ok");

  cluster_.markers = delayed;
  cluster_.run(kSettleSteps);

  EXPECT_EQ(cluster_.committed_values(kOnBroker2), Values{"first"});
}

TEST_F(ReplicatedCoordinator, AMarkerCarriesTheLeaderEpochAndTheTransactionVersion) {
  cluster_.elect(1);
  cluster_.run(kSettleSteps);
  cluster_.elect(2);
  cluster_.is_delivering = false;
  ASSERT_EQ(outcome_of(producer_.end(true)), "ok");
  cluster_.run(8);

  ASSERT_EQ(cluster_.markers.size(), 1U);
  const TransactionMarker& marker = cluster_.markers.front().marker;
  EXPECT_EQ(marker.producer, (ProducerIdentity{0, 1}));
  EXPECT_TRUE(marker.commit);
  EXPECT_EQ(marker.coordinator_epoch, 2);
  EXPECT_EQ(marker.transaction_version, 2);
}

TEST_F(ReplicatedCoordinator, AnUnreachablePartitionIsNeverTakenForDeleted) {
  cluster_.marker_errors[kOnBroker1] = make_error(ErrorCode::kNotLeader, "no leader");
  const Result<TransactionEnd> ended = cluster_.await(start_commit(true));
  cluster_.elect(2);
  cluster_.run(5000);

  EXPECT_FALSE(ended->complete);
  EXPECT_EQ(state(), TransactionState::kPrepareCommit);

  cluster_.marker_errors.clear();
  cluster_.run(1000 + kSettleSteps);
  EXPECT_EQ(state(), TransactionState::kCompleteCommit);
  EXPECT_EQ(cluster_.committed_values(kOnBroker1), Values{"x"});
}

TEST_F(ReplicatedCoordinator, ADeletedTopicNeedsNoMarker) {
  cluster_.marker_errors[kOnBroker1] = make_error(ErrorCode::kNotFound, "deleted");

  EXPECT_TRUE(cluster_.await(start_commit(true))->complete);
}

TEST_F(ReplicatedCoordinator, VerifiesAgainstTheTransactionAndTheEmbeddersPartitions) {
  TransactionCoordinator& coordinator = cluster_.coordinator();

  EXPECT_EQ(outcome_of(coordinator.verify(producer_.who(), {kOnBroker1})), "ok");
  EXPECT_EQ(code_of(coordinator.verify(producer_.who(), {kOnBroker2})),
            ErrorCode::kTransactionAbortable);
  EXPECT_EQ(code_of(coordinator.add_partitions(producer_.who(), {{"unknown", 0}})),
            ErrorCode::kNotFound);
}

TEST_F(ReplicatedCoordinator, ANewLeaderAbortsATransactionThatHasTimedOut) {
  cluster_.broker(1).sim.io().clock().advance_ms(61'000);
  cluster_.elect(1);
  cluster_.run(kSettleSteps);

  EXPECT_EQ(state(), TransactionState::kCompleteAbort);
  EXPECT_EQ(code_of(producer_.end(true)), ErrorCode::kProducerFenced);
}

TEST_F(ReplicatedCoordinator, AProducerRefusesIt) {
  SimCluster::Broker& broker = cluster_.broker(0);
  const std::shared_ptr<Store> store(&broker.sim.store(), [](Store*) {});

  EXPECT_EQ(code_of(Producer::open({store, broker.coordinator, nullptr}, {}).status()),
            ErrorCode::kInvalidArgument);
}

TEST(ClusterCallbacks, MayBeAnsweredAfterTheStoreIsGone) {
  std::deque<SimCluster::SentMarker> unanswered;
  {
    SimCluster cluster;
    ClusterProducer producer(cluster, 2);
    cluster.is_delivering = false;
    ASSERT_EQ(outcome_of(producer.init()), "ok");
    ASSERT_EQ(outcome_of(producer.send(kOnBroker1, "x")), "ok");
    ASSERT_EQ(outcome_of(producer.end(true)), "ok");
    cluster.run(8);
    unanswered = cluster.markers;
  }
  ASSERT_EQ(unanswered.size(), 1U);
  unanswered.front().done({});
}

TEST(CoordinatorPartition, IsKafkasAndRejectsBadInput) {
  EXPECT_EQ(*coordinator_partition("g", 50), 'g' % 50);
  EXPECT_EQ(code_of(coordinator_partition("\xff", 50).status()), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(coordinator_partition("g", 0).status()), ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace oncelog::testing
