// The target's limits at their boundaries.
#include <algorithm>
#include <string>
#include <tuple>

#include <gtest/gtest.h>

#include "tools/cli/migrate/group_checks.h"
#include "tools/cli/migrate/send_window.h"
#include "tools/cli/migrate/topic_rules.h"

namespace oncelog::tools::migrate {
namespace {

constexpr RecordStatistics kSample{.records = 2,
                                   .bytes = 500,
                                   .stored_bytes = 600,
                                   .largest_bytes = 300,
                                   .keyless = 1,
                                   .oldest = 900,
                                   .newest = 1050};

TEST(MigrationLimits, ApplyExactlyAtTheirBoundaries) {
  for (const auto& [name, accepted, refused] : {std::tuple{"retention.ms", "100", "99"},
                                                {"retention.ms", "-1", "0"},
                                                {"retention.bytes", "500", "499"},
                                                {"cleanup.policy", "delete", "delete,compact"},
                                                {"message.timestamp.before.max.ms", "100", "99"},
                                                {"message.timestamp.after.max.ms", "50", "49"}}) {
    EXPECT_TRUE(violated_limits({{name, accepted}}, kSample, 1000).empty()) << name;
    EXPECT_TRUE(violated_limits({{name, refused}}, kSample, 1000).at(0).starts_with(name));
    EXPECT_TRUE(violated_limits({{name, refused}}, {}, 1000).empty()) << name;
  }
}

TEST(MigrationLimits, AssumeNoRetentionThatTheBrokerDidNotReport) {
  EXPECT_TRUE(topic_defaults_of({}).empty());
  EXPECT_EQ(topic_defaults_of({{"log.retention.hours", "2"}}).at("retention.ms"), "7200000");
  EXPECT_EQ(topic_defaults_of({{"log.retention.hours", "2"}, {"log.retention.ms", "-1"}})
                .at("retention.ms"),
            "-1");
}

TEST(MigrationLimits, NameGroupsThatTheTargetWouldRejectOrRename) {
  ClusterLimits limits;
  limits.offsets_batch_bytes = 1000;
  limits.offset_metadata_bytes = 4;
  const auto obstacle = [&](const std::string& group, const char* metadata) {
    return obstacle_to_storing(group, {{{"t", 0}, {5, metadata}}}, limits);
  };

  EXPECT_EQ(obstacle(" gr\xC3\xBC\n", "four"), "");
  EXPECT_TRUE(obstacle("g", "five!").starts_with("offset.metadata.max.bytes=4"));
  EXPECT_TRUE(obstacle(std::string("g\0h", 3), "").ends_with("NUL byte in its id"));
  EXPECT_TRUE(obstacle("\xFF", "").ends_with("UTF-8"));
  EXPECT_TRUE(obstacle("g", "\xFF").ends_with("UTF-8"));
  EXPECT_TRUE(obstacle(std::string(1000, 'g'), "").ends_with("accepts 1000"));
}

TEST(SendWindow, DrainsWellWithinTheTimeoutUnderAQuotaThatAdmitsABurst) {
  constexpr std::int64_t kTimeoutMs = 60'000;
  for (const std::int64_t bytes_per_ms : {10, 300, 5000}) {
    SendWindow window(kTimeoutMs, SendWindow::kBytesMax);
    std::int64_t burst = 10'000 * bytes_per_ms;
    std::int64_t slowest_ms = 0;
    for (std::int64_t now_ms = 0; now_ms < 10 * kTimeoutMs;) {
      const std::int64_t bytes = window.bytes();
      const std::int64_t unthrottled = std::min(burst, bytes);
      burst -= unthrottled;
      const std::int64_t drain_ms = 1 + (bytes - unthrottled) / bytes_per_ms;
      slowest_ms = std::max(slowest_ms, drain_ms);
      window.add_delivered(bytes, now_ms += drain_ms);
    }
    EXPECT_LT(slowest_ms, kTimeoutMs / 4) << bytes_per_ms;
    EXPECT_GT(window.bytes(), SendWindow::kBytesMin) << bytes_per_ms;
  }
}

TEST(SendWindow, ReachesItsFullSizeInAFewRoundTripsWithoutAQuota) {
  SendWindow window(60'000, SendWindow::kBytesMax);
  for (std::int64_t round_trip = 0; round_trip < 15; ++round_trip)
    window.add_delivered(window.bytes(), round_trip);

  EXPECT_EQ(window.bytes(), SendWindow::kBytesMax);
}

TEST(MigrationLimits, SuspendOnlySettingsThatCouldRemoveRecordsSoon) {
  EXPECT_TRUE(overrides_during_copy(topic_defaults_of({}), kSample, 1000).empty());
  EXPECT_EQ(overrides_during_copy({{"retention.ms", "5000"}}, kSample, 1000).at("retention.ms"),
            "-1");
  EXPECT_TRUE(overrides_during_copy({{"cleanup.policy", "compact"}}, kSample, 1000)
                  .contains("min.compaction.lag.ms"));
}

}  // namespace
}  // namespace oncelog::tools::migrate
