// Broker and topic settings under Kafka's names.
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/protocol/messages/group_membership.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/settings/cluster_settings.h"
#include "tools/broker/topics/topic_config.h"

namespace oncelog::tools::broker {
namespace {

std::string described_value(const BrokerOptions& options, const std::string& name) {
  for (const auto& config : describe_broker_config(options)) {
    if (config.name == name) return config.value.value_or("null");
  }
  return "missing";
}

TEST(BrokerSettings, AcceptTheDefaultsThatKafkaPrints) {
  BrokerOptions options;
  ASSERT_OK(
      apply_settings(options, {{"broker.id", "-1"},
                               {"log.cleaner.io.max.bytes.per.second", "1.7976931348623157E308"},
                               {"log.cleanup.policy", "[compact, delete]"},
                               {"log.dir", "[/tmp/kafka-logs]"},
                               {"log.dirs", "null"},
                               {"log.retention.hours", "168"},
                               {"log.retention.ms", "null"},
                               {"metadata.log.dir", "null"}}));
  EXPECT_EQ(options.node_id, 0);
  EXPECT_EQ(options.log.cleaner_bytes_per_second_max, kUnlimited);
  EXPECT_EQ(options.data_dirs, std::vector<std::string>{"/tmp/kafka-logs"});
  EXPECT_EQ(options.metadata_dir, "");
  EXPECT_EQ(options.topic_defaults,
            (TopicConfig{{"cleanup.policy", "compact, delete"}, {"retention.ms", "604800000"}}));
}

TEST(BrokerSettings, HaveKafkasRetentionByDefaultOnlyInACluster) {
  BrokerOptions options;
  const auto of_topic = [&options] {
    const auto configs = describe_topic_config(options, {});
    return std::ranges::find(configs, "retention.ms", &DescribeConfigsResponse::Config::name)
        ->value;
  };
  EXPECT_EQ(of_topic(), "-1");
  EXPECT_EQ(described_value(options, "log.retention.ms"), "-1");
  EXPECT_EQ(described_value(options, "log.retention.hours"), "-1");

  options.cluster.emplace();

  EXPECT_EQ(of_topic(), "604800000");
  EXPECT_EQ(described_value(options, "log.retention.ms"), "604800000");
  EXPECT_EQ(described_value(options, "log.retention.hours"), "168");
}

TEST(BrokerSettings, AreAllDescribedUnderTheirOwnNames) {
  BrokerOptions options;
  ASSERT_OK(apply_settings(
      options, {{"log.retention.hours", "36"}, {"max.connections.per.ip.overrides", "host:5"}}));
  EXPECT_EQ(described_value(options, "log.retention.hours"), "36");
  EXPECT_EQ(described_value(options, "log.retention.ms"), "129600000");
  EXPECT_EQ(described_value(options, "log.roll.hours"), "168");
  EXPECT_EQ(described_value(options, "max.connections.per.ip.overrides"), "host:5");
  for (const char* const unset :
       {"log.retention.minutes", "metadata.log.dir", "controller.listener.names"})
    EXPECT_EQ(described_value(options, unset), "null") << unset;
  EXPECT_EQ(described_value(options, "broker.rack"), "missing");
  options.cluster.emplace();
  for (const auto& [name, type] : cluster_setting_types())
    EXPECT_EQ(std::ranges::count(describe_broker_config(options), name,
                                 &DescribeConfigsResponse::Config::name),
              1)
        << name;
}

TEST(BrokerSettings, AreRefusedInTheUnitInWhichTheyWereGiven) {
  BrokerOptions options;
  EXPECT_EQ(apply_settings(options, {{"log.roll.hours", "-2"}}).error().message,
            "invalid value \"-2\" for log.roll.hours: expected a positive integer");
}

TEST(BrokerSettings, AcceptKafkasRangesAndDescribeTheEffectiveValue) {
  const std::string rate = "log.cleaner.io.max.bytes.per.second";
  const std::vector<std::array<std::string, 3>> cases{
      {rate, "1.7976931348623157E308", "1.7976931348623157E308"},
      {rate, "Infinity", "1.7976931348623157E308"},
      {rate, "5.24288e7", "5.24288E7"},
      {rate, "+2048.5d", "2048.0"},
      {rate, "1", "1024.0"},
      {"log.cleaner.min.cleanable.ratio", ".25f", "0.25"},
      {"log.cleaner.min.cleanable.ratio", "1e-4", "1.0E-4"},
      {"fetch.max.bytes", "2147483647", "1073741824"},
      {"group.min.session.timeout.ms", "0", "1"},
      {"log.cleaner.backoff.ms", "9223372036854775807", "9223372036854775807"},
      {"log.retention.check.interval.ms", "9223372036854775807", "9223372036854775807"},
      {"offset.metadata.max.bytes", "1000000", "32767"},
      {"offsets.retention.check.interval.ms", "9223372036854775807", "1099511627776"}};
  for (const auto& [name, given, effective] : cases) {
    BrokerOptions options;
    EXPECT_OK(apply_settings(options, {{name, given}}));
    EXPECT_EQ(described_value(options, name), effective) << name << '=' << given;
  }
}

TEST(BrokerSettings, IgnoreTheRangeOfASynonymThatIsOverridden) {
  BrokerOptions options;
  ASSERT_OK(apply_settings(options, {{"log.retention.hours", "0"}, {"log.retention.ms", "5"}}));
  EXPECT_EQ(options.topic_defaults.at("retention.ms"), "5");
}

TEST(BrokerSettings, AreRefusedByName) {
  for (const auto& [name, value] : BrokerSettings{{"log.retention.hour", "1"},
                                                  {"log.retention.hours", "9223372036854775807"},
                                                  {"log.retention.ms", "0"},
                                                  {"log.cleanup.policy", "keep"},
                                                  {"num.partitions", "0"},
                                                  {"log.cleaner.io.max.bytes.per.second", "NaN"},
                                                  {"log.cleaner.min.cleanable.ratio", "0,5"},
                                                  {"log.dirs", " , "},
                                                  {"shards.per.directory", "65"},
                                                  {"journal.bytes.max", "100"},
                                                  {"journal.memory.bytes", "0"},
                                                  {"delete.topic.enable", "1"},
                                                  {"group.max.session.timeout.ms", "5"}}) {
    BrokerOptions options;
    EXPECT_NE(apply_settings(options, {{name, value}}).error().message.find(name),
              std::string::npos);
  }
}

TEST(BrokerSettings, ListTheDataDirectories) {
  BrokerOptions options;
  ASSERT_TRUE(apply_settings(options, {{"log.dir", "/one"}}).ok());
  EXPECT_EQ(options.data_dirs, std::vector<std::string>{"/one"});
  ASSERT_TRUE(apply_settings(options, {{"log.dir", "/one"}, {"log.dirs", "/a , /b,"}}).ok());
  EXPECT_EQ(options.data_dirs, (std::vector<std::string>{"/a", "/b"}));
}

TEST(BrokerSettings, TakeEffect) {
  const BrokerSettings settings{{"log.retention.hours", "5"},
                                {"log.retention.minutes", "2"},
                                {"log.retention.check.interval.ms", "100"},
                                {"delete.topic.enable", "False"},
                                {"offsets.topic.num.partitions", "3"},
                                {"group.initial.rebalance.delay.ms", "700"}};
  SimBroker sim(
      [&](BrokerOptions& options) { ASSERT_TRUE(apply_settings(options, settings).ok()); });
  SimClient client(sim);
  create_topic(client, "t");
  Buffer batch = batch_of({"v"});
  client.call<ProduceResponse>(kProduce, 7, produce_to("t", 0, batch));
  const auto deleted =
      client.call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"t"}, 9});
  EXPECT_EQ(deleted.topics.at(0).error, KafkaError::kTopicDeletionDisabled);
  EXPECT_EQ(sim.broker().topics().all().at("__consumer_offsets").partitions.size(), 3U);

  JoinGroupRequest join;
  join.group = join.protocol_type = "consumer";
  join.session_timeout_ms = 10'000;
  join.protocols = {{"range", ""}};
  const std::int64_t begin_ms = sim.now_ms();
  client.call<JoinGroupResponse>(11, 0, join);
  EXPECT_GE(sim.now_ms() - begin_ms, 700);

  const Log& log = *sim.broker().topics().find("t", 0)->log;
  EXPECT_EQ(log.offsets().log_start, 0);
  sim.io().clock().set_wall_ms(SimClock::kStartMs + 121'000);
  EXPECT_TRUE(sim.run_until([&] { return log.offsets().log_start == 1; }));
}

