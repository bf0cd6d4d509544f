// A single node chooses among the copies of a topic's settings, and keeps them current.
#include <gtest/gtest.h>

#include "oncelog/log_settings.h"

#include "tests/tools/broker/alternating_store.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker::settings_copies {
namespace {

constexpr std::int64_t kWeekMs = 604'800'000;
constexpr std::int32_t kPartitions = 4;

class SettingsCopies : public ::testing::Test, protected AlternatingStore {
 protected:
  void create(const TopicConfig& config, std::int64_t default_ms = kWeekMs) {
    ASSERT_OK(serve(default_ms));
    create_topic(config, kPartitions);
    for (const auto& partition : sim().broker().topics().all().at("t").partitions)
      directories_.push_back(partition->log->directory());
  }
  /// The shortest of the online partitions.
  static std::int64_t retention_in(Store& store) {
    std::uint64_t shortest = UINT64_MAX;
    for (std::int32_t i = 0; i < kPartitions; ++i) {
      if (const auto log = store.find_log({"t", i}); log.ok())
        shortest = std::min(shortest, static_cast<std::uint64_t>((*log)->options().retention_ms));
    }
    return static_cast<std::int64_t>(shortest);
  }
  std::int64_t served_retention(std::int64_t default_ms = kWeekMs, bool has_both_disks = true) {
    EXPECT_OK(serve(default_ms, has_both_disks));
    const std::int64_t retention_ms = retention_in(sim().broker().store());
    stop_serving();
    return retention_ms;
  }
  std::int64_t programs_retention(const TopicConfig& config = {}) {
    const Backend backend = open_backend({{"t", kPartitions, config}}).value();
    const std::int64_t retention_ms = retention_in(*backend.store);
    EXPECT_OK(backend.close());
    return retention_ms;
  }
  void alter_and_stop(const std::optional<std::string>& retention_ms) {
    EXPECT_TRUE(alter("retention.ms", retention_ms));
    stop_serving();
  }
  /// Replaces the files of the logs, as release 0.1.5 would.
  void store_without_origin(std::int64_t retention_ms, std::string_view version = "version=1") {
    const StateFile file{.name = "oncelog.settings", .version_line = version};
    for (const std::string& directory : directories_)
      ASSERT_OK(file.save(process()->files(), directory, text("retention.ms={}", retention_ms)));
  }

