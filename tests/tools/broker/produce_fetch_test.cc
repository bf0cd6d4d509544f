// Records through the broker: written, read, waited for, refused.
#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"

namespace oncelog::tools::broker {
namespace {

class ProduceFetch : public ::testing::Test {
 protected:
  void SetUp() override { create_topic(client_, "orders"); }
  void TearDown() override { EXPECT_EQ(client_.faults(), ""); }

  ProduceResponse::Partition produce(const std::vector<std::string>& values,
                                     std::int16_t version = 7) {
    Buffer batch = batch_of(values);
    return client_.call<ProduceResponse>(kProduce, version, produce_to("orders", 0, batch))
        .topics.at(0)
        .partitions.at(0);
  }
  FetchPartitionsResponse::Partition fetch(const FetchPartitionsRequest& request,
                                           std::int16_t version = 11) {
    return client_.call<FetchPartitionsResponse>(kFetch, version, request)
        .topics.at(0)
        .partitions.at(0);
  }

  SimBroker sim_;
  SimClient client_{sim_};
};

TEST_F(ProduceFetch, GivesBackWhatWasWrittenInEveryVersion) {
  Offset next = 0;
  for (std::int16_t version = find_api(kProduce)->lowest; version <= find_api(kProduce)->highest;
       ++version) {
    const auto produced = produce({"a", "b"}, version);
    EXPECT_EQ(produced.error, KafkaError::kNone);
    EXPECT_EQ(produced.base_offset, next);
    next += 2;
  }
  for (std::int16_t version = find_api(kFetch)->lowest; version <= find_api(kFetch)->highest;
       ++version) {
    FetchPartitionsRequest request = fetch_from("orders", next - 2);
    request.topics[0].id = sim_.broker().topics().all().at("orders").id;
    const auto fetched = fetch(request, version);
    EXPECT_EQ(fetched.high_watermark, next);
    EXPECT_EQ(values_of(fetched), (std::vector<std::string>{"a", "b"}));
  }
}

TEST_F(ProduceFetch, KeepsWhatWasAcknowledgedWhenTheProcessDies) {
  produce({"kept"});

  sim_.kill();
  SimClient after(sim_);
  const auto fetched = after.call<FetchPartitionsResponse>(kFetch, 11, fetch_from("orders", 0));

  EXPECT_EQ(values_of(fetched.topics.at(0).partitions.at(0)), std::vector<std::string>{"kept"});
}

TEST_F(ProduceFetch, RefusesWhatIsNotThere) {
  Buffer batch = batch_of({"a"});
  const auto produced = client_.call<ProduceResponse>(kProduce, 7, produce_to("orders", 7, batch));
  const auto below = fetch(fetch_from("orders", -1));
  const auto above = fetch(fetch_from("orders", 1));
  const auto unknown = fetch(fetch_from("other", 0));

  EXPECT_EQ(produced.topics[0].partitions[0].error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(below.error, KafkaError::kOffsetOutOfRange);
  EXPECT_EQ(above.error, KafkaError::kOffsetOutOfRange);
  EXPECT_EQ(unknown.error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(unknown.high_watermark, kNoOffset);
}

TEST_F(ProduceFetch, RefusesABatchThatWasChangedOnItsWay) {
  Buffer batch = batch_of({"a"});
  batch.mutable_bytes().back() ^= std::byte{1};

  const auto answer = client_.call<ProduceResponse>(kProduce, 7, produce_to("orders", 0, batch));

  EXPECT_EQ(answer.topics[0].partitions[0].error, KafkaError::kCorruptMessage);
  EXPECT_EQ(fetch(fetch_from("orders", 0)).high_watermark, 0);
}

TEST_F(ProduceFetch, RefusesOddAcknowledgements) {
  Buffer batch = batch_of({"a"});
  ProduceRequest request = produce_to("orders", 0, batch);
  request.acks = 2;

  const auto answer = client_.call<ProduceResponse>(kProduce, 7, request);

  EXPECT_EQ(answer.topics[0].partitions[0].error, KafkaError::kInvalidRequiredAcks);
}

TEST_F(ProduceFetch, AnswersNothingWithoutAcknowledgement) {
  Buffer batch = batch_of({"a"});
  ProduceRequest request = produce_to("orders", 0, batch);
  request.acks = 0;
  client_.send_request(kProduce, 7, request);

  const auto fetched = fetch(fetch_from("orders", 0, 1000));

  EXPECT_EQ(values_of(fetched), std::vector<std::string>{"a"});
  EXPECT_EQ(client_.answer_count(), 0U);
}

// Its producer waits for no answer, so this is how it learns that it has to ask for the leader.
TEST_F(ProduceFetch, ClosesTheConnectionOfAProducerWithoutAcknowledgementThatFails) {
  Buffer batch = batch_of({"a"});
  ProduceRequest request = produce_to("nowhere", 0, batch);
  request.acks = 0;

  client_.send_request(kProduce, 7, request);

  EXPECT_TRUE(sim_.run_until([&] { return client_.is_closed(); }));
}

TEST_F(ProduceFetch, AnswersAWaitingFetchWhenARecordComes) {
  SimClient reader(sim_);
  reader.send_request(kFetch, 11, fetch_from("orders", 0, 30'000));
  sim_.run_for(100);
  const std::int64_t before = sim_.now_ms();
  ASSERT_EQ(reader.answer_count(), 0U);

  produce({"new"});

  ASSERT_TRUE(sim_.run_until([&] { return reader.answer_count() == 1; }));
  const auto fetched = reader.take_answer<FetchPartitionsResponse>(kFetch, 11);
  EXPECT_EQ(values_of(fetched.topics[0].partitions[0]), std::vector<std::string>{"new"});
  EXPECT_LT(sim_.now_ms() - before, 1'000);
}

TEST_F(ProduceFetch, AnswersAWaitingFetchWithNothingWhenItsTimeIsOver) {
  const std::int64_t before = sim_.now_ms();

  const auto fetched = fetch(fetch_from("orders", 0, 500));

  EXPECT_TRUE(fetched.records.bytes.empty());
  EXPECT_EQ(fetched.error, KafkaError::kNone);
  EXPECT_GE(sim_.now_ms() - before, 500);
  EXPECT_LT(sim_.now_ms() - before, 600);
}

TEST_F(ProduceFetch, WaitsForAsManyBytesAsAreWanted) {
  SimClient reader(sim_);
  FetchPartitionsRequest request = fetch_from("orders", 0, 30'000);
  request.bytes_min = 150;  // a batch of one short record has 70
  reader.send_request(kFetch, 11, request);

  produce({"1"});
  produce({"2"});
  sim_.run_for(100);
  EXPECT_EQ(reader.answer_count(), 0U);
  produce({"3"});

  ASSERT_TRUE(sim_.run_until([&] { return reader.answer_count() == 1; }));
  const auto fetched = reader.take_answer<FetchPartitionsResponse>(kFetch, 11);
  EXPECT_EQ(values_of(fetched.topics[0].partitions[0]).size(), 3U);
}

TEST_F(ProduceFetch, AnswersInTheOrderOfTheRequests) {
  Buffer first = batch_of({"1"});
  Buffer second = batch_of({"2"});
  const std::int32_t begin = client_.send_request(kProduce, 7, produce_to("orders", 0, first));
  client_.send_request(kProduce, 7, produce_to("orders", 0, second));
  client_.send_request(kFetch, 11, fetch_from("orders", 0));

  ASSERT_TRUE(sim_.run_until([&] { return client_.answer_count() == 3; }));

  for (int i = 0; i < 2; ++i) {
    const auto produced = client_.take_answer<ProduceResponse>(kProduce, 7);
    EXPECT_EQ(client_.last_correlation(), begin + i);
    EXPECT_EQ(produced.topics[0].partitions[0].base_offset, i);
  }
  const auto fetched = client_.take_answer<FetchPartitionsResponse>(kFetch, 11);
  EXPECT_EQ(values_of(fetched.topics[0].partitions[0]).size(), 2U);
}

TEST_F(ProduceFetch, KnowsTheLeadersEpoch) {
  produce({"a"});
  FetchPartitionsRequest request = fetch_from("orders", 0);

  request.topics[0].partitions[0].current_leader_epoch = 0;
  EXPECT_EQ(fetch(request).error, KafkaError::kNone);
  request.topics[0].partitions[0].current_leader_epoch = 1;
  EXPECT_EQ(fetch(request).error, KafkaError::kUnknownLeaderEpoch);
}

TEST_F(ProduceFetch, GivesOneBatchThatIsLargerThanWhatWasAskedFor) {
  produce({std::string(1000, 'x')});
  produce({"second"});
  FetchPartitionsRequest request = fetch_from("orders", 0);
  request.bytes_max = 10;

  EXPECT_EQ(values_of(fetch(request)).size(), 1U);
}

TEST_F(ProduceFetch, HasNoSessions) {
  FetchPartitionsRequest request = fetch_from("orders", 0);
  request.session = 5;
  request.session_epoch = 1;

  const auto answer = client_.call<FetchPartitionsResponse>(kFetch, 11, request);

  EXPECT_EQ(answer.error, KafkaError::kFetchSessionIdNotFound);
}

TEST_F(ProduceFetch, FindsOffsetsByTimeAndEpoch) {
  produce({"a", "b"});
  const auto list = [&](TimestampMs timestamp) {
    ListOffsetsRequest request;
    request.topics = {{"orders", {{0, kNoLeaderEpoch, timestamp}}}};
    return client_.call<ListOffsetsResponse>(kListOffsets, 5, request).topics[0].partitions[0];
  };

  EXPECT_EQ(list(-2).offset, 0);
  EXPECT_EQ(list(-1).offset, 2);
  EXPECT_EQ(list(SimClock::kStartMs).offset, 0);
  EXPECT_EQ(list(SimClock::kStartMs + 1).offset, -1);
  EXPECT_EQ(list(-9).error, KafkaError::kUnsupportedVersion);
  OffsetForLeaderEpochRequest request;
  request.topics = {{"orders", {{0, kNoLeaderEpoch, 0}}}};
  const auto end =
      client_.call<OffsetForLeaderEpochResponse>(kOffsetForLeaderEpoch, 3, request).topics[0];
  EXPECT_EQ(end.partitions[0].end_offset, 2);
}

TEST_F(ProduceFetch, DeletesRecordsUpToAnOffset) {
  produce({"a", "b", "c"});
  DeleteRecordsRequest request;
  request.topics = {{"orders", {{0, 2}}}};

  const auto deleted = client_.call<DeleteRecordsResponse>(kDeleteRecords, 1, request);

  EXPECT_EQ(deleted.topics[0].partitions[0].log_start, 2);
  EXPECT_EQ(fetch(fetch_from("orders", 0)).error, KafkaError::kOffsetOutOfRange);
  request.topics[0].partitions[0].offset = 9;
  EXPECT_EQ(
      client_.call<DeleteRecordsResponse>(kDeleteRecords, 1, request).topics[0].partitions[0].error,
      KafkaError::kOffsetOutOfRange);
}

}  // namespace
}  // namespace oncelog::tools::broker
