// Broker and topic settings under Kafka's names.
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/broker_settings.h"
#include "tools/broker/topic_config.h"

namespace oncelog::tools::broker {
namespace {

TEST(BrokerSettings, AreReadFromJavaProperties) {
  const auto parsed = parse_properties(
      "\xef\xbb\xbf# note\\\r\n a = 1 \r\n!x\rb:2\nc 3\n\nd=x,\\\n  y\ne=C\\:\\\\\nf\nb=4");
  EXPECT_EQ(
      *parsed,
      (BrokerSettings{{"a", "1"}, {"b", "4"}, {"c", "3"}, {"d", "x,y"}, {"e", "C:\\"}, {"f", ""}}));
  EXPECT_TRUE(parse_properties("a=1\r\n=2").error().message.starts_with("line 2"));
}

TEST(BrokerSettings, AreRefusedByName) {
  for (const auto& [name, value] : BrokerSettings{{"log.retention.hour", "1"},
                                                  {"log.retention.hours", "9223372036854775807"},
                                                  {"log.retention.ms", "0"},
                                                  {"log.cleanup.policy", "keep"},
                                                  {"num.partitions", "0"},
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