TEST(BrokerSettings, ApplyToTheInternalTopicsUnlessTheyCouldBreakThem) {
  SimBroker sim([](BrokerOptions& options) {
    ASSERT_OK(apply_settings(options, {{"message.max.bytes", "100"},
                                       {"compression.type", "gzip"},
                                       {"log.cleanup.policy", "delete"},
                                       {"log.cleaner.dedupe.buffer.size", "2097152"},
                                       {"log.cleaner.io.max.bytes.per.second", "1e6"}}));
  });
  for (const std::string topic : {"__consumer_offsets", "__transaction_state"}) {
    const LogOptions options = sim.broker().topics().find(topic, 0)->log->options();
    EXPECT_EQ(options.cleaner_memory_bytes_max, 2'097'152);
    EXPECT_EQ(options.cleaner_bytes_per_second_max, 1'000'000);
    EXPECT_EQ(options.delete_retention_ms, 0);
    EXPECT_EQ(options.message_bytes_max, 1'048'588);
    EXPECT_EQ(options.compression, Codec::kNone);
    EXPECT_TRUE(options.cleanup_compact && !options.cleanup_delete);
  }
}

TEST(BrokerSettings, KeepDeadMarkersOfInternalTopicsOnlyWhileTheOperatorAsks) {
  SimBroker sim;
  const auto retention_after_restart = [&] {
    sim.restart();
    return sim.broker().topics().find("__consumer_offsets", 0)->log->options().delete_retention_ms;
  };
  EXPECT_EQ(retention_after_restart(), 0);
  ASSERT_OK(apply_settings(sim.options(), {{"log.cleaner.delete.retention.ms", "86400000"}}));
  EXPECT_EQ(retention_after_restart(), 86'400'000);
  sim.options().topic_defaults.clear();
  EXPECT_EQ(retention_after_restart(), 0);
}

