// The retention that `migrate` gives a topic, so that the target keeps what the source keeps.
#include <filesystem>
#include <string>
#include <vector>

#include "oncelog/log_settings.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/migrate/source_fixture.h"
#include "tools/cli/migrate/target_plan.h"
#include "tools/common/json.h"
#include "tools/common/metadata/topic_origin.h"
#include "tools/common/system_files.h"

namespace oncelog::tools {
namespace {

class CarriedRetention : public SourceFixture {
 protected:
  /// Stores topic t as `serve` does, with one partition for each of the broker's `defaults`.
  void serve(const TopicConfig& overrides, const std::vector<LogOptions>& defaults) const {
    TopicEntry entry{static_cast<std::int32_t>(defaults.size()), overrides};
    revise(entry, "seed");
    const auto store = Store::open({.data_dirs = {at("data")}, .background = false}).value();
    std::int32_t partition = 0;
    for (LogOptions options : defaults) {
      ASSERT_OK(apply_config(options, overrides));
      const NewLog log{{"t", partition++}, options};
      ASSERT_OK(create_logs_as(*store, {{log, origin_of(entry)}}).at(0).log);
    }
    ASSERT_OK(store->close());
    TopicFile topics;
    topics.topics["t"] = entry;
    ASSERT_OK(save_topics(system_io().value()->files(), at("data"), topics));
  }
  /// Also sets `notes_`.
  Properties target_config(const std::string& flags = "") {
    const ProgramRun done = run("migrate @data --to-files @out --dry-run --json " + flags);
    notes_ = done.errors;
    const Json report = parse_json(done.out).value();
    Properties config;
    for (const auto& [name, value] : report["topics"].items().at(0)["config"].members())
      config[name] = value.as_string();
    return config;
  }
  bool has_note(const char* part) const { return notes_.contains(part); }

  const Properties unlimited_{
      {"cleanup.policy", "delete"}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}};
  std::string notes_;
};

TEST_F(CarriedRetention, IsUnlimitedIfNobodyHasSetOne) {
  serve({}, {LogOptions()});

  EXPECT_EQ(target_config(), unlimited_);
  EXPECT_EQ(notes_, "");
}

TEST_F(CarriedRetention, IsTheBrokersDefaultThatKeepsMostAlsoInAnExport) {
  serve({{"retention.bytes", "7"}},
        {{.retention_ms = 50}, {.retention_ms = 90}, {.retention_ms = 60}});

  run("migrate @data --to-files @out");

  EXPECT_EQ(read_text_file(at("out/topics.txt")).value(),
            "--topic=t --partitions=3 --config=cleanup.policy=delete --config=retention.bytes=7 "
            "--config=retention.ms=90\n");
}

TEST_F(CarriedRetention, IncludesTheBrokersPolicyUnderWhichItDeletedNothing) {
  LogOptions compacting{.retention_ms = 50, .cleanup_delete = false, .cleanup_compact = true};
  compacting.min_compaction_lag_ms = 8;
  serve({}, {compacting});

  const Properties config = target_config();

  EXPECT_EQ(config.at("cleanup.policy"), "compact");
  EXPECT_EQ(config.at("min.compaction.lag.ms"), "8");
}

TEST_F(CarriedRetention, KeepsAllRecordsAndSaysSoIfOnePartitionHasNoSettings) {
  serve({}, {{.retention_ms = 50}, {.retention_ms = 50}});
  std::filesystem::remove(at("data/t-1/oncelog.settings"));

  EXPECT_EQ(target_config(), unlimited_);
  EXPECT_TRUE(has_note("retention.ms=-1")) << notes_;
  EXPECT_EQ(target_config("--topic-config retention.ms=5").at("retention.ms"), "5");
  EXPECT_FALSE(has_note("retention.ms")) << notes_;
}

TEST_F(CarriedRetention, IsLeftToTheTargetOnRequest) {
  serve({}, {LogOptions()});

  EXPECT_FALSE(target_config("--topic-config retention.ms=").contains("retention.ms"));
}

/// A topic that exists in a cluster with a default of 100 ms.
class ExistingTargetTopic : public ::testing::Test {
 protected:
  ExistingTargetTopic() {
    topic_.source = &source_;
    topic_.existing_partitions = 1;
    topic_.partitions.emplace_back();
    topic_.config.effective = defaults_;
  }
  Properties final_overrides(const Properties& of_source) {
    source_.config = of_source;
    topic_.add_missing_retention(defaults_);
    return topic_.settings_to_restore(topic_.protection(0));
  }

  const Properties defaults_{{"retention.ms", "100"}};
  migrate::SourceTopic source_;
  migrate::PlannedTopic topic_;
};

TEST_F(ExistingTargetTopic, GetsOnlyARetentionThatIsLongerThanTheDefault) {
  EXPECT_EQ(final_overrides({{"retention.ms", "100"}}), Properties());

  EXPECT_EQ(final_overrides({{"retention.ms", "101"}}), (Properties{{"retention.ms", "101"}}));
  EXPECT_EQ(topic_.protection(0), (Properties{{"retention.ms", "101"}}));
}

TEST_F(ExistingTargetTopic, DoesNotCompactByADefaultWhatTheSourceKeeps) {
  topic_.config.effective["cleanup.policy"] = "compact";
  const Properties of_source{{"cleanup.policy", "delete"}, {"retention.ms", "-1"}};

  EXPECT_EQ(final_overrides(of_source), of_source);
}

TEST_F(ExistingTargetTopic, KeepsItsOwnRetention) {
  topic_.config.overrides = defaults_;

  EXPECT_EQ(final_overrides({{"retention.ms", "-1"}}), Properties());
}

TEST_F(ExistingTargetTopic, ExpiresNoRecordOfACompactedSource) {
  EXPECT_EQ(final_overrides({{"cleanup.policy", "compact"}, {"retention.ms", "5"}}),
            (Properties{{"retention.ms", "-1"}}));
}

TEST_F(ExistingTargetTopic, DoesNotReturnToADefaultThatAnInterruptedRunSuspended) {
  topic_.config.overrides = topic_.config.effective = {{"retention.ms", "-1"}};
  topic_.partitions.front().progress.restore = {{"retention.ms", ""}};

  EXPECT_EQ(final_overrides({{"retention.ms", "500"}}), (Properties{{"retention.ms", "500"}}));
}

}  // namespace
}  // namespace oncelog::tools
