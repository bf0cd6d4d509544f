// The scheduler's rules, in virtual time.
#include <gtest/gtest.h>

#include "tests/storage/scheduler/simulated_volume.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kSmallCommit = 4096;

class OnAVolume : public ::testing::TestWithParam<VolumeLimits> {
 protected:
  static std::int64_t commit_limit_ns() { return GetParam().latency_ns * 7 / 2; }

  SimulatedVolume volume_{GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Limits, OnAVolume,
                         ::testing::Values(VolumeLimits{}, VolumeLimits{1'000, 16'000, 700 * kUs},
                                           VolumeLimits{2'000, 100'000, 200 * kUs},
                                           VolumeLimits{60, 1'000, 2 * kMs}));

TEST_P(OnAVolume, OneReaderAloneGetsMostOfTheBandwidth) {
  volume_.add_thread(IoClass::kReads);
  volume_.run_for(kSecond);

  volume_.run_for(kSecond);

  EXPECT_GT(volume_.share_of(IoClass::kReads), 0.9);
}

TEST_P(OnAVolume, CommitsStayFastAndReadersGetTheRest) {
  volume_.set_commit_bytes(kSmallCommit);
  for (int i = 0; i < 8; ++i)
    volume_.add_thread(IoClass::kReads);
  volume_.run_for(2 * kSecond);

  volume_.run_for(5 * kSecond);

  EXPECT_LT(volume_.commit_ns(99), commit_limit_ns());
  EXPECT_GT(volume_.share_of(IoClass::kReads), 0.55);
}

TEST_P(OnAVolume, TheWindowShrinksSoonAfterCommitsBegin) {
  volume_.set_commit_bytes(kSmallCommit);
  volume_.run_for(kSecond);
  volume_.set_commit_bytes(0);
  for (int i = 0; i < 4; ++i)
    volume_.add_thread(IoClass::kCopy);
  volume_.run_for(3 * kSecond);
  volume_.set_commit_bytes(kSmallCommit);
  volume_.run_for(kSecond / 2);

  volume_.run_for(kSecond);

  EXPECT_LT(volume_.commit_ns(99), commit_limit_ns());
}

TEST_P(OnAVolume, TheBaselineIsFoundAlthoughTheDeviceWasNeverIdle) {
  for (int i = 0; i < 4; ++i)
    volume_.add_thread(IoClass::kReads);
  volume_.run_for(2 * kSecond);
  volume_.set_commit_bytes(kSmallCommit);
  volume_.run_for(kSecond);

  volume_.run_for(2 * kSecond);

  EXPECT_LT(volume_.commit_ns(99), commit_limit_ns());
}

TEST_P(OnAVolume, NoClassStarves) {
  volume_.set_commit_bytes(kSmallCommit);
  for (int i = 0; i < 8; ++i)
    volume_.add_thread(IoClass::kReads);
  for (const IoClass kind :
       {IoClass::kTails, IoClass::kTails, IoClass::kCompaction, IoClass::kScrub})
    volume_.add_thread(kind);
  volume_.run_for(2 * kSecond);

  volume_.run_for(3 * kSecond);

  EXPECT_GT(volume_.share_of(IoClass::kScrub), 0.05);
  EXPECT_GT(volume_.share_of(IoClass::kCompaction), 0.05);
  EXPECT_GT(volume_.share_of(IoClass::kTails), 1.5 * volume_.share_of(IoClass::kReads));
  EXPECT_LT(volume_.commit_ns(99), commit_limit_ns());
}

TEST_P(OnAVolume, CommitsThatFillTheDeviceLeaveRoomForCompaction) {
  volume_.set_commit_bytes(kSmallCommit);
  volume_.add_thread(IoClass::kCompaction);
  volume_.run_for(kSecond);
  volume_.set_commit_bytes(2 << 20);
  volume_.run_for(10 * kSecond);

  volume_.run_for(5 * kSecond);

  EXPECT_GT(volume_.share_of(IoClass::kCompaction), 0.05);
  EXPECT_LT(volume_.share_of(IoClass::kCompaction), 0.5);
}

TEST_P(OnAVolume, TailsThatCommitsWaitForFillTheDeviceAndStillTakeTurns) {
  volume_.set_commit_bytes(kSmallCommit);
  for (int i = 0; i < 4; ++i)
    volume_.add_thread(IoClass::kTails, 256 << 10, 4);
  volume_.add_thread(IoClass::kReads);
  volume_.run_for(kSecond);

  volume_.run_for(kSecond);

  EXPECT_GT(volume_.share_of(IoClass::kTails) + volume_.share_of(IoClass::kReads), 0.88);
  EXPECT_GT(volume_.share_of(IoClass::kReads), 0.03);
}

TEST_P(OnAVolume, TheEstimateFindsTheBandwidth) {
  volume_.set_commit_bytes(kSmallCommit);
  volume_.run_for(kSecond / 4);
  volume_.set_commit_bytes(2 << 20);

  volume_.run_for(3 * kSecond);

  EXPECT_NEAR(static_cast<double>(volume_.cost().bytes_per_second) / 1e6 /
                  static_cast<double>(GetParam().megabytes_per_second),
              1, 0.15);
}

TEST(IoAdmission, OnlyAReaderThatHasTheDeviceToItselfMayReadAhead) {
  CommitLatency commits;
  DeviceCostMeter meter;
  IoAdmission admission(commits, meter);
  const auto may_read_ahead = [&](std::int64_t ms) {
    return admission.grant_read_ahead(ms * kMs) > 0;
  };

  commits.record(999 * kMs, 1'000 * kMs);
  EXPECT_FALSE(may_read_ahead(1'000));
  EXPECT_TRUE(may_read_ahead(1'020));

  for (std::int64_t ms = 1'100; ms <= 2'000; ms += 100) {
    commits.record((ms - 1) * kMs, ms * kMs);
    EXPECT_FALSE(may_read_ahead(ms));
  }
  EXPECT_FALSE(may_read_ahead(2'900));
  EXPECT_TRUE(may_read_ahead(3'000));

  static_cast<void>(admission.add(IoClass::kScrub, 4096, 3'000 * kMs));
  EXPECT_FALSE(may_read_ahead(3'010));
}

TEST(IoAdmission, MaintenancePausesIfItsSmallestRequestIsTooSlow) {
  SimulatedVolume volume({10, 3'000, 200 * kUs});
  volume.set_commit_bytes(512);
  volume.add_thread(IoClass::kScrub);
  volume.run_for(2 * kSecond);

  volume.run_for(2 * kSecond);

  EXPECT_LT(volume.commit_ns(90), kMs);
  EXPECT_GT(volume.share_of(IoClass::kScrub), 0.15);
  EXPECT_LT(volume.share_of(IoClass::kScrub), 0.6);
}

TEST(IoAdmission, PiecesOnAHardDiskAreWorthTheirSeeks) {
  SimulatedVolume disk({150, 100'000, 0, 8 * kMs});
  disk.set_commit_bytes(kSmallCommit);
  for (int i = 0; i < 4; ++i)
    disk.add_thread(IoClass::kTails);
  disk.run_for(10 * kSecond);

  disk.run_for(5 * kSecond);

  EXPECT_LT(disk.commit_ns(99), 30 * kMs);
  EXPECT_GT(disk.share_of(IoClass::kTails), 0.2) << "pieces of 64 KiB would get 0.03";
}

TEST(IoAdmission, ARequestThatNeverEndsDoesNotBlockTheOthers) {
  CommitLatency commits;
  DeviceCostMeter meter;
  IoAdmission admission(commits, meter);
  ASSERT_TRUE(admission.try_start(admission.add(IoClass::kScrub, 8 << 20, kSecond), kSecond));
  const auto read = admission.add(IoClass::kReads, 4096, kSecond);

  EXPECT_FALSE(admission.try_start(read, kSecond + kMs));
  ASSERT_TRUE(admission.try_start(read, kSecond + IoAdmission::kLeaseNs));

  admission.finish(read, 100, 2 * kSecond);
  const IoClassCounts& counts = admission.counts().at(static_cast<std::size_t>(IoClass::kReads));
  EXPECT_EQ(counts.bytes, 100U);
  EXPECT_EQ(counts.requests, 1U);
  EXPECT_EQ(counts.wait_ns, static_cast<std::uint64_t>(IoAdmission::kLeaseNs));
}

TEST(IoAdmission, AThreadThatMissesItsTurnDoesNotBlockTheOthers) {
  CommitLatency commits;
  DeviceCostMeter meter;
  IoAdmission admission(commits, meter);
  static_cast<void>(admission.add(IoClass::kScrub, 4096, kSecond));
  const auto read = admission.add(IoClass::kReads, 4096, kSecond);

  EXPECT_FALSE(admission.try_start(read, kSecond));
  EXPECT_TRUE(admission.try_start(read, kSecond + IoAdmission::kAbsenceNs));
}

}  // namespace
}  // namespace oncelog::testing
