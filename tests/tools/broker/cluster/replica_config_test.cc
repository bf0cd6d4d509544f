// The options of a replica under stored settings that are invalid or conflict.
#include "tools/broker/settings/replica_config.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tools/broker/net/event_log.h"

namespace oncelog::tools::broker {
namespace {

class StoredDefaults : public ::testing::Test {
 protected:
  bool store(const std::string& resource, const TopicConfig& settings) {
    image_.broker_configs[resource] = settings;
    return config_.update(image_);
  }
  LogOptions options_of(const TopicConfig& overrides, const std::string& name = "t") {
    ClusterTopic topic;
    topic.config = overrides;
    lines_.clear();
    return config_.log_options(name, topic);
  }

  BrokerOptions options_;
  ClusterMetadata image_;
  ReplicaConfig config_{options_};
  std::string lines_;
  CapturedEventLog captured_{[this](const std::string& line) { lines_ += line; }};
};

TEST_F(StoredDefaults, KeepAllRecordsAndAreReportedWhileOneIsInvalid) {
  for (const auto& [name, value] : {std::pair{"log.retention.ms", "730d"},
                                    {"log.retention.ms", "0"},
                                    {"log.retention.hours", "8760"},
                                    {"log.cleanup.policy", "compacted"},
                                    {"log.cleaner.min.compaction.lag.ms", "1h"}}) {
    SCOPED_TRACE(name);
    EXPECT_TRUE(store("", {{name, value}}));
    const LogOptions held = options_of({{"retention.bytes", "5"}, {"max.message.bytes", "77"}});
    EXPECT_EQ(stored_config(held), stored_config({.message_bytes_max = 77,
                                                  .retention_ms = -1,
                                                  .min_compaction_lag_ms = kUnlimited}));
    EXPECT_NE(lines_.find(name), std::string::npos) << lines_;

    EXPECT_TRUE(store("", {}));
    EXPECT_EQ(stored_config(options_of({})), stored_config({.retention_ms = 604'800'000}));
  }
}

TEST_F(StoredDefaults, ThatAreInvalidYieldOnlyToAValueOfHigherPrecedence) {
  const std::string node = std::to_string(options_.node_id);
  store("", {{"log.retention.ms", "730d"}});
  EXPECT_EQ(options_of({{"retention.ms", "5"}}).retention_ms, 5);
  store(node, {{"log.retention.ms", "6"}, {"log.retention.hours", "1"}});
  EXPECT_EQ(options_of({}).retention_ms, 6);
  store(node, {{"log.retention.ms", "730d"}});
  store("", {{"log.retention.ms", "7"}});
  EXPECT_EQ(options_of({}).retention_ms, -1);
}

TEST_F(StoredDefaults, ThatAreInvalidDoNotStopTheCompactionOfInternalTopics) {
  store("", {{"log.retention.ms", "730d"}});
  EXPECT_EQ(options_of({}, "__consumer_offsets").min_compaction_lag_ms, 0);
}

TEST_F(StoredDefaults, ThatConflictWithOneSettingLeaveTheOthersInForce) {
  store("", {{"log.cleaner.min.compaction.lag.ms", "100"}});
  const LogOptions found = options_of({{"cleanup.policy", "compact,delete"},
                                       {"max.compaction.lag.ms", "9"},
                                       {"retention.ms", "5"}});
  EXPECT_EQ(stored_config(found), stored_config({.retention_ms = 5,
                                                 .cleanup_compact = true,
                                                 .min_compaction_lag_ms = 100,
                                                 .max_compaction_lag_ms = 100}));
  EXPECT_NE(lines_.find("max.compaction.lag.ms (9)"), std::string::npos) << lines_;
}

}  // namespace
}  // namespace oncelog::tools::broker
