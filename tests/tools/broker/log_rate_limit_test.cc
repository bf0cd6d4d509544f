// The rate limit that the broker's event logs share.
#include "tools/broker/net/log_rate_limit.h"

#include <gtest/gtest.h>

namespace oncelog::tools::broker {
namespace {

constexpr LogRateLimit::Limits kLimits{
    .window_ms = 100, .lines_per_window = 3, .lines_per_source = 2};

TEST(LogRateLimit, LeavesRoomForOtherSources) {
  LogRateLimit limit(kLimits);
  EXPECT_TRUE(limit.admit(0, "a"));
  EXPECT_TRUE(limit.admit(0, "a"));
  EXPECT_FALSE(limit.admit(0, "a"));
  EXPECT_TRUE(limit.admit(0, "b"));
  EXPECT_FALSE(limit.admit(0, "c"));
  EXPECT_EQ(limit.take_suppressed_text("denial"), "; 2 earlier denials were not logged");
  EXPECT_EQ(limit.take_suppressed_text("denial"), "");
}

TEST(LogRateLimit, DoesNotChargeASourceForARepeatedSubject) {
  LogRateLimit limit(kLimits);
  EXPECT_TRUE(limit.admit(0, "a", "read"));
  EXPECT_FALSE(limit.admit(0, "a", "read"));
  EXPECT_TRUE(limit.admit(0, "a", "write"));
  EXPECT_EQ(limit.take_suppressed_text("denial"), "; 1 earlier denial was not logged");
}

TEST(LogRateLimit, StartsANewWindowWhenItEndsOrTheClockGoesBack) {
  LogRateLimit limit(kLimits);
  EXPECT_TRUE(limit.admit(1000, "a", "read"));
  EXPECT_FALSE(limit.admit(1099, "a", "read"));
  EXPECT_TRUE(limit.admit(1100, "a", "read"));
  EXPECT_TRUE(limit.admit(500, "a", "read"));
  EXPECT_FALSE(limit.admit(599, "a", "read"));
}

}  // namespace
}  // namespace oncelog::tools::broker
