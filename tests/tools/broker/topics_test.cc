// Topics: made, asked for, configured, removed, and what a crash leaves of that.
#include "tools/broker/topics/topics.h"

#include <cerrno>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/topics/topic_config.h"

namespace oncelog::tools::broker {
namespace {

MetadataResponse::Topic metadata_of(SimClient& client, const std::string& name,
                                    bool auto_create = false) {
  MetadataRequest request;
  request.topics = {name};
  request.auto_create = auto_create;
  return client.call<MetadataResponse>(kMetadata, 8, request).topics.at(0);
}

TEST(BrokerTopics, AreMadeWhenSomebodyAsksForThem) {
  SimBroker sim([](BrokerOptions& options) { options.partitions = 3; });
  SimClient client(sim);

  EXPECT_EQ(metadata_of(client, "orders", false).error, KafkaError::kUnknownTopicOrPartition);
  const auto made = metadata_of(client, "orders", true);
  EXPECT_EQ(metadata_of(client, "not a name", true).error, KafkaError::kInvalidTopic);

  ASSERT_EQ(made.partitions.size(), 3U);
  EXPECT_EQ(made.partitions[2].leader, 0);
  EXPECT_EQ(made.partitions[2].leader_epoch, 0);
}

TEST(BrokerTopics, AreAllListedInEveryVersion) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders");
  for (std::int16_t version = 0; version <= find_api(kMetadata)->highest; ++version) {
    MetadataRequest all;
    if (version == 0) all.topics.emplace();
    const auto response = client.call<MetadataResponse>(kMetadata, version, all);
    EXPECT_EQ(response.topics.size(), 3U) << version;  // two are the broker's
    EXPECT_EQ(response.brokers.at(0).port, 9092);
  }
  EXPECT_EQ(client.faults(), "");
}

TEST(BrokerTopics, StayAsTheyAreOverARestart) {
  SimBroker sim;
  {
    SimClient client(sim);
    CreateTopicsRequest request;
    request.topics = {{"orders", 2, 1, {}, {{"retention.ms", "5000"}}}};
    client.call<CreateTopicsResponse>(kCreateTopics, 4, request);
  }

  sim.restart();

  SimClient client(sim);
  EXPECT_EQ(metadata_of(client, "orders").partitions.size(), 2U);
  const auto partition = sim.broker().topics().find("orders", 1);
  EXPECT_EQ(partition->log->options().retention_ms, 5000);
}

TEST(BrokerTopics, AreRefusedWithTheRightError) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "there");
  using Topic = CreateTopicsRequest::Topic;
  const std::vector<std::pair<Topic, KafkaError>> cases{
      {{"there", 1, 1, {}, {}}, KafkaError::kTopicAlreadyExists},
      {{"a/b", 1, 1, {}, {}}, KafkaError::kInvalidTopic},
      {{"a", 0, 1, {}, {}}, KafkaError::kInvalidPartitions},
      {{"a", 1, 3, {}, {}}, KafkaError::kInvalidReplicationFactor},
      {{"a", -1, -1, {{1, {0}}}, {}}, KafkaError::kInvalidReplicaAssignment},
      {{"a", 1, 1, {{0, {0}}}, {}}, KafkaError::kInvalidRequest},
      {{"a", 1, 1, {}, {{"retention.ms", "soon"}}}, KafkaError::kInvalidConfig},
      {{"a", -1, -1, {{0, {0}}, {1, {0}}}, {}}, KafkaError::kNone},
  };
  for (const auto& [topic, error] : cases) {
    for (const bool validate_only : {true, false}) {
      const CreateTopicsRequest request{{topic}, 1000, validate_only};
      const auto response = client.call<CreateTopicsResponse>(kCreateTopics, 4, request);
      EXPECT_EQ(response.topics.at(0).error, error) << topic.name << ' ' << validate_only;
    }
  }
  EXPECT_EQ(metadata_of(client, "a").partitions.size(), 2U);
}

TEST(BrokerTopics, AreRemovedWithTheirRecords) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders", 2);

  const DeleteTopicsRequest request{{"orders", "other", "__consumer_offsets"}, 1000};
  const auto deleted = client.call<DeleteTopicsResponse>(kDeleteTopics, 3, request);

  EXPECT_EQ(deleted.topics.at(0).error, KafkaError::kNone);
  EXPECT_EQ(deleted.topics.at(1).error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(deleted.topics.at(2).error, KafkaError::kInvalidTopic);
  sim.restart();
  SimClient after(sim);
  EXPECT_EQ(metadata_of(after, "orders").error, KafkaError::kUnknownTopicOrPartition);
}

