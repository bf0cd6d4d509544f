// The admission rules of the slow disk, in virtual time.
#include "tools/bench/host/disk_model.h"

#include <cstdint>

#include <gtest/gtest.h>

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kModelMs = 1'000'000;
constexpr std::int64_t kCloudLatencyNs = 700'000;

/// Submits `count` requests at once, and returns the completion time of the last.
std::int64_t admit_all(DiskModel& model, std::int64_t now_ns, int count, std::int64_t bytes) {
  std::int64_t done_ns = 0;
  for (int i = 0; i < count; ++i)
    done_ns = model.admit(now_ns, i * bytes, bytes);
  return done_ns;
}

TEST(DiskModel, WithoutLimitsRequestsTakeNoTime) {
  DiskModel model({});
  EXPECT_EQ(admit_all(model, 5, 1000, 1 << 20), 5);
}

TEST(DiskModel, RequestsWithinTheBurstAllowanceOverlap) {
  DiskModel model(kCloudVolumeLimits);
  EXPECT_EQ(admit_all(model, 0, 60, 4096), kCloudLatencyNs);  // 20 ms of 3,000 IOPS
  EXPECT_GT(model.admit(0, 0, 4096), kCloudLatencyNs);
}

TEST(DiskModel, IopsLimitSmallRequests) {
  DiskModel model(kCloudVolumeLimits);
  const std::int64_t done_ns = admit_all(model, 0, 3000, 4096);
  EXPECT_LE(done_ns, 980 * kModelMs + kCloudLatencyNs);
  EXPECT_GE(done_ns, 980 * kModelMs + kCloudLatencyNs - 3000);  // rounding, 1 ns per request
}

TEST(DiskModel, BandwidthLimitsLargeRequests) {
  DiskModel model(kCloudVolumeLimits);
  EXPECT_EQ(admit_all(model, 0, 1000, 125'000), 980 * kModelMs + kCloudLatencyNs);
}

TEST(DiskModel, Each256KibCountAsOneIo) {
  const auto time_of = [](std::int64_t bytes) {
    return DiskModel({.iops = 10}).admit(0, 0, bytes) + 20 * kModelMs;
  };
  EXPECT_EQ(time_of(1), 100 * kModelMs);
  EXPECT_EQ(time_of(256 << 10), 100 * kModelMs);
  EXPECT_EQ(time_of((256 << 10) + 1), 200 * kModelMs);
  EXPECT_EQ(time_of(1 << 20), 400 * kModelMs);
}

TEST(DiskModel, ASmallRequestWaitsForEarlierLargeOnes) {
  DiskModel model(kCloudVolumeLimits);
  const std::int64_t backlog_ns = admit_all(model, 0, 100, 250'000);
  EXPECT_EQ(model.admit(kModelMs, 0, 1250), backlog_ns + 10'000);
}

TEST(DiskModel, IdleTimeRefillsOnlyTheBurstAllowance) {
  DiskModel model(kCloudVolumeLimits);
  admit_all(model, 0, 100, 250'000);
  const std::int64_t later_ns = 3'600'000 * kModelMs;
  EXPECT_EQ(admit_all(model, later_ns, 11, 250'000), later_ns + 2 * kModelMs + kCloudLatencyNs);
}

TEST(DiskModel, AHardDiskSeeksUnlessTheRequestIsSequential) {
  DiskModel model({DiskLimits::Kind::kHardDisk, 100, 100, 0});
  EXPECT_EQ(model.admit(0, 0, 100'000), 11 * kModelMs);
  EXPECT_EQ(model.admit(0, 100'000, 100'000), 12 * kModelMs);
  EXPECT_EQ(model.admit(0, 0, 100'000), 23 * kModelMs);
  EXPECT_EQ(model.admit(1000 * kModelMs, 0, 100'000), 1011 * kModelMs);  // no burst allowance
}

TEST(DiskModel, AccessTimeIncludesTheSeekOfAHardDisk) {
  EXPECT_DOUBLE_EQ(kCloudVolumeLimits.access_us(), 700);
  EXPECT_DOUBLE_EQ((DiskLimits{DiskLimits::Kind::kHardDisk, 0, 100, 4000}.access_us()), 14'000);
}

}  // namespace
}  // namespace oncelog::tools::bench
