// A coordinator that has missed an election gives no final answer from its old state.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/coordinator/coordinator_support.h"
#include "tests/txn/coordinator/sim_cluster.h"

namespace oncelog::testing {
namespace {

/// Sends requests to broker 0. The parameter is the transaction version.
class FirstCoordinator : public ::testing::TestWithParam<int> {
 protected:
  TransactionCoordinator& first() { return *cluster_.broker(0).coordinator; }
  void replace() {
    cluster_.broker(0).is_isolated = true;
    cluster_.elect(1);
  }
  Status commit(const TransactionalProducer& who) {
    const auto start = [&](auto done) { first().end(who, {true}, done); };
    return cluster_.call<Result<TransactionEnd>>(start).status();
  }
  Status add(const TransactionalProducer& who) {
    return cluster_.call<Status>(
        [&](auto done) { first().add_partitions(who, {kOnBroker1}, done); });
  }
  /// The producer gets a second epoch, of which broker 0 knows nothing.
  void restart_at_the_successor() {
    ASSERT_TRUE(producer_.init().ok());
    replace();
    ASSERT_TRUE(producer_.init().ok());
  }

  SimCluster cluster_;
  ClusterProducer producer_{cluster_, GetParam()};
};

TEST_P(FirstCoordinator, DoesNotRefuseATransactionThatItsSuccessorOpened) {
  ASSERT_TRUE(producer_.init().ok());
  replace();
  ASSERT_TRUE(producer_.send(kOnBroker1, "x").ok());

  EXPECT_EQ(code_of(commit(producer_.who())), ErrorCode::kCoordinatorNotAvailable);

  cluster_.rejoin(0);
  ASSERT_TRUE(producer_.end(true).ok());
  cluster_.run(200);
  EXPECT_EQ(cluster_.committed_values(kOnBroker1), std::vector<std::string>{"x"});
}

TEST_P(FirstCoordinator, DoesNotTakeTheNextCommitForARetry) {
  ASSERT_TRUE(producer_.init().ok());
  ASSERT_TRUE(producer_.send(kOnBroker1, "first").ok());
  ASSERT_TRUE(producer_.end(true).ok());
  cluster_.run(200);
  replace();
  ASSERT_TRUE(producer_.send(kOnBroker1, "second").ok());

  EXPECT_EQ(code_of(commit(producer_.who())), ErrorCode::kCoordinatorNotAvailable);
}

TEST_P(FirstCoordinator, DoesNotFenceTheCommitOfALaterEpoch) {
  restart_at_the_successor();

  EXPECT_EQ(code_of(commit(producer_.who())), ErrorCode::kCoordinatorNotAvailable);
}

TEST_P(FirstCoordinator, DoesNotFenceThePartitionsOfALaterEpoch) {
  restart_at_the_successor();

  EXPECT_EQ(code_of(add(producer_.who())), ErrorCode::kCoordinatorNotAvailable);
}

TEST_P(FirstCoordinator, DoesNotFenceTheRecoveryOfALaterEpoch) {
  restart_at_the_successor();
  const auto recover = [&](auto done) {
    first().init_producer({.transactional_id = "p", .expected = producer_.who().identity}, done);
  };

  EXPECT_EQ(code_of(cluster_.call<Result<ProducerIdentity>>(recover).status()),
            ErrorCode::kCoordinatorNotAvailable);
}

TEST_P(FirstCoordinator, DoesNotRefuseAnIdThatItsSuccessorCreated) {
  replace();
  ASSERT_TRUE(producer_.init().ok());

  EXPECT_EQ(code_of(add(producer_.who())), ErrorCode::kCoordinatorNotAvailable);
}

TEST_P(FirstCoordinator, DoesNotReportAnAbortThatNeverHappened) {
  restart_at_the_successor();
  ASSERT_TRUE(producer_.send(kOnBroker1, "x").ok());

  EXPECT_EQ(code_of(cluster_.call<Status>([&](auto done) { first().force_abort("p", done); })),
            ErrorCode::kCoordinatorNotAvailable);
}

TEST_P(FirstCoordinator, FencesAnOldEpochWithoutAWrite) {
  ASSERT_TRUE(producer_.init().ok());
  const TransactionalProducer old = producer_.who();
  ASSERT_TRUE(producer_.init().ok());
  const Offset end = cluster_.log(kStateLog).offsets().log_end;

  EXPECT_EQ(code_of(commit(old)), ErrorCode::kProducerFenced);
  EXPECT_EQ(code_of(add(old)), ErrorCode::kProducerFenced);
  EXPECT_EQ(cluster_.log(kStateLog).offsets().log_end, end);
}

TEST_P(FirstCoordinator, RefusesWithOneRecordAndNoChangeOfStateWhileItLeads) {
  ASSERT_TRUE(producer_.init().ok());
  TransactionalProducer later = producer_.who();
  ++later.identity.epoch;
  const Offset end = cluster_.log(kStateLog).offsets().log_end;

  EXPECT_EQ(code_of(commit(producer_.who())), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(code_of(commit(later)), ErrorCode::kProducerFenced);
  EXPECT_EQ(code_of(commit({"unknown", later.identity})), ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(cluster_.log(kStateLog).offsets().log_end, end + 3);

  cluster_.elect(1);
  cluster_.run(200);
  const std::vector<TransactionInfo> loaded = cluster_.coordinator().list().value();
  ASSERT_EQ(loaded.size(), 1U);
  EXPECT_EQ(loaded[0].state, TransactionState::kEmpty);
  EXPECT_EQ(loaded[0].identity, producer_.who().identity);
}

INSTANTIATE_TEST_SUITE_P(Cluster, FirstCoordinator, ::testing::Values(1, 2));

}  // namespace
}  // namespace oncelog::testing
