// The target's limits at their boundaries.
#include <tuple>

#include <gtest/gtest.h>

#include "tools/migrate/topic_rules.h"

namespace oncelog::tools::migrate {
namespace {

constexpr RecordStatistics kSample{.records = 2,
                                   .bytes = 500,
                                   .stored_bytes = 600,
                                   .largest_bytes = 300,
                                   .largest_stored_bytes = 300,
                                   .keyless = 1,
                                   .oldest = 900,
                                   .newest = 1050};

TEST(MigrationLimits, ApplyExactlyAtTheirBoundaries) {
  for (const auto& [name, accepted, refused] : {std::tuple{"max.message.bytes", "300", "299"},
                                                {"segment.bytes", "300", "299"},
                                                {"retention.ms", "100", "99"},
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

TEST(MigrationLimits, SuspendOnlySettingsThatCouldRemoveRecordsSoon) {
  EXPECT_TRUE(overrides_during_copy(topic_defaults_of({}), kSample, 1000).empty());
  EXPECT_EQ(overrides_during_copy({{"retention.ms", "5000"}}, kSample, 1000).at("retention.ms"),
            "-1");
  EXPECT_TRUE(overrides_during_copy({{"cleanup.policy", "compact"}}, kSample, 1000)
                  .contains("min.compaction.lag.ms"));
}

}  // namespace
}  // namespace oncelog::tools::migrate
