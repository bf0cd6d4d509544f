// Requests that ask for much more than they say: of memory, of the stack, of time.
#include <limits>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/handlers/coordinators/group_apis.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int16_t kOffsetCommit = 8;
constexpr std::int16_t kDescribeGroups = 15;
constexpr std::int8_t kTopicResource = 2;
constexpr std::size_t kTimes = 20'000;

// A name takes a few bytes in the request, and what is known of it may take a thousand in the
// answer: a megabyte of one topic's name would become gigabytes.
TEST(Excess, WhatIsAskedAThousandTimesIsAnsweredOnce) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders", 50);
  const std::vector<std::string> names(kTimes, "orders");

  MetadataRequest metadata;
  metadata.topics = names;
  EXPECT_EQ(client.call<MetadataResponse>(kMetadata, 8, metadata).topics.size(), 1U);
  DescribeConfigsRequest configs;
  configs.resources.resize(kTimes, {kTopicResource, "orders", {}});
  const auto described = client.call<DescribeConfigsResponse>(kDescribeConfigs, 3, configs);
  EXPECT_EQ(described.results.size(), 1U);
  const auto groups =
      client.call<DescribeGroupsResponse>(kDescribeGroups, 5, DescribeGroupsRequest{names, false});
  EXPECT_EQ(groups.groups.size(), 1U);
  const auto transactions = client.call<DescribeTransactionsResponse>(
      kDescribeTransactions, 0, DescribeTransactionsRequest{names});
  EXPECT_EQ(transactions.transactions.size(), 1U);
  const DescribeProducersRequest producers{{{"orders", {0, 1, 0}}, {"orders", {1, 2}}}};
  const auto logs = client.call<DescribeProducersResponse>(kDescribeProducers, 0, producers).topics;
  EXPECT_EQ(logs.at(0).partitions.size(), 2U);
  EXPECT_EQ(logs.at(1).partitions.size(), 1U);
}

TEST(Excess, ALongNameCannotBeRepeatedForManyElements) {
  SimBroker sim;
  const auto fault_of = [&](std::size_t name_bytes) {
    SimClient client(sim);
    const DescribeProducersRequest request{
        {{std::string(name_bytes, 'x'), std::vector<std::int32_t>(kTimes)}}};
    client.try_call<DescribeProducersResponse>(kDescribeProducers, 0, request);
    return client.closed_why();
  };

  EXPECT_EQ(fault_of(249), "");
  EXPECT_NE(fault_of(32'767).find("too many elements for the length of their name"),
            std::string::npos);
}

TEST(Excess, TheMetadataOfAnOffsetIsSentOnce) {
  constexpr std::int16_t kOffsetFetch = 9;
  SimBroker sim;
  SimClient client(sim);
  ASSERT_TRUE(sim.broker()
                  .offsets()
                  ->commit("g", {{.partition = {"orders", 0}, .offset = 1, .metadata = "m"}})
                  .ok());
  OffsetFetchRequest request;
  request.group = "g";
  request.topics = {{{"orders", std::vector<std::int32_t>(kTimes)}}};

  const auto response = client.call<OffsetFetchResponse>(kOffsetFetch, 5, request);

  EXPECT_EQ(response.topics.at(0).partitions.size(), 1U);
}

// Each refusal began the next change inside itself, and a hundred thousand of them went beyond the
// end of the stack.
TEST(Excess, ManyRefusedChangesWaitBehindOneThatTakesTime) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders");
  AlterConfigsRequest request;
  request.resources.resize(100'000, {kTopicResource, "x", {}});
  for (std::size_t i = 0; i < request.resources.size(); ++i)
    request.resources[i].name = std::to_string(i);
  request.resources.front().name = "orders";

  const auto response = client.call<AlterConfigsResponse>(kAlterConfigs, 1, request);

  ASSERT_EQ(response.results.size(), request.resources.size());
  EXPECT_EQ(response.results.front().error, KafkaError::kNone);
  EXPECT_EQ(response.results.back().error, KafkaError::kUnknownTopicOrPartition);
}

// An answer's length is an int32, and its batches are looked for one by one.
TEST(Excess, AFetchGetsNoMoreThanTheBrokerGives) {
  SimBroker sim([](BrokerOptions& options) { options.fetch_bytes_max = 1000; });
  SimClient client(sim);
  create_topic(client, "orders");
  for (int i = 0; i < 5; ++i) {
    Buffer batch = batch_of({std::string(400, 'x')});
    client.call<ProduceResponse>(kProduce, 7, produce_to("orders", 0, batch));
  }
  FetchPartitionsRequest request = fetch_from("orders", 0);
  request.bytes_max = std::numeric_limits<std::int32_t>::max();
  request.topics[0].partitions[0].bytes_max = std::numeric_limits<std::int32_t>::max();

  const auto response = client.call<FetchPartitionsResponse>(kFetch, 11, request);

  EXPECT_EQ(values_of(response.topics.at(0).partitions.at(0)).size(), 2U);
}

// Now and the longest time there is were added, and the offset had expired long ago.
TEST(Excess, AnOffsetThatIsToStayForeverStays) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders");
  OffsetCommitRequest request;
  request.group = "readers";
  request.retention_ms = std::numeric_limits<std::int64_t>::max();
  request.topics = {{"orders", {{0, 7, kNoLeaderEpoch, {}}}}};
  client.call<OffsetCommitResponse>(kOffsetCommit, 4, request);

  bool expired = false;
  sim.broker().groups().expire([&] { expired = true; });
  ASSERT_TRUE(sim.run_until([&] { return expired; }));

  EXPECT_EQ(sim.broker().offsets()->offsets("readers").value().size(), 1U);
}

