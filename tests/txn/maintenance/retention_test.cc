// The retention decision by itself.
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

#include <gtest/gtest.h>

#include "txn/log/state/retention_rules.h"

namespace oncelog {
namespace {

constexpr std::int64_t kLargestFile = std::numeric_limits<std::int32_t>::max();

bool never(std::size_t /*index*/) {
  return false;
}

/// Sealed segments of ten offsets each, the first at 0.
std::vector<RetentionSegment> segments_of(const std::vector<std::int64_t>& sizes) {
  std::vector<RetentionSegment> out;
  for (const std::int64_t bytes : sizes)
    out.push_back({static_cast<Offset>(out.size() + 1) * 10, bytes});
  return out;
}

RetentionLimits keep_at_most(std::int64_t bytes) {
  RetentionLimits limits;
  limits.safe_end = 1000;
  limits.bytes_max = bytes;
  return limits;
}

// Three files of nearly 2^31 bytes pass 2^32: a sum of 32 bits would be small and keep everything,
// or be negative and delete everything.
TEST(Retention, H108AddsUpSizesBeyondThirtyTwoBits) {
  const auto segments = segments_of({kLargestFile, kLargestFile, kLargestFile});

  EXPECT_EQ(count_deletable(segments, 5, keep_at_most(kLargestFile * 3 + 5), never), 0U);
  EXPECT_EQ(count_deletable(segments, 5, keep_at_most(kLargestFile * 2 + 6), never), 0U);
  EXPECT_EQ(count_deletable(segments, 5, keep_at_most(kLargestFile * 2 + 5), never), 1U);
  EXPECT_EQ(count_deletable(segments, 5, keep_at_most(kLargestFile + 5), never), 2U);
  EXPECT_EQ(count_deletable(segments, 5, keep_at_most(0), never), 3U);
}

TEST(Retention, KeepsTheLimitAfterADeletionNotOnlyBeforeIt) {
  const auto segments = segments_of({100, 100, 100});

  EXPECT_EQ(count_deletable(segments, 50, keep_at_most(251), never), 0U);
  EXPECT_EQ(count_deletable(segments, 50, keep_at_most(250), never), 1U);
}

TEST(Retention, DeletesWhatIsExpiredUpToTheFirstThatIsNot) {
  const auto segments = segments_of({100, 100, 100});

  const auto old_but_the_second = [](std::size_t index) { return index != 1; };

  EXPECT_EQ(count_deletable(segments, 0, keep_at_most(-1), old_but_the_second), 1U);
}

TEST(Retention, DeletesNothingAtOrAboveTheSafeEnd) {
  const auto segments = segments_of({100, 100, 100});
  RetentionLimits limits = keep_at_most(0);
  limits.safe_end = 29;

  EXPECT_EQ(count_deletable(segments, 0, limits, never), 2U);
}

TEST(Retention, DeletesWhatLiesBelowTheLogStartWhateverThePolicy) {
  const auto segments = segments_of({100, 100, 100});
  RetentionLimits limits = keep_at_most(-1);
  limits.log_start = 25;

  EXPECT_EQ(count_deletable(segments, 0, limits, never), 2U);
}

}  // namespace
}  // namespace oncelog
