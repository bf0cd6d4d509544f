// Transactions of versions 1 and 2 on the wire.
#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"

namespace oncelog::tools::broker {
namespace {

class BrokerTransactions : public ::testing::Test {
 protected:
  void SetUp() override { create_topic(client_, "orders"); }
  void TearDown() override { EXPECT_EQ(client_.faults(), ""); }

  InitProducerIdResponse init(std::int16_t version = 4, ProducerIdentity before = {}) {
    return client_.call<InitProducerIdResponse>(kInitProducerId, version,
                                                InitProducerIdRequest{"billing", 60'000, before});
  }
  KafkaError add(const ProducerIdentity& producer, const std::string& topic = "orders") {
    const AddPartitionsToTxnRequest request{"billing", producer, {{topic, {0}}}};
    return client_.call<AddPartitionsToTxnResponse>(kAddPartitionsToTxn, 3, request)
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  KafkaError produce(const ProducerIdentity& producer, Sequence sequence, const std::string& value,
                     std::int16_t version = 7) {
    Buffer batch =
        batch_of({value}, {.producer = producer, .base_sequence = sequence, .transactional = true});
    ProduceRequest request = produce_to("orders", 0, batch);
    request.transactional_id = "billing";
    return client_.call<ProduceResponse>(kProduce, version, request)
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  KafkaError end(const ProducerIdentity& producer, bool commit, std::int16_t version = 3) {
    return client_
        .call<EndTxnResponse>(kEndTxn, version, EndTxnRequest{"billing", producer, commit})
        .error;
  }
  ProducerIdentity end_version2(const ProducerIdentity& producer, bool commit) {
    const auto response =
        client_.call<EndTxnResponse>(kEndTxn, 5, EndTxnRequest{"billing", producer, commit});
    EXPECT_EQ(response.error, KafkaError::kNone);
    return response.producer;
  }
  FetchPartitionsResponse::Partition fetch(std::int8_t isolation) {
    sim_.run_for(100);  // markers follow the decision
    FetchPartitionsRequest request = fetch_from("orders", 0);
    request.isolation = isolation;
    return client_.call<FetchPartitionsResponse>(kFetch, 11, request).topics.at(0).partitions.at(0);
  }

  SimBroker sim_;
  SimClient client_{sim_};
};

TEST_F(BrokerTransactions, ShowCommittedRecordsToWhoAsksForThem) {
  const ProducerIdentity producer = init().producer;
  ASSERT_EQ(add(producer), KafkaError::kNone);
  ASSERT_EQ(produce(producer, 0, "a"), KafkaError::kNone);
  ASSERT_EQ(produce(producer, 1, "b"), KafkaError::kNone);
  EXPECT_TRUE(fetch(1).records.bytes.empty());
  EXPECT_EQ(values_of(fetch(0)).size(), 2U);

  ASSERT_EQ(end(producer, true), KafkaError::kNone);

  const auto committed = fetch(1);
  EXPECT_EQ(values_of(committed), (std::vector<std::string>{"a", "b"}));
  ASSERT_TRUE(committed.aborted.has_value());
  EXPECT_TRUE(committed.aborted->empty());
}

TEST_F(BrokerTransactions, RejectAProducerIdWithoutAnEpochAndTheReverse) {
  const ProducerIdentity producer = init().producer;
  EXPECT_EQ(init(4, {producer.id, kNoProducerEpoch}).error, KafkaError::kInvalidRequest);
  EXPECT_EQ(init(4, {kNoProducerId, producer.epoch}).error, KafkaError::kInvalidRequest);
  EXPECT_EQ(add(producer), KafkaError::kNone);
}

TEST_F(BrokerTransactions, VerifyAnOffsetsPartitionWithoutAddingIt) {
  constexpr std::int16_t kAddOffsetsKey = 25;
  const ProducerIdentity producer = init().producer;
  const auto verify = [&] {
    const AddPartitionsBatchRequest request{
        {{"billing", producer, {{"__consumer_offsets", {0}}}, true}}};
    const auto response = client_.call<AddPartitionsBatchResponse>(kAddPartitionsToTxn, 5, request);
    return response.transactions.at(0).topics.at(0).partitions.at(0).error;
  };
  EXPECT_EQ(verify(), KafkaError::kTransactionAbortable);
  EXPECT_EQ(verify(), KafkaError::kTransactionAbortable);
  client_.call<AddOffsetsToTxnResponse>(kAddOffsetsKey, 3,
                                        AddOffsetsToTxnRequest{"billing", producer, "group"});
  EXPECT_EQ(verify(), KafkaError::kNone);
}

// librdkafka complains when a reader of all records is told of aborted ones.
TEST_F(BrokerTransactions, NameAbortedOnesToReadersOfCommittedRecordsOnly) {
  const ProducerIdentity producer = init().producer;
  ASSERT_EQ(add(producer), KafkaError::kNone);
  ASSERT_EQ(produce(producer, 0, "a"), KafkaError::kNone);
  ASSERT_EQ(end(producer, false), KafkaError::kNone);

  const auto committed = fetch(1);
  ASSERT_TRUE(committed.aborted.has_value());
  ASSERT_EQ(committed.aborted->size(), 1U);
  EXPECT_EQ(committed.aborted->front().producer, producer.id);
  EXPECT_EQ(committed.aborted->front().first_offset, 0);
  EXPECT_FALSE(fetch(0).aborted.has_value());
}

TEST_F(BrokerTransactions, KeepTheEpochFromOneToTheNext) {
  const ProducerIdentity producer = init().producer;
  Sequence sequence = 0;
  for (const bool commit : {true, false, true}) {
    ASSERT_EQ(add(producer), KafkaError::kNone);
    ASSERT_EQ(produce(producer, sequence++, "x"), KafkaError::kNone);
    ASSERT_EQ(end(producer, commit), KafkaError::kNone);
  }
}

TEST_F(BrokerTransactions, OfVersion2IgnoreDelayedRequestsOfThePreviousTransaction) {
  ProducerIdentity producer = init().producer;
  for (const bool commit : {true, false}) {
    const ProducerIdentity previous = producer;
    ASSERT_EQ(produce(previous, 0, "first", 12), KafkaError::kNone);
    producer = end_version2(previous, commit);
    EXPECT_EQ(end_version2(previous, commit), producer) << "a retry";
    ASSERT_EQ(produce(producer, 0, "second", 12), KafkaError::kNone);

    EXPECT_EQ(end(previous, commit, 5), KafkaError::kProducerFenced);
    EXPECT_EQ(produce(previous, 1, "late", 12), KafkaError::kInvalidProducerEpoch);

    EXPECT_EQ(values_of(fetch(1)).back(), "first") << "the second transaction is still open";
    producer = end_version2(producer, true);
  }
}

TEST_F(BrokerTransactions, OfVersion2ContinueAfterATimeoutAndAnAbort) {
  const ProducerIdentity producer = init().producer;
  ASSERT_EQ(produce(producer, 0, "timed out", 12), KafkaError::kNone);
  sim_.run_for(60'000);  // the timeout
  sim_.run_for(11'000);  // the coordinator's next check

  EXPECT_EQ(produce(producer, 1, "late", 12), KafkaError::kInvalidProducerEpoch);
  EXPECT_EQ(end(producer, true, 5), KafkaError::kProducerFenced);
  const ProducerIdentity next = end_version2(producer, false);

  EXPECT_EQ(produce(next, 0, "next", 12), KafkaError::kNone);
  EXPECT_EQ(end(next, true, 5), KafkaError::kNone);
}

TEST_F(BrokerTransactions, RefuseRecordsForAPartitionThatWasNotAdded) {
  const ProducerIdentity producer = init().producer;

  EXPECT_EQ(produce(producer, 0, "a"), KafkaError::kInvalidTxnState);
  EXPECT_EQ(add(producer, "nowhere"), KafkaError::kUnknownTopicOrPartition);
}

// Clients of older versions take an error that they do not know for one that passes.
TEST_F(BrokerTransactions, FenceTheProducerThatWasReplacedInWordsOfItsVersion) {
  const ProducerIdentity old = init().producer;
  ASSERT_EQ(add(old), KafkaError::kNone);
  const ProducerIdentity next = init().producer;

  EXPECT_EQ(next.id, old.id);
  EXPECT_GT(next.epoch, old.epoch);
  EXPECT_EQ(end(old, true, 3), KafkaError::kProducerFenced);
  EXPECT_EQ(end(old, true, 1), KafkaError::kInvalidProducerEpoch);
  EXPECT_EQ(produce(old, 0, "late"), KafkaError::kInvalidProducerEpoch);
  EXPECT_EQ(init(4, old).error, KafkaError::kProducerFenced);
  EXPECT_EQ(init(3, old).error, KafkaError::kInvalidProducerEpoch);
  EXPECT_EQ(init(4, next).error, KafkaError::kNone);
}

TEST_F(BrokerTransactions, GoOnAfterTheProcessDied) {
  const ProducerIdentity producer = init().producer;
  ASSERT_EQ(add(producer), KafkaError::kNone);
  ASSERT_EQ(produce(producer, 0, "a"), KafkaError::kNone);

  sim_.kill();
  SimClient again(sim_);
  const EndTxnRequest request{"billing", producer, true};
  const auto ended = again.call<EndTxnResponse>(kEndTxn, 3, request);
  sim_.run_for(100);
  FetchPartitionsRequest committed = fetch_from("orders", 0);
  committed.isolation = 1;
  const auto fetched = again.call<FetchPartitionsResponse>(kFetch, 11, committed);

  EXPECT_EQ(ended.error, KafkaError::kNone);
  EXPECT_EQ(values_of(fetched.topics[0].partitions[0]), std::vector<std::string>{"a"});
}

TEST_F(BrokerTransactions, WaitForAMissingPartitionUntilItsTopicIsDeleted) {
  const ProducerIdentity producer = init().producer;
  ASSERT_EQ(add(producer), KafkaError::kNone);
  ASSERT_EQ(produce(producer, 0, "a"), KafkaError::kNone);
  ASSERT_TRUE(sim_.io().files().rename("/data/orders-0", "/away").ok());
  sim_.kill();
  SimClient client(sim_);
  const auto state = [this] {
    sim_.run_for(100);
    return sim_.broker().coordinator().describe("billing").value().state;
  };

  client.call<EndTxnResponse>(kEndTxn, 3, EndTxnRequest{"billing", producer, true});
  EXPECT_EQ(state(), TransactionState::kPrepareCommit);

  client.call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"orders"}, 9});
  EXPECT_EQ(state(), TransactionState::kCompleteCommit);
}

TEST_F(BrokerTransactions, CanBeDescribedAndEndedByHand) {
  const ProducerIdentity producer = init().producer;
  ASSERT_EQ(add(producer), KafkaError::kNone);
  ASSERT_EQ(produce(producer, 0, "a"), KafkaError::kNone);

  const auto described = client_.call<DescribeTransactionsResponse>(
      kDescribeTransactions, 0, DescribeTransactionsRequest{{"billing", "nobody"}});
  const auto listed = client_.call<ListTransactionsResponse>(
      kListTransactions, 1, ListTransactionsRequest{{"Ongoing", "Lost"}, {}, -1});
  const auto producers = client_.call<DescribeProducersResponse>(
      kDescribeProducers, 0, DescribeProducersRequest{{{"orders", {0}}}});
  const WriteTxnMarkersRequest abort{{{producer, false, {{"orders", {0, 5}}}, 0}}};
  const auto written = client_.call<WriteTxnMarkersResponse>(kWriteTxnMarkers, 1, abort);

  EXPECT_EQ(described.transactions.at(0).state, "Ongoing");
  EXPECT_EQ(described.transactions.at(0).topics.at(0).topic, "orders");
  EXPECT_EQ(described.transactions.at(1).error, KafkaError::kTransactionalIdNotFound);
  EXPECT_EQ(listed.transactions.at(0).transactional_id, "billing");
  EXPECT_EQ(listed.unknown_states, std::vector<std::string>{"Lost"});
  EXPECT_EQ(producers.topics.at(0).partitions.at(0).producers.at(0).txn_first_offset, 0);
  const auto& outcomes = written.markers.at(0).topics.at(0).partitions;
  EXPECT_EQ(outcomes.at(0).error, KafkaError::kNone);
  EXPECT_EQ(outcomes.at(1).error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(fetch(1).last_stable, 2);
}

}  // namespace
}  // namespace oncelog::tools::broker