  std::vector<std::string> directories_;
};

TEST_F(SettingsCopies, ReplacingOtherOverridesKeepsAnEmbeddersRecords) {
  const auto replace_with = [this](const std::string& name) {
    constexpr std::int16_t kAlterConfigsKey = 33;
    AlterConfigsRequest request;
    request.resources.push_back({2, "t", {{name, "900000000"}}});
    const auto response = SimClient(sim()).call<AlterConfigsResponse>(kAlterConfigsKey, 1, request);
    EXPECT_EQ(response.results.at(0).error, KafkaError::kNone);
    return retention_in(sim().broker().store());
  };
  programs_retention();
  ASSERT_OK(serve(kWeekMs));

  EXPECT_EQ(replace_with("segment.bytes"), -1);
  EXPECT_EQ(replace_with("retention.ms"), 900'000'000);
}

TEST_F(SettingsCopies, TheLaterOneWinsInBothDirections) {
  create({{"retention.ms", "50"}});
  stop_serving();
  for (const std::int64_t retention_ms : {std::int64_t{-1}, kWeekMs}) {
    programs_retention({{"retention.ms", std::to_string(retention_ms)}});
    EXPECT_EQ(served_retention(9), retention_ms);
  }
}

TEST_F(SettingsCopies, ABrokersDefaultDoesNotReachAProgramsTopic) {
  programs_retention();
  EXPECT_EQ(served_retention(9), -1);
  EXPECT_EQ(programs_retention(), -1);
}

TEST_F(SettingsCopies, ALaterDefaultDoesNotReachAProgramsTopicThatHasLostAnotherOverride) {
  programs_retention({{"min.compaction.lag.ms", "5"}});
  ASSERT_OK(serve(-1));
  EXPECT_TRUE(alter("min.compaction.lag.ms", std::nullopt));
  stop_serving();
  EXPECT_EQ(served_retention(9), -1);
}

TEST_F(SettingsCopies, ADefaultEndsWithTheFirstStartThatSetsNone) {
  create({}, kWeekMs);
  stop_serving();
  sim().options().topic_defaults.clear();
  ASSERT_OK(sim().start());
  EXPECT_EQ(retention_in(sim().broker().store()), -1);
}

TEST_F(SettingsCopies, AnUnlimitedRetentionInAnOldFileOutlastsAStartWithoutADefault) {
  create({});
  stop_serving();
  store_without_origin(-1);
  EXPECT_EQ(served_retention(-1), -1);
  EXPECT_EQ(served_retention(9), -1);
}

TEST_F(SettingsCopies, AnOutdatedTopicsFileLosesToTheLogs) {
  create({{"retention.ms", "50"}});
  fill("/a/*tmp*topics");
  alter_and_stop("60");
  faults().clear();
  EXPECT_EQ(served_retention(9, false), 60);
}

TEST_F(SettingsCopies, AProgramSeesAChangeThatAnOfflineLogMissed) {
  create({{"retention.ms", "50"}});
  stop_serving();
  ASSERT_OK(serve(9, false));
  alter_and_stop("60");
  EXPECT_EQ(programs_retention(), 60);
}

TEST_F(SettingsCopies, AFailedChangeIsReportedAndRepeated) {
  create({{"retention.ms", "50"}});
  fill("/a/*tmp*topics");
  fill("/a/*tmp*settings");
  EXPECT_FALSE(alter("retention.ms", "60"));
  faults().clear();
  sim().run_for(6000);
  sim().end_process();
  EXPECT_EQ(load_topics(process()->files(), "/a").value().topics.at("t").config.at("retention.ms"),
            "60");
  EXPECT_EQ(programs_retention(), 60);
}

TEST_F(SettingsCopies, OnlyAShorterRetentionSucceedsIfAllDisksAreFull) {
  create({{"retention.ms", "50"}});
  fill("*tmp*topics");
  fill("*tmp*settings");
  EXPECT_FALSE(alter("retention.ms", "60"));
  EXPECT_TRUE(alter("retention.ms", "40"));
  EXPECT_EQ(retention_in(sim().broker().store()), 40);
  faults().clear();
  sim().run_for(6000);
  sim().end_process();
  EXPECT_EQ(programs_retention(), 40);
}

TEST_F(SettingsCopies, TheLibrarysDefaultInAnOldFileIsNotNamed) {
  create({});
  stop_serving();
  store_without_origin(kWeekMs);
  EXPECT_EQ(served_retention(9), 9);
}

TEST_F(SettingsCopies, AnUnchangedDefaultInAnOldFileIsNotNamed) {
  create({}, 50);
  stop_serving();
  store_without_origin(50);
  EXPECT_EQ(served_retention(50), 50);
  EXPECT_EQ(served_retention(9), 9);
}

TEST_F(SettingsCopies, ALongerValueInAnOldFileIsAMinimumUntilItIsSettled) {
  create({}, 50);
  stop_serving();
  store_without_origin(50);
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(served_retention(9), 50);
  EXPECT_NE(::testing::internal::GetCapturedStderr().find("settings_kept"), std::string::npos);
  EXPECT_EQ(served_retention(70), 70);
  ASSERT_OK(serve(9));
  alter_and_stop(std::nullopt);
  EXPECT_EQ(served_retention(9), 9);
}

TEST_F(SettingsCopies, AForkBetweenRetentionAndCompactionRemovesNothing) {
  create({{"retention.ms", "50"}});
  stop_serving();
  ASSERT_OK(serve(9, false));
  alter_and_stop("40");
  programs_retention({{"cleanup.policy", "compact"}});
  ASSERT_OK(serve(9));
  for (const auto& partition : sim().broker().topics().all().at("t").partitions)
    EXPECT_FALSE(keeps_more_records({.retention_ms = -1}, partition->log->options()));
}

TEST_F(SettingsCopies, AnUnknownVersionStopsTheStart) {
  create({});
  stop_serving();
  store_without_origin(50, "version=3");
  EXPECT_ERROR(ErrorCode::kUnsupportedFormat, serve(9));
}

}  // namespace
}  // namespace oncelog::tools::broker::settings_copies
