// The size of background work, by the device, the load and the lateness.
#include "storage/journal/background_pace.h"

#include <cstdint>

#include <gtest/gtest.h>

namespace oncelog::test {
namespace {

class PieceSize : public ::testing::Test {
 protected:
  static constexpr std::int64_t kQuickNs = 100'000;
  static constexpr std::int64_t kLargeBytes = 256 << 10;

  void commit(int count, std::int64_t bytes, std::int64_t latency_ns, std::int64_t gap_ns = 0) {
    for (int i = 0; i < count; ++i) {
      pace_.on_commit(bytes, now_ns_, now_ns_ + latency_ns, has_queue_);
      now_ns_ += latency_ns + gap_ns;
    }
    pace_.update({}, 0);
  }

  BackgroundPace pace_;
  std::int64_t now_ns_ = 0;
  bool has_queue_ = false;
};

TEST_F(PieceSize, IsSmallForAllKindsOfWorkUnderAModerateLoad) {
  commit(1000, 4096, kQuickNs);
  EXPECT_EQ(pace_.piece_bytes(), 64 << 10);
  EXPECT_LE(pace_.zero_fill_bytes(), 128 << 10);
  EXPECT_EQ(pace_.share_of(8), 1U);
}

TEST_F(PieceSize, StaysLargeWhereRequestsAreScarce) {
  commit(1000, 4096, 700'000);
  EXPECT_EQ(pace_.piece_bytes(), kLargeBytes);
  EXPECT_EQ(pace_.zero_fill_bytes(), 1 << 20);
  EXPECT_EQ(pace_.share_of(8), 8U);

  commit(1000, 4096, 8'000'000);
  pace_.update({.request_ns = 8'000'000}, 0);
  EXPECT_GT(pace_.piece_bytes(), 1'900'000);
}

TEST_F(PieceSize, GrowsAndShrinksWithTheLoad) {
  commit(1000, 16'000, 2 * kQuickNs);
  EXPECT_NEAR(static_cast<double>(pace_.piece_bytes()), 128'000, 1000);
  commit(100, 64'000, 3 * kQuickNs);
  EXPECT_EQ(pace_.piece_bytes(), BackgroundPace::kBurstBytes);
  commit(100, 4096, kQuickNs);
  EXPECT_TRUE(pace_.is_small());
}

TEST_F(PieceSize, ReachesBurstsAlthoughPacedTailsDelayEveryFrame) {
  commit(1000, 70'000, 5 * kQuickNs);
  EXPECT_TRUE(pace_.is_burst());
}

TEST_F(PieceSize, IsNoBurstIfCreditsHideTheTransferOfLargeFrames) {
  commit(1000, 290'000, 750'000);
  EXPECT_FALSE(pace_.is_burst());
}

TEST_F(PieceSize, SoonStopsBeingABurstOnceTheDeviceIsThrottled) {
  commit(1000, 500'000, 500'000);
  ASSERT_TRUE(pace_.is_burst());
  commit(100, 500'000, 5'000'000);
  EXPECT_FALSE(pace_.is_burst());
}

TEST_F(PieceSize, GrowsWithTheLateness) {
  commit(1000, 4096, kQuickNs);
  pace_.update({}, 0.5);
  EXPECT_EQ(pace_.piece_bytes(), kLargeBytes / 2);
  pace_.update({}, 1);
  EXPECT_TRUE(pace_.is_burst());
}

TEST_F(PieceSize, IsSmallForLargeFramesThatAreRare) {
  commit(1000, 64'000, 2 * kQuickNs, 5'000'000);
  EXPECT_TRUE(pace_.is_small());
}

TEST_F(PieceSize, IsLargeForALoneCallerUntilAppendsQueue) {
  commit(1000, 0, kQuickNs, 10 * kQuickNs);
  EXPECT_TRUE(pace_.is_small());
  commit(1000, 0, 2 * kQuickNs);
  EXPECT_TRUE(pace_.is_burst());
  EXPECT_EQ(pace_.early_bytes(), 0);
  has_queue_ = true;
  commit(1, 0, kQuickNs);
  EXPECT_TRUE(pace_.is_small());
}

TEST_F(PieceSize, OfEarlyWritesGrowsWithTheLoadUntilTheyStop) {
  commit(1000, 16'000, 700'000);
  const auto early_bytes = [this](std::int64_t request_ns, std::int64_t megabytes) {
    pace_.update({.request_ns = request_ns, .used_bytes_per_second = megabytes * 1'000'000}, 0);
    return pace_.early_bytes();
  };

  EXPECT_GT(early_bytes(600'000, 40), 0);
  EXPECT_LE(early_bytes(600'000, 40), 64 << 10);
  EXPECT_GT(early_bytes(600'000, 70), 128 << 10);
  EXPECT_EQ(early_bytes(600'000, 90), 0);
  EXPECT_EQ(early_bytes(8'000'000, 1), 0);
}

TEST_F(PieceSize, IgnoresOneStall) {
  commit(1000, 4096, kQuickNs);
  commit(1, 4096, 100'000'000);
  commit(2, 1 << 20, 3'000'000);
  EXPECT_LT(pace_.piece_bytes(), kLargeBytes / 2);
}

TEST_F(PieceSize, IsNeverABurstOnAQuickButNarrowDevice) {
  for (const std::int64_t bytes : {8'000, 64'000}) {
    commit(1000, bytes, kQuickNs + bytes * 2 * 8);  // two copies at 125 MB/s
    pace_.update({}, 1);
    EXPECT_EQ(pace_.piece_bytes(), kLargeBytes) << bytes;
  }
}

}  // namespace
}  // namespace oncelog::test
