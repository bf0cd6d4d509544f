// Two replicas that turn tiered storage off, and on again, at different times.
#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing::switch_record {
namespace {

LogOptions on() {
  LogOptions options = tiered_options();
  options.visibility = Visibility::kEmbedder;
  options.remote_delete_on_disable = true;
  return options;
}

LogOptions held() {
  LogOptions options = on();
  options.remote_copy_disable = true;
  return options;
}

LogOptions off() {
  LogOptions options = on();
  options.remote_storage_enable = false;
  return options;
}

/// Offsets 0 to 3 are in the bucket and on both disks. The follower has not read the manifest.
class SwitchRecord : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(leader_.log->assign_leader_epoch(1));
    leader_.append_segments(2);
    follower_.follow(leader_, 4);
    follower_.roll();
    ASSERT_OK(leader_.log->sync_remote());
  }
  void set_both(const LogOptions& options) const {
    ASSERT_OK(leader_.log->set_options(options));
    ASSERT_OK(follower_.log->set_options(options));
  }
  Offset start_after_retention() {
    follower_.tier();
    return follower_.log->offsets().local_start;
  }
  std::int64_t record_switch() const {
    EXPECT_OK(leader_.log->set_options(off()));
    EXPECT_OK(leader_.log->sync_remote());
    return leader_.log->remote_state().switch_serial;
  }
  std::size_t segments_after(const TieringConsent& consent) const {
    leader_.log->set_tiering_consent(consent);
    EXPECT_OK(leader_.log->sync_remote());
    return count_objects(*bucket_, ".log");
  }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode leader_{bucket_, on()};
  TieredNode follower_{bucket_, on()};
};

TEST_F(SwitchRecord, AFollowerDoesNotTrustTheManifestFromBeforeTheSwitch) {
  set_both(held());
  set_both(off());
  ASSERT_OK(follower_.log->set_options(on()));
  follower_.tier();

  ASSERT_OK(leader_.log->sync_remote());

  EXPECT_EQ(count_objects(*bucket_, ".log"), 0U);
  EXPECT_EQ(read_values(*follower_.log, 0), (Values{"0:0", "1:1", "2:2", "3:3"}));
}

TEST_F(SwitchRecord, AHoldOutlastsARestartAndEndsWithTheLeadersNextWrite) {
  set_both(held());
  set_both(on());
  EXPECT_EQ(start_after_retention(), 0);
  ASSERT_OK(follower_.reopen());
  ASSERT_OK(follower_.log->set_options(on()));
  ASSERT_OK(follower_.log->set_high_watermark(4));
  EXPECT_EQ(start_after_retention(), 0);

  ASSERT_OK(leader_.log->sync_remote());

  EXPECT_EQ(start_after_retention(), 4);
}

TEST_F(SwitchRecord, TheRecordHoldsAFollowerThatMissedTheSwitch) {
  ASSERT_OK(leader_.log->set_options(held()));
  ASSERT_OK(leader_.log->sync_remote());
  EXPECT_EQ(start_after_retention(), 0);

  ASSERT_OK(leader_.log->set_options(on()));
  ASSERT_OK(leader_.log->sync_remote());

  EXPECT_EQ(start_after_retention(), 4);
}

TEST_F(SwitchRecord, TheHoldOfAFollowerThatIsBehindEndsToo) {
  set_both(held());
  ASSERT_OK(leader_.log->sync_remote());
  follower_.tier();
  set_both(on());
  leader_.append_segments(1);
  ASSERT_OK(leader_.log->set_high_watermark(6));

  ASSERT_OK(leader_.log->sync_remote());

  EXPECT_EQ(start_after_retention(), 4);
}

TEST_F(SwitchRecord, AFencedLeaderDoesNotRaiseItsStart) {
  leader_.tier();
  ASSERT_OK(leader_.log->set_options(held()));
  ASSERT_OK(follower_.log->assign_leader_epoch(2));
  ASSERT_OK(follower_.log->sync_remote());

  leader_.log->set_tiering_consent({.log_start = 4});

  EXPECT_ERROR(ErrorCode::kFencedLeaderEpoch, leader_.log->sync_remote());
  EXPECT_EQ(leader_.log->offsets().log_start, 0);
}

TEST_F(SwitchRecord, ANewStartDeletesNothingThatTheLeaderHasOnDisk) {
  set_both(held());

  EXPECT_EQ(segments_after({.log_start = 4}), 2U);
  EXPECT_EQ(leader_.log->offsets().log_start, 0);
}

TEST_F(SwitchRecord, OnlyTheConsentToThePresentRecordDeletesTheObjects) {
  leader_.log->set_tiering_consent({});
  const std::int64_t cancelled = record_switch();
  ASSERT_OK(leader_.log->set_options(on()));
  ASSERT_OK(leader_.log->sync_remote());
  const std::int64_t present = record_switch();

  EXPECT_EQ(segments_after({.switch_serial = cancelled}), 2U);
  EXPECT_EQ(segments_after({.switch_serial = present}), 0U);
  EXPECT_EQ(leader_.log->remote_state().switch_serial, 0);
}

}  // namespace
}  // namespace oncelog::testing::switch_record