TEST(BrokerSettings, RaiseTheSizeLimitOfAnOffsetCommit) {
  constexpr std::int16_t kOffsetCommitApi = 8;
  OffsetCommitRequest request{"g", {}, -1, {{"t", {}}}};
  request.topics[0].partitions.assign(300, {0, 5, -1, std::string(4000, 'm')});
  SimBroker sim;
  const auto commit = [&] {
    SimClient client(sim);
    create_topic(client, "t");
    const auto response = client.call<OffsetCommitResponse>(kOffsetCommitApi, 7, request);
    return response.topics.at(0).partitions.at(0).error;
  };
  EXPECT_EQ(commit(), KafkaError::kInvalidCommitOffsetSize);

  ASSERT_OK(apply_settings(sim.options(), {{"message.max.bytes", "2000000"}}));
  sim.restart();
  EXPECT_EQ(commit(), KafkaError::kNone);

  sim.options().topic_defaults.clear();
  sim.restart();
  EXPECT_EQ(sim.broker().offsets()->offsets("g").value().at(0).offset, 5);
}

TEST(TopicSettings, AreParsedAsByKafka) {
  const TopicConfig config{{"cleanup.policy", " compact , delete"},
                           {"retention.ms", " +5"},
                           {"retention.bytes", "-7"},
                           {"internal.segment.bytes", "500"},
                           {"remote.storage.enable", "FALSE"},
                           {"compression.type", "zstd"},
                           {"compression.zstd.level", "7"}};
  ASSERT_TRUE(check_topic_config(config, {}, {}).ok());
  const LogOptions options = log_options_of({}, config, {{"retention.ms", "9"}}).value();
  EXPECT_TRUE(options.cleanup_compact && options.cleanup_delete);
  EXPECT_EQ(options.retention_ms, 5);
  EXPECT_EQ(options.retention_bytes, -1);
  EXPECT_EQ(options.segment_bytes, 500);
  EXPECT_EQ(options.compression_level, 7);
}

TEST(TopicSettings, StoredUnderOlderRulesDoNotBlockOtherChanges) {
  const TopicConfig changed{{"segment.bytes", "500"}, {"retention.ms", "1"}};
  EXPECT_FALSE(check_topic_config(changed, {}, {}).ok());
  EXPECT_TRUE(check_topic_config(changed, {{"segment.bytes", "500"}}, {}).ok());
}

}  // namespace
}  // namespace oncelog::tools::broker
