// Verification, markers and coordinator failover between brokers.
#include <set>

#include "tests/tools/broker/coordination/coordinated_cluster.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::int16_t kDescribeProducersKey = 61;
constexpr std::int16_t kDescribeTransactionsKey = 65;
constexpr std::int16_t kListTransactionsKey = 66;

class ClusterTransactions : public CoordinatedCluster {
 protected:
  KafkaError add(const ProducerIdentity& producer) {
    const AddPartitionsToTxnRequest request{"billing", producer, {{kOrders.topic, {0}}}};
    return call<AddPartitionsToTxnResponse>({leader_of(kStateLog), api::kAddPartitionsToTxn, 3},
                                            request)
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  KafkaError write_marker(NodeId node, const ProducerIdentity& producer, CoordinatorEpoch epoch,
                          std::int8_t transaction_version = 0) {
    const WriteTxnMarkersRequest request{
        {{producer, false, {{kOrders.topic, {0}}}, epoch, transaction_version}}};
    return call<WriteTxnMarkersResponse>({node, api::kWriteTxnMarkers, 2}, request)
        .markers.at(0)
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  DescribeTransactionsResponse::Transaction describe_at(NodeId node) {
    return call<DescribeTransactionsResponse>({node, kDescribeTransactionsKey, 0},
                                              DescribeTransactionsRequest{{"billing"}})
        .transactions.at(0);
  }
  std::string state() { return describe_at(leader_of(kStateLog)).state; }
  DescribeProducersResponse::Partition producers_at(NodeId node) {
    return call<DescribeProducersResponse>({node, kDescribeProducersKey, 0},
                                           DescribeProducersRequest{{{kOrders.topic, {0}}}})
        .topics.at(0)
        .partitions.at(0);
  }
  /// While the result is true, requests of `api_key` between brokers are lost.
  std::shared_ptr<bool> lose(std::int16_t api_key) {
    auto is_losing = std::make_shared<bool>(true);
    cluster().network().intercept([is_losing, api_key](const Packet& packet) {
      const bool matches =
          packet.api == api_key && packet.from != kClientNode && !packet.is_response;
      return *is_losing && matches ? Fate::kLost : Fate::kDelivered;
    });
    return is_losing;
  }
  Offset orders_end() { return cluster().log(leader_of(kOrders), kOrders)->offsets().log_end; }
};

TEST_F(ClusterTransactions, EveryBrokerNamesTheCoordinatorAndOnlyThatOneServes) {
  for (const NodeId node : cluster().nodes()) {
    const auto found = call<FindCoordinatorResponse>({node, api::kFindCoordinator, 4},
                                                     FindCoordinatorRequest{{"billing"}, 1});
    EXPECT_EQ(found.coordinators.at(0).node, 1);
    EXPECT_EQ(found.coordinators.at(0).host, endpoint_of(1).host);
    const KafkaError expected = node == 1 ? KafkaError::kNone : KafkaError::kNotCoordinator;
    EXPECT_EQ(init_at(node).error, expected);
    EXPECT_EQ(describe_at(node).error, expected);
    const auto listed =
        call<ListTransactionsResponse>({node, kListTransactionsKey, 1}, ListTransactionsRequest{});
    EXPECT_EQ(listed.error, KafkaError::kNone);
    EXPECT_EQ(listed.transactions.size(), node == 1 ? 1U : 0U);
  }
}

TEST_F(ClusterTransactions, ProducerIdsAreUniqueAcrossBrokers) {
  std::set<ProducerId> ids{init().id};
  for (const NodeId node : {1, 2, 3, 1, 2, 3}) {
    const InitProducerIdResponse response = init_at(node, std::nullopt);
    ASSERT_EQ(response.error, KafkaError::kNone);
    EXPECT_TRUE(ids.insert(response.producer.id).second);
  }
}

TEST_F(ClusterTransactions, Version1WritesNeedAnAddedPartition) {
  const ProducerIdentity producer = init();
  EXPECT_EQ(produce(producer, 0, 11), KafkaError::kTransactionAbortable);
  EXPECT_EQ(produce(producer, 0, 10), KafkaError::kInvalidTxnState);
  EXPECT_EQ(orders_end(), 0);

  ASSERT_EQ(add(producer), KafkaError::kNone);
  EXPECT_EQ(produce(producer, 0, 11), KafkaError::kNone);
  EXPECT_EQ(end(producer, true, 4).error, KafkaError::kNone);
  ASSERT_TRUE(await_markers(kOrders));
  EXPECT_EQ(orders_end(), 2);
  EXPECT_EQ(produce(producer, 1, 11), KafkaError::kTransactionAbortable) << "a late write";
}

TEST_F(ClusterTransactions, Version2WritesWaitForThePreviousTransaction) {
  ProducerIdentity producer = init();
  for (const NodeId leader : {3, 1}) {
    if (leader != 3) move_leader(kOrders, leader);
    for (int i = 0; i < 5; ++i) {
      ASSERT_EQ(produce(producer, 0), KafkaError::kNone);
      const EndTxnResponse ended = end(producer, i % 2 == 0);
      ASSERT_EQ(ended.error, KafkaError::kNone);
      producer = ended.producer;
    }
    cluster().run_for(100);
  }
  EXPECT_EQ(orders_end(), 20);
}

TEST_F(ClusterTransactions, AFencedProducerCannotWrite) {
  const ProducerIdentity fenced = init();
  init();
  EXPECT_EQ(produce(fenced, 0), KafkaError::kInvalidProducerEpoch);
  EXPECT_EQ(orders_end(), 0);
}

TEST_F(ClusterTransactions, AnUnreachableCoordinatorMakesTheProducerRetry) {
  const ProducerIdentity producer = init();
  const auto is_losing = lose(api::kAddPartitionsToTxn);
  EXPECT_EQ(produce(producer, 0), KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(orders_end(), 0);
  *is_losing = false;
  EXPECT_EQ(produce(producer, 0), KafkaError::kNone);
}

TEST_F(ClusterTransactions, TheNextCoordinatorCompletesACommit) {
  const ProducerIdentity producer = init();
  ASSERT_EQ(produce(producer, 0), KafkaError::kNone);
  const auto is_losing = lose(api::kWriteTxnMarkers);
  const EndTxnResponse ended = end(producer, true);
  ASSERT_EQ(ended.error, KafkaError::kNone);
  cluster().run_for(100);
  ASSERT_EQ(state(), "PrepareCommit");

  cluster().machine(1).crash(Crash::kPowerLoss);
  *is_losing = false;

  ASSERT_TRUE(await_markers(kOrders));
  cluster().run_for(1000);
  EXPECT_EQ(state(), "CompleteCommit");
  EXPECT_EQ(producers_at(3).producers.at(0).coordinator_epoch,
            cluster().controller().at(kStateLog).leader_epoch);
  EXPECT_EQ(produce(ended.producer, 0), KafkaError::kNone);
}

TEST_F(ClusterTransactions, MarkersFollowThePartitionsLeader) {
  const ProducerIdentity producer = init();
  ASSERT_EQ(produce(producer, 0), KafkaError::kNone);
  cluster().machine(3).set_paused(true);
  ASSERT_TRUE(
      cluster().run_until([&] { return cluster().controller().at(kStateLog).isr.size() == 2; }));
  ASSERT_EQ(end(producer, false).error, KafkaError::kNone);
  ASSERT_TRUE(await_markers(kOrders));
  EXPECT_NE(leader_of(kOrders), 3);
  EXPECT_EQ(orders_end(), 2);
}

TEST_F(ClusterTransactions, MarkersAreRetriedUntilTheTopicIsDeleted) {
  const ProducerIdentity producer = init();
  ASSERT_EQ(produce(producer, 0), KafkaError::kNone);
  lose(api::kWriteTxnMarkers);
  ASSERT_EQ(end(producer, true).error, KafkaError::kNone);
  cluster().run_for(5000);
  EXPECT_EQ(state(), "PrepareCommit");

  cluster().controller().delete_topic(kOrders.topic);
  cluster().run_for(3000);
  EXPECT_EQ(state(), "CompleteCommit");
}

TEST_F(ClusterTransactions, OnlyTheLeaderAcceptsMarkersAndFencesOldCoordinators) {
  const ProducerIdentity producer{7000, 3};
  EXPECT_EQ(write_marker(1, producer, 5), KafkaError::kNotLeaderOrFollower);

  EXPECT_EQ(write_marker(3, producer, 5), KafkaError::kNone);
  for (const NodeId node : cluster().nodes())
    EXPECT_EQ(cluster().log(node, kOrders)->offsets().log_end, 1) << "broker " << node;
  EXPECT_EQ(write_marker(3, producer, 4), KafkaError::kTransactionCoordinatorFenced);
  EXPECT_EQ(write_marker(3, {7000, 2}, 5), KafkaError::kInvalidProducerEpoch);
}

TEST_F(ClusterTransactions, ALateVersion2MarkerDoesNotEndTheNextTransaction) {
  const ProducerIdentity producer = init();
  ASSERT_EQ(produce(producer, 0), KafkaError::kNone);
  EXPECT_EQ(write_marker(3, producer, 0, 2), KafkaError::kInvalidProducerEpoch);
  EXPECT_EQ(producers_at(3).producers.at(0).txn_first_offset, 0);
}

TEST_F(ClusterTransactions, NothingIsWrittenBelowTheMinimumIsr) {
  move_leader(kOrders, 1);
  const ProducerIdentity producer = init();
  cluster().machine(2).crash(Crash::kKill);
  cluster().machine(3).crash(Crash::kKill);
  cluster().run_for(3000);
  const Offset state_end = cluster().log(1, kStateLog)->offsets().log_end;

  EXPECT_EQ(write_marker(1, producer, 0), KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(init_at(1).error, KafkaError::kCoordinatorNotAvailable);
  EXPECT_EQ(cluster().log(1, kStateLog)->offsets().log_end, state_end);

  cluster().machine(2).start();
  cluster().machine(3).start();
  settle();
  EXPECT_EQ(init().id, producer.id);
}

class ReplacedCoordinator : public ClusterTransactions {
 protected:
  /// Clients can still reach broker 1, which keeps its state.
  void replace_unnoticed() {
    for (const NodeId node : {kFirstControllerNode, 2, 3}) {
      cluster().network().block(1, node);
      cluster().network().block(node, 1);
    }
    cluster().run_for(2000);
    ASSERT_NE(leader_of(kStateLog), 1);
  }
};

TEST_F(ReplacedCoordinator, DoesNotTakeTheNextCommitOfVersion1ForARetry) {
  const ProducerIdentity producer = init();
  ASSERT_EQ(add(producer), KafkaError::kNone);
  for (int attempt = 0; attempt < 2; ++attempt)
    ASSERT_EQ(end(producer, true, 4).error, KafkaError::kNone);
  replace_unnoticed();
  ASSERT_EQ(add(producer), KafkaError::kNone);

  EXPECT_EQ(
      call<EndTxnResponse>({1, api::kEndTxn, 4}, EndTxnRequest{"billing", producer, true}).error,
      KafkaError::kCoordinatorNotAvailable);
}

TEST_F(ReplacedCoordinator, DoesNotTakeTheNextAdditionOfVersion1ForARetry) {
  const ProducerIdentity producer = init();
  ASSERT_EQ(add(producer), KafkaError::kNone);
  replace_unnoticed();
  ASSERT_EQ(end(producer, true, 4).error, KafkaError::kNone);

  const AddPartitionsToTxnRequest request{"billing", producer, {{kOrders.topic, {0}}}};
  const auto response = call<AddPartitionsToTxnResponse>({1, api::kAddPartitionsToTxn, 3}, request);
  EXPECT_EQ(response.topics.at(0).partitions.at(0).error, KafkaError::kCoordinatorNotAvailable);
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