// The names and values of a refused configuration come back in the message, which a length of 16
// bits has to hold; and what is kept of a topic is read when the broker starts.
TEST(Excess, ConfigurationsAsLongAsAStringCanBeAreRefused) {
  SimBroker sim;
  SimClient client(sim);
  const std::string longest(std::numeric_limits<std::int16_t>::max(), 'x');
  for (const NamedValue& config : {NamedValue{longest, "1"}, NamedValue{"preallocate", longest},
                                   NamedValue{"retention.ms", longest}}) {
    const CreateTopicsRequest request{{{"orders", 1, 1, {}, {config}}}, 1000, false};
    const auto response = client.call<CreateTopicsResponse>(kCreateTopics, 4, request);
    ASSERT_EQ(client.faults(), "");
    EXPECT_EQ(response.topics.at(0).error, KafkaError::kInvalidConfig);
  }
}

// Each log holds a file open: with more of them than there may be the broker never started again.
TEST(Excess, ThereAreNoMorePartitionsThanTheBrokerMayOpen) {
  SimBroker sim([](BrokerOptions& options) { options.logs_max = 5; });  // two are its own
  SimClient client(sim);
  create_topic(client, "orders", 2);

  const CreateTopicsRequest create{{{"more", 2, 1, {}, {}}}, 1000, false};
  const auto created = client.call<CreateTopicsResponse>(kCreateTopics, 4, create);
  const CreatePartitionsRequest extend{{{"orders", 4, {}}}, 1000, false};
  const auto extended = client.call<CreatePartitionsResponse>(kCreatePartitions, 1, extend);

  EXPECT_EQ(created.topics.at(0).error, KafkaError::kPolicyViolation);
  EXPECT_EQ(extended.topics.at(0).error, KafkaError::kPolicyViolation);
}

TEST(Excess, StartupNamesTheOpenFileLimitThatThePartitionsNeed) {
  const auto disk = std::make_shared<SimDisk>();
  {
    SimBroker sim({}, disk);
    SimClient client(sim);
    create_topic(client, "orders", 4);
  }

  ::testing::internal::CaptureStderr();
  const SimBroker sim([](BrokerOptions& options) { options.logs_max = 5; }, disk);
  const std::string log = ::testing::internal::GetCapturedStderr();

  EXPECT_NE(log.find("6 partitions need an open file limit (ulimit -n) of at least 12"),
            std::string::npos)
      << log;
}

// Readers that wait for records would keep writers from sending any.
TEST(Excess, AFetchThatWaitsHoldsNoMemoryOfItsRequest) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders");
  const std::vector<std::byte> bytes =
      encode_request({kFetch, 11, 1, "test"}, fetch_from("orders", 0, 50'000));
  Frame frame{std::shared_ptr<std::byte[]>(new std::byte[bytes.size() - kLengthBytes]),
              bytes.size() - kLengthBytes};
  std::copy(bytes.begin() + kLengthBytes, bytes.end(), frame.bytes().begin());
  const std::weak_ptr<std::byte[]> memory = frame.memory;
  SimClient transport(sim);
  const auto session =
      std::make_shared<Session>(sim.broker(), sim.broker().loop(), transport, "10.0.0.1");

  session->begin(std::exchange(frame, {}));
  sim.run_for(10);

  EXPECT_FALSE(session->is_idle());
  EXPECT_TRUE(memory.expired());
  session->end();
}

TEST(BrokerFetch, OneResponsePinsABoundedNumberOfSealedSegments) {
  constexpr std::int32_t kPartitions = 40;
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "wide", kPartitions);
  FetchPartitionsRequest request = fetch_from("wide", 0);
  request.bytes_max = 50 << 20;
  request.topics[0].partitions.clear();
  for (std::int32_t i = 0; i < kPartitions; ++i) {
    Log& log = *sim.broker().topics().find("wide", i)->log;
    for (int segment = 0; segment < 5; ++segment) {
      ASSERT_TRUE(log.roll().ok());
      // Smaller ones would be copied, which pins no segment.
      ASSERT_TRUE(log.append(batch_of({std::string(14'000, 'v')})).ok());
    }
    request.topics[0].partitions.push_back({i, kNoLeaderEpoch, 0, kNoOffset, 1 << 20});
  }

  const auto response = client.call<FetchPartitionsResponse>(kFetch, 11, request);

  const auto& partitions = response.topics.at(0).partitions;
  EXPECT_EQ(values_of(partitions.at(31)).size(), 5U);  // 32 partitions of 4 sealed segments
  EXPECT_EQ(values_of(partitions.at(32)).size(), 0U);
  EXPECT_EQ(partitions.at(32).high_watermark, 5);
}

}  // namespace
}  // namespace oncelog::tools::broker
