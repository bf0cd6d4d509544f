// The operator commands use the settings that an embedder stored with a log.
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "tests/tools/reading/reading_fixture.h"
#include "tools/common/metadata/stored_topic_config.h"

namespace oncelog::tools {
namespace {

class EmbeddersSettings : public ReadingTest {
 protected:
  /// One partition of topic t for each of `partitions`, with two records of one key.
  void embed(const std::vector<LogOptions>& partitions) const {
    const auto store = Store::open({.data_dirs = {at("d")}, .background = false}).value();
    std::int32_t partition = 0;
    for (const LogOptions& options : partitions) {
      RecordBatchBuilder batch;
      for (const char* value : {"old", "new"})
        batch.add({.timestamp_ms = 1000, .key = "k", .value = value});
      const auto log = store->open_log({"t", partition++}, options).value();
      ASSERT_TRUE(log->append(std::move(batch).finish()).ok());
    }
    ASSERT_TRUE(store->close().ok());
  }
  TopicCatalog catalog() const {
    return read_topic_catalog(make_system_io().value()->files(), at("d")).value();
  }

  const LogOptions compacted_{
      .segment_bytes = 5000, .cleanup_delete = false, .cleanup_compact = true};
};

TEST_F(EmbeddersSettings, CompactFollowsTheStoredPolicy) {
  embed({compacted_, LogOptions{}});

  EXPECT_TRUE(has(output("compact", "d/t-0"), "kept 1 of 2"));
  EXPECT_TRUE(has(output("compact", "d/t-1", 2), "cleanup.policy=compact"));
}

TEST_F(EmbeddersSettings, NoCommandReplacesThem) {
  embed({compacted_});
  for (const char* command : {"recover", "scrub", "repair", "compact --segment-bytes 999"})
    output(command, "d/t-0");

  EXPECT_EQ(catalog().topics.at("t").config,
            (TopicConfig{{"cleanup.policy", "compact"}, {"segment.bytes", "5000"}}));
}

TEST_F(EmbeddersSettings, AnAdoptedTopicGetsNoRetentionThatWasNotChosen) {
  embed({{.cleanup_compact = true}});

  EXPECT_EQ(catalog().topics.at("t").config, (TopicConfig{{"cleanup.policy", "compact,delete"},
                                                          {"retention.bytes", "-1"},
                                                          {"retention.ms", "-1"}}));
}

TEST_F(EmbeddersSettings, AChosenRetentionKeepsABrokersDefaultPolicyAway) {
  embed({{.retention_ms = 5000}});

  EXPECT_EQ(catalog().topics.at("t").config, (TopicConfig{{"cleanup.policy", "delete"},
                                                          {"retention.bytes", "-1"},
                                                          {"retention.ms", "5000"}}));
}

TEST_F(EmbeddersSettings, PartitionsKeepTheSettingsOnWhichTheyAgree) {
  embed({compacted_, {.cleanup_delete = false, .cleanup_compact = true}});

  const TopicCatalog found = catalog();

  EXPECT_EQ(found.topics.at("t").config, (TopicConfig{{"cleanup.policy", "compact"}}));
  EXPECT_TRUE(has(found.notes.at(0).message, "differ in segment.bytes"));
}

TEST_F(EmbeddersSettings, ABrokersConfigurationWinsOverThem) {
  embed({compacted_});
  TopicFile topics;
  topics.topics["t"] = {.partitions = 1, .config = {{"cleanup.policy", "delete"}}, .adopted = true};
  ASSERT_TRUE(save_topics(make_system_io().value()->files(), at("d"), topics).ok());

  EXPECT_TRUE(has(output("compact", "d/t-0", 2), "cleanup.policy=compact"));
  EXPECT_TRUE(has(output("produce --config retention.ms=-1", "d/t-0", 2), "kafka-configs"));
}

TEST_F(EmbeddersSettings, ATopicsFileWithoutAChecksumDoesNotEnableCompaction) {
  embed({LogOptions()});
  TopicFile topics;
  topics.topics["t"] = {.partitions = 1, .config = {{"cleanup.policy", "compact"}}};
  ASSERT_TRUE(
      kStoredTopics.save_encoded(make_system_io().value()->files(), at("d"), encode_topics(topics))
          .ok());

  EXPECT_TRUE(has(output("compact", "d/t-0", 2), "keeping cleanup.policy=delete"));
}

TEST_F(EmbeddersSettings, ACorruptTopicsFileFailsVerifyAndCompact) {
  embed({compacted_});
  ASSERT_TRUE(save_topics(make_system_io().value()->files(), at("d"), {}).ok());
  flip("d/oncelog.topics", 30);

  EXPECT_TRUE(has(output("verify", "d", 1), "oncelog.topics"));
  EXPECT_TRUE(has(output("compact", "d/t-0", 2), "oncelog.topics"));
}

TEST_F(EmbeddersSettings, AListOfPoliciesMayHaveSpaces) {
  output("produce --config 'cleanup.policy=compact, delete'", "d/t-0");

  EXPECT_EQ(catalog().topics.at("t").config.at("cleanup.policy"), "compact,delete");
}

TEST_F(EmbeddersSettings, PartitionsThatDisagreeKeepAllRecords) {
  embed({compacted_, {.retention_ms = 1}});

  const TopicCatalog found = catalog();

  EXPECT_FALSE(
      keeps_more_records({.retention_ms = -1}, library_options_of(found.topics.at("t").config)));
  EXPECT_EQ(found.notes.at(0).event, "settings_kept");
}

TEST_F(EmbeddersSettings, ANewPartitionGetsThem) {
  embed({{.segment_index_bytes = 4096, .retention_ms = 5000}});

  output("produce", "d/t-1");

  const auto stored = read_log_settings(make_system_io().value()->files(), at("d/t-1"));
  EXPECT_EQ(stored.value().value().origin.named,
            (TopicConfig{{"retention.ms", "5000"}, {"segment.index.bytes", "4096"}}));
}

TEST_F(EmbeddersSettings, CorruptOnesAreReportedAndDoNotPreventRecovery) {
  embed({compacted_});
  flip("d/t-0/oncelog.settings", 40);

  EXPECT_TRUE(has(output("verify", "d", 1), "oncelog.settings"));
  EXPECT_TRUE(has(output("compact", "d/t-0", 2), "oncelog.settings"));
  EXPECT_TRUE(has(output("recover", "d"), "using the default settings"));
}

}  // namespace
}  // namespace oncelog::tools