TEST(BrokerTopics, SendAwayWhoWaitsForRecordsWhenTheyAreRemoved) {
  SimBroker sim;
  SimClient client(sim);
  SimClient reader(sim);
  create_topic(client, "orders");
  reader.send_request(kFetch, 11, fetch_from("orders", 0, 50'000));
  sim.run_for(10);

  client.call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"orders"}, 1000});

  ASSERT_TRUE(sim.run_until([&] { return reader.answer_count() == 1; }));
  const auto fetched = reader.take_answer<FetchPartitionsResponse>(kFetch, 11);
  EXPECT_EQ(fetched.topics[0].partitions[0].error, KafkaError::kUnknownTopicOrPartition);
}

TEST(BrokerTopics, GetMorePartitions) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders");
  const auto extend = [&](std::int32_t partitions) {
    const CreatePartitionsRequest request{{{"orders", partitions, {}}}, 1000, false};
    return client.call<CreatePartitionsResponse>(kCreatePartitions, 1, request).topics[0].error;
  };

  EXPECT_EQ(extend(3), KafkaError::kNone);
  EXPECT_EQ(extend(3), KafkaError::kInvalidPartitions);
  EXPECT_EQ(metadata_of(client, "orders").partitions.size(), 3U);
}

std::string value_of(SimClient& client, const std::string& topic, const std::string& name) {
  DescribeConfigsRequest request;
  request.resources = {{2, topic, std::vector{name}}};
  const auto response = client.call<DescribeConfigsResponse>(kDescribeConfigs, 3, request);
  const auto& configs = response.results.at(0).configs;
  return configs.size() == 1 ? configs[0].value.value_or("null") : "none";
}

TEST(BrokerTopics, AreConfiguredWhileTheyAreUsed) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders");
  EXPECT_EQ(value_of(client, "orders", "cleanup.policy"), "delete");

  ChangeConfigsRequest change;
  change.resources = {{2, "orders", {{"cleanup.policy", 2, "compact"}, {"retention.ms", 0, "7"}}}};
  client.call<AlterConfigsResponse>(kIncrementalAlterConfigs, 0, change);
  EXPECT_EQ(value_of(client, "orders", "cleanup.policy"), "delete,compact");
  EXPECT_EQ(sim.broker().topics().find("orders", 0)->log->options().retention_ms, 7);

  AlterConfigsRequest replace;
  replace.resources = {{2, "orders", {{"segment.ms", "9"}}}, {2, "other", {{"segment.ms", "x"}}}};
  const auto replaced = client.call<AlterConfigsResponse>(kAlterConfigs, 1, replace);
  EXPECT_EQ(replaced.results.at(0).error, KafkaError::kNone);
  EXPECT_EQ(replaced.results.at(1).error, KafkaError::kInvalidConfig);
  EXPECT_EQ(value_of(client, "orders", "segment.ms"), "9");
  EXPECT_EQ(value_of(client, "orders", "retention.ms"), "-1");
}

TEST(BrokerTopics, HaveTheDefaultsThatTheyTell) {
  std::map<std::string, std::string> all;
  for (const Setting& known : topic_settings()) {
    if (known.default_value) all.emplace(known.name, *known.default_value);
  }
  LogOptions set;
  set.retention_ms = 1;
  set.segment_bytes = 14;
  set = log_options_of(set, all, {}).value();

  const LogOptions defaults;
  EXPECT_EQ(set.retention_ms, defaults.retention_ms);
  EXPECT_EQ(set.segment_bytes, defaults.segment_bytes);
  EXPECT_EQ(set.message_bytes_max, defaults.message_bytes_max);
  EXPECT_EQ(set.timestamp_after_max_ms, defaults.timestamp_after_max_ms);
  EXPECT_EQ(set.delete_retention_ms, defaults.delete_retention_ms);
  EXPECT_EQ(set.max_compaction_lag_ms, defaults.max_compaction_lag_ms);
  EXPECT_EQ(set.index_interval_bytes, defaults.index_interval_bytes);
}

