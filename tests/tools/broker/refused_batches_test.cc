// A new producer's next batch does not overtake one that the broker itself has refused.
#include "tools/broker/requests/refused_batches.h"

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"

namespace oncelog::tools::broker {
namespace {

class RefusedByBroker : public ::testing::Test {
 protected:
  KafkaError produce(Sequence sequence) {
    Buffer batch = batch_of({"a"}, {.producer = {7, 0}, .base_sequence = sequence});
    const auto response =
        client_.call<ProduceResponse>(kProduce, 7, produce_to("orders", 0, batch));
    return response.topics.at(0).partitions.at(0).error;
  }
  void expect_order_is_kept() {
    EXPECT_EQ(produce(1), KafkaError::kOutOfOrderSequenceNumber);
    EXPECT_EQ(produce(0), KafkaError::kNone);
    EXPECT_EQ(produce(1), KafkaError::kNone);
  }
  const Log& log() { return *sim_.broker().topics().find("orders", 0)->log; }

  SimBroker sim_;
  SimClient client_{sim_};
};

TEST_F(RefusedByBroker, BecauseItsDiskIsStalled) {
  create_topic(client_, "orders");
  DiskBacklog::Disk& disk = sim_.broker().backlog().of(log().directory());
  disk.add(DiskBacklog::kStalledBytesMin, 0);
  ASSERT_EQ(produce(0), KafkaError::kKafkaStorageError);
  disk.remove(DiskBacklog::kStalledBytesMin, 0);
  expect_order_is_kept();
}

TEST_F(RefusedByBroker, MayBeSkippedIfASingleNodeHadNoSuchTopic) {
  ASSERT_EQ(produce(0), KafkaError::kUnknownTopicOrPartition);
  create_topic(client_, "orders");
  EXPECT_EQ(produce(1), KafkaError::kNone);
}

TEST_F(RefusedByBroker, NotBecauseOfTheQueueOfItsLog) {
  create_topic(client_, "orders");
  EXPECT_EQ(log().options().queue_bytes_max, kUnlimited);
}

TEST(RefusedBatchesOfAConnection, AreBoundedAndExpire) {
  RefusedBatches refused;
  BatchHeader batch;
  const auto add_many = [&](std::int64_t now_ms) {
    std::size_t count = 0;
    for (; count < RefusedBatches::kCountMax; ++count) {
      ++batch.producer_id;
      if (!refused.add({"t", 0}, nullptr, batch, now_ms)) break;
    }
    return count;
  };
  EXPECT_EQ(add_many(0), RefusedBatches::kCountMax);
  EXPECT_EQ(add_many(120'000), RefusedBatches::kCountMax);
  EXPECT_EQ(add_many(120'001), 0U);
}

TEST(OfflinePartition, IsNotAStorageErrorBelowFetch6) {
  SimBroker sim;
  {
    SimClient client(sim);
    create_topic(client, "wide", 20);
  }
  sim.options().logs_max = 8;
  sim.restart();
  SimClient client(sim);
  FetchPartitionsRequest request = fetch_from("wide", 0);
  request.topics.at(0).partitions.at(0).partition = 19;
  const auto error_of_version = [&](std::int16_t version) {
    const auto response = client.call<FetchPartitionsResponse>(kFetch, version, request);
    return response.topics.at(0).partitions.at(0).error;
  };
  EXPECT_EQ(error_of_version(5), KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(error_of_version(6), KafkaError::kKafkaStorageError);
}

}  // namespace
}  // namespace oncelog::tools::broker
