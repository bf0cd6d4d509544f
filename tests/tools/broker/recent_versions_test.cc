// Behaviour that recent protocol versions add, and the diagnostics for rejected batches.
#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/bytes.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/protocol/messages/api_versions.h"

namespace oncelog::tools::broker {
namespace {

class RecentVersions : public ::testing::Test {
 protected:
  static constexpr TimestampMs kNow = SimClock::kStartMs;

  void SetUp() override {
    CreateTopicsRequest request;
    request.topics = {{"table", 1, 1, {}, {{"cleanup.policy", "compact"}}}};
    client_.call<CreateTopicsResponse>(kCreateTopics, 7, request);
  }
  void TearDown() override { EXPECT_EQ(client_.faults(), ""); }

  ProduceResponse::Partition produce(Buffer batch, std::int32_t partition = 0) {
    return client_.call<ProduceResponse>(kProduce, 12, produce_to("table", partition, batch))
        .topics.at(0)
        .partitions.at(0);
  }
  FetchPartitionsRequest by_id(Offset offset, std::int32_t wait_ms = 0) {
    FetchPartitionsRequest request = fetch_from("", offset, wait_ms);
    request.topics.at(0).id = sim_.broker().topics().all().at("table").id;
    return request;
  }
  FetchPartitionsResponse::Partition fetch(const FetchPartitionsRequest& request) {
    return client_.call<FetchPartitionsResponse>(kFetch, 17, request).topics.at(0).partitions.at(0);
  }
  ListOffsetsResponse::Partition look_up(TimestampMs timestamp, std::int16_t version) {
    ListOffsetsRequest request;
    request.topics = {{"table", {{0, kNoLeaderEpoch, timestamp}}}};
    return client_.call<ListOffsetsResponse>(kListOffsets, version, request)
        .topics.at(0)
        .partitions.at(0);
  }
  static Buffer keyless(int count) {
    RecordBatchBuilder builder({.codec = Codec::kLz4});
    for (int i = 0; i < count; ++i)
      builder.add({.timestamp_ms = kNow, .value = "v"});
    return std::move(builder).finish();
  }