// A topic is there with all its partitions or not at all, and its name can be used again.
TEST(BrokerTopics, AreWholeWhereverTheProcessDies) {
  for (std::uint64_t step = 0;; step += 3) {
    SimBroker sim;
    SimClient client(sim);
    create_topic(client, "old", 2);
    const std::uint64_t begin = sim.io().operation_count();
    sim.io().crash_at(begin + step);
    client.send_request(kCreateTopics, 4, CreateTopicsRequest{{{"new", 2, 1, {}, {}}}, 9, false});
    client.send_request(kDeleteTopics, 3, DeleteTopicsRequest{{"old"}, 9});
    sim.run_until([&] { return sim.io().dead() || client.answer_count() == 2; });
    const bool finished = !sim.io().dead();
    const std::size_t answered = client.answer_count();

    sim.kill();

    SimClient after(sim);
    const auto made = metadata_of(after, "new");
    const auto removed = metadata_of(after, "old");
    ASSERT_TRUE(made.partitions.empty() || made.partitions.size() == 2) << step;
    ASSERT_TRUE(removed.partitions.empty() || removed.partitions.size() == 2) << step;
    const bool was_answered = finished || answered >= 1;
    ASSERT_TRUE(!was_answered || made.partitions.size() == 2) << step;
    if (finished) break;
  }
}

// A deletion that failed half way left logs behind, and a topic made anew under that name had their
// records.
TEST(BrokerTopics, HaveNoRecordsOfATopicWhoseDeletionFailed) {
  for (std::uint64_t step = 0;; ++step) {
    SimBroker sim;
    SimClient client(sim);
    create_topic(client, "orders", 2);
    Buffer batch = batch_of({"old"});
    client.call<ProduceResponse>(kProduce, 7, produce_to("orders", 0, batch));
    const std::uint64_t failing = sim.io().operation_count() + step;
    sim.io().fail_at(failing, EIO);

    const DeleteTopicsRequest request{{"orders"}, 1000};
    const auto first = client.call<DeleteTopicsResponse>(kDeleteTopics, 3, request);
    if (sim.io().operation_count() <= failing) break;
    if (first.topics.at(0).error != KafkaError::kNone)
      client.call<DeleteTopicsResponse>(kDeleteTopics, 3, request);
    create_topic(client, "orders", 2);

    const auto fetched = client.call<FetchPartitionsResponse>(kFetch, 11, fetch_from("orders", 0));
    const auto& partition = fetched.topics.at(0).partitions.at(0);
    ASSERT_EQ(partition.error, KafkaError::kNone) << step;
    ASSERT_EQ(values_of(partition), std::vector<std::string>{}) << step;
  }
}

// The note that a topic goes found no room, and so nothing ever made any.
TEST(BrokerTopics, AreRemovedFromAFullDisk) {
  SimBroker sim;
  SimClient client(sim);
  create_topic(client, "orders");
  SimDisk& disk = sim.io().disk();
  disk.set_capacity(disk.used_bytes());
  const DeleteTopicsRequest request{{"orders"}, 1000};

  const auto deleted = client.call<DeleteTopicsResponse>(kDeleteTopics, 3, request);

  EXPECT_EQ(deleted.topics.at(0).error, KafkaError::kNone);
  disk.set_capacity(-1);  // it could not close cleanly
  sim.restart();
  SimClient after(sim);
  EXPECT_EQ(metadata_of(after, "orders").error, KafkaError::kUnknownTopicOrPartition);
}

TEST(TopicFile, IsReadAsItWasWritten) {
  const TopicEntries topics{{"a", {3, {{"retention.ms", "\"1\""}}, false}}, {"b", {1, {}, true}}};

  const auto read = decode_topics(encode_topics({topics}));

  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->topics, topics);
}

TEST(TopicFile, IsDamagedWhenItSaysOtherThings) {
  for (const char* text :
       {"", "{}", "[1", R"({"version":2,"topics":[]})", R"({"version":1,"topics":[{"name":"a"}]})",
        R"({"version":1,"topics":[{"partitions":1}]})"}) {
    const auto read = decode_topics(text);
    ASSERT_FALSE(read.ok()) << text;
    EXPECT_EQ(read.error().code, ErrorCode::kDamaged);
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
