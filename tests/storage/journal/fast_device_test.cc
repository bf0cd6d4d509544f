// When a device counts as fast, and when its bursts end that.
#include "storage/journal/fast_device.h"

#include <cstdint>

#include <gtest/gtest.h>

namespace oncelog::test {
namespace {

class DeviceSpeed : public ::testing::Test {
 protected:
  static constexpr std::int64_t kQuickNs = 100'000;
  static constexpr std::int64_t kSecondNs = 1'000'000'000;

  void commit(std::int64_t latency_ns) {
    device_.on_commit(4096, now_ns_, now_ns_ + latency_ns);
    now_ns_ += latency_ns;
  }
  void burst(std::int64_t delayed_ns) {
    commit(kQuickNs);
    commit(delayed_ns);
    device_.on_tail(FastDevice::kBurstBytes);
  }
  /// Bursts delay commits until the mode ends. Returns the whole seconds until it is tried again.
  std::int64_t next_backoff_seconds() {
    for (int i = 0; i < 4; ++i)
      burst(8'000'000);
    std::int64_t seconds = 0;
    for (; !device_.is_fast() && seconds < 10'000; ++seconds) {
      now_ns_ += kSecondNs;
      device_.on_commit(4096, now_ns_ - kQuickNs, now_ns_);
    }
    return seconds;
  }

  FastDevice device_;
  std::int64_t now_ns_ = 0;
};

TEST_F(DeviceSpeed, IsFastOnlyWhileSomeCommitsAreQuick) {
  for (int i = 0; i < 1000; ++i)
    commit(700'000);
  EXPECT_FALSE(device_.is_fast());
  commit(kQuickNs);
  EXPECT_TRUE(device_.is_fast());
  for (int i = 0; i < 400; ++i)
    commit(700'000);
  EXPECT_FALSE(device_.is_fast());
}

TEST_F(DeviceSpeed, AllowsALargeFrameTheTimeOfItsTransfer) {
  device_.on_commit(64 << 10, 0, 500'000);
  EXPECT_FALSE(device_.is_fast());
  device_.on_commit(256 << 10, 0, 500'000);
  EXPECT_TRUE(device_.is_fast());
}

TEST_F(DeviceSpeed, StaysFastDespiteOccasionalStalls) {
  for (int i = 0; i < 100; ++i) {
    burst(i % 3 == 0 ? 50'000'000 : 1'000'000);
    ASSERT_TRUE(device_.is_fast()) << i;
  }
}

TEST_F(DeviceSpeed, IsTriedEverMoreRarelyWhileBurstsDelayCommits) {
  for (const std::int64_t seconds : {1, 4, 16, 64, 256, 1024, 1024})
    EXPECT_EQ(next_backoff_seconds(), seconds);
}

TEST_F(DeviceSpeed, ForgetsItsBackoffAfterManyHarmlessBursts) {
  EXPECT_EQ(next_backoff_seconds(), 1);
  EXPECT_EQ(next_backoff_seconds(), 4);
  for (int i = 0; i < 256; ++i)
    burst(kQuickNs);
  EXPECT_EQ(next_backoff_seconds(), 1);
}

}  // namespace
}  // namespace oncelog::test