  SimBroker sim_;
  SimClient client_{sim_};
};

TEST_F(RecentVersions, ProduceNamesEachInvalidRecord) {
  RecordBatchBuilder builder({.codec = Codec::kZstd});
  builder.add({.timestamp_ms = kNow, .key = "k"});
  builder.add({.timestamp_ms = kNow, .value = "no key"});
  builder.add({.timestamp_ms = kNow, .key = "k"});
  builder.add({.timestamp_ms = kNow + 86'400'000, .key = "k"});

  const auto rejected = produce(std::move(builder).finish());

  EXPECT_EQ(rejected.error, KafkaError::kInvalidTimestamp);
  ASSERT_EQ(rejected.record_errors.size(), 2U);
  EXPECT_EQ(rejected.record_errors[0].index, 1);
  EXPECT_EQ(rejected.record_errors[0].message, "a record in a compacted topic must have a key");
  EXPECT_EQ(rejected.record_errors[1].index, 3);
}

TEST_F(RecentVersions, ProduceLimitsTheNumberOfRecordErrors) {
  EXPECT_EQ(produce(keyless(10'050)).record_errors.size(), 10'000U);
}

TEST_F(RecentVersions, RejectedBatchesAreLoggedAtALimitedRate) {
  ::testing::internal::CaptureStderr();
  for (int i = 0; i < 20; ++i)
    produce(keyless(1));
  for (std::int32_t missing = 1; missing <= 20; ++missing)
    produce(keyless(1), missing);
  sim_.run_for(RejectionLog::kWindowMs);
  produce(keyless(1));
  const std::string log = ::testing::internal::GetCapturedStderr();

  EXPECT_EQ(std::ranges::count(log, '\n'), 11) << log;
  for (const char* const part :
       {"event=batch_rejected about=10.0.0.1", "no key in a compacted log",
        "table-9: the partition does not exist", "; 11 earlier rejections"})
    EXPECT_NE(log.find(part), std::string::npos) << log;
}

TEST_F(RecentVersions, FetchByIdDoesNotReadARecreatedTopic) {
  const FetchPartitionsRequest stale = by_id(0);
  client_.call<DeleteTopicsResponse>(kDeleteTopics, 5, DeleteTopicsRequest{{"table"}});
  create_topic(client_, "table");
  produce(batch_of({"new"}));

  EXPECT_EQ(fetch(stale).error, KafkaError::kUnknownTopicId);
  EXPECT_EQ(values_of(fetch(by_id(0))), std::vector<std::string>{"new"});
}

TEST_F(RecentVersions, FetchWaitsForMinBytesOnlyWithoutABacklog) {
  for (int i = 0; i < 10; ++i)
    produce(batch_of({std::string(1000, 'x')}));
  const auto waits = [&](Offset offset, std::int32_t partition_max, std::int32_t response_max) {
    FetchPartitionsRequest request = by_id(offset, 5000);
    request.bytes_min = 3000;
    request.bytes_max = response_max;
    request.topics.at(0).partitions.at(0).bytes_max = partition_max;
    const std::int64_t start_ms = sim_.now_ms();
    EXPECT_EQ(values_of(fetch(request)).size(), 2U);
    return sim_.now_ms() - start_ms >= 5000;
  };

  EXPECT_FALSE(waits(0, 3000, 1 << 20));
  EXPECT_FALSE(waits(0, 1 << 20, 2500));
  EXPECT_TRUE(waits(8, 3000, 1 << 20));
}

TEST_F(RecentVersions, FetchReportsDivergenceAndTheCurrentLeader) {
  Log& log = *sim_.broker().topics().find("table", 0)->log;
  ASSERT_TRUE(log.assign_leader_epoch(3).ok());
  produce(batch_of({"a"}));
  ASSERT_TRUE(log.assign_leader_epoch(5).ok());
  produce(batch_of({"b", "c"}));
  FetchPartitionsRequest request = by_id(2);
  FetchPartitionsRequest::Partition& wanted = request.topics.at(0).partitions.at(0);

  wanted.last_fetched_epoch = 3;
  const auto diverged = fetch(request);
  wanted.current_leader_epoch = 3;
  // The epochs of a single node change only while Kafka has its directory.
  sim_.restart();
  const auto fenced = SimClient(sim_)
                          .call<FetchPartitionsResponse>(kFetch, 17, request)
                          .topics.at(0)
                          .partitions.at(0);

  EXPECT_EQ(diverged.diverging_epoch, 3);
  EXPECT_EQ(diverged.diverging_end, 1);
  EXPECT_EQ(diverged.records.size(), 0U);
  EXPECT_EQ(fenced.error, KafkaError::kFencedLeaderEpoch);
  EXPECT_EQ(fenced.leader_epoch, 5);
}

TEST_F(RecentVersions, ListOffsetsAcceptsSpecialTimestampsFromTheirVersions) {
  RecordBatchBuilder builder(RecordBatchOptions{});
  for (const TimestampMs timestamp : {kNow, kNow + 9, kNow + 1})
    builder.add({.timestamp_ms = timestamp, .key = "k"});
  produce(std::move(builder).finish());

  EXPECT_EQ(look_up(kMaxTimestamp, 7).offset, 1);
  EXPECT_EQ(look_up(kMaxTimestamp, 7).timestamp, kNow + 9);
  EXPECT_EQ(look_up(kMaxTimestamp, 6).error, KafkaError::kUnsupportedVersion);
  EXPECT_EQ(look_up(-4, 8).offset, 0);
  EXPECT_EQ(look_up(-5, 9).error, KafkaError::kNone);
  EXPECT_EQ(look_up(-5, 9).offset, kNoOffset);
  EXPECT_EQ(look_up(-6, 10).error, KafkaError::kUnsupportedVersion);
}

TEST(FlexibleEncoding, RejectsAStringThatCouldNotBeStored) {
  std::vector<std::byte> bytes = from_hex("81 80 02");
  bytes.resize(bytes.size() + 32'768);
  Wire wire(bytes, {0, true});
  std::string value;

  wire.string(value);

  EXPECT_STREQ(wire.fault(), "string exceeds 32767 bytes");
}

TEST(FlexibleEncoding, ConfinesATaggedFieldToItsLength) {
  std::vector<std::byte> bytes = from_hex("0000 01 00000000 01 01 02 0000000000000007");
  Wire wire(bytes, {3, true});
  ApiVersionsResponse response;

  describe(wire, response);

  EXPECT_STREQ(wire.fault(), "truncated field");
}

}  // namespace
}  // namespace oncelog::tools::broker
