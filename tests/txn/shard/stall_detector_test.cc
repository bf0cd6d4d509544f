// The longest iteration of a loop, and the warning about it.
#include "oncelog/stall_detector.h"

#include <cstdint>
#include <string>

#include <gtest/gtest.h>

namespace oncelog::testing {
namespace {

TEST(StallDetector, RemembersAnIterationUntilTheNextWindowEnds) {
  StallDetector detector;
  detector.record(70, 0);
  detector.record(10, 1);
  EXPECT_EQ(detector.longest_ns(StallDetector::kWindowNs), 70);
  detector.record(20, StallDetector::kWindowNs);
  EXPECT_EQ(detector.longest_ns(2 * StallDetector::kWindowNs - 1), 70);
  EXPECT_EQ(detector.longest_ns(2 * StallDetector::kWindowNs), 20);
  EXPECT_EQ(detector.longest_ns(3 * StallDetector::kWindowNs), 0);
}

TEST(StallDetector, WarnsOnceInAWindow) {
  StallDetector detector;
  EXPECT_FALSE(detector.record(StallDetector::kWarningNs - 1, 0));
  EXPECT_NE(detector.record(300'000'000, 1).value_or("").find(" 300 ms "), std::string::npos);
  EXPECT_FALSE(detector.record(400'000'000, 2));
  EXPECT_TRUE(detector.record(StallDetector::kWarningNs, StallDetector::kWindowNs));
}

TEST(StallDetector, CountsWorkButNotWaiting) {
  constexpr std::int64_t kWorkNs = 3'000'000;
  StallDetector detector;
  StallDetector::Start begun = StallDetector::begin();
  begun.monotonic_ns -= StallDetector::kWindowNs;
  while (StallDetector::begin().cpu_ns - begun.cpu_ns < kWorkNs) {
  }
  detector.end(begun);
  EXPECT_GE(detector.longest_ns(), kWorkNs);
  EXPECT_LT(detector.longest_ns(), StallDetector::kWindowNs);
}

}  // namespace
}  // namespace oncelog::testing
