// When segments are uploaded: at a close, after the longest wait, and not during a pause.
#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

class UploadTiming : public ::testing::Test {
 protected:
  void run_in_background() {
    node_.machine.options().background = true;
    ASSERT_OK(node_.reopen());
  }
  void limit_wait(std::int64_t wait_ms) {
    node_.machine.options().remote.upload_wait_ms_max = wait_ms;
    run_in_background();
  }
  std::size_t uploads() const { return count_objects(*bucket_, ".log"); }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
};

TEST_F(UploadTiming, AClosingStoreUploadsAndThenFreesTheDisk) {
  node_.machine.options().retention_interval_ms = 300'000;
  run_in_background();
  node_.append_segments(2);
  ASSERT_EQ(uploads(), 0U);

  ASSERT_OK(node_.machine.store().close());

  ASSERT_OK(node_.reopen());
  EXPECT_EQ(node_.log->offsets().local_start, 4);
}

TEST_F(UploadTiming, ASyncDeletesWhatAPeriodicStepHasOnlyQueued) {
  run_in_background();
  node_.append_segments(2);
  node_.tier();
  ASSERT_OK(node_.log->delete_records(2));
  const auto is_published = [&] { return read_remote_manifest(*bucket_, kTieredLog)->start == 2; };
  for (int polls = 0; polls < 100 && !is_published(); ++polls) {
    node_.machine.io().clock().advance_ms(1000);
    node_.machine.store().poll(0);
  }
  ASSERT_TRUE(is_published());
  ASSERT_EQ(uploads(), 2U);

  ASSERT_OK(node_.log->sync_remote());

  EXPECT_EQ(uploads(), 1U);
}

TEST_F(UploadTiming, ACloseWithoutMaintenanceMakesNoRequest) {
  node_.machine.options().close_maintenance_ms = 0;
  run_in_background();
  node_.append_segments(1);
  const auto before = bucket_->request_count();

  ASSERT_OK(node_.log->close());

  EXPECT_EQ(bucket_->request_count(), before);
}

TEST_F(UploadTiming, TheDefaultWaitOfAnHourSpansRestartsAndIgnoresRecordTimestamps) {
  limit_wait(RemoteOptions().upload_wait_ms_max);
  node_.append_segments(1);
  ASSERT_OK(node_.log->sync_remote());
  node_.append("old", SimClock::kStartMs - 7'200'000);
  node_.machine.io().clock().advance_ms(3'500'000);
  ASSERT_OK(node_.log->close());
  ASSERT_EQ(uploads(), 1U);
  ASSERT_OK(node_.reopen());
  ASSERT_OK(node_.log->sync_remote());

  node_.machine.io().clock().advance_ms(100'000);
  ASSERT_OK(node_.log->close());

  EXPECT_EQ(uploads(), 2U);
}

TEST_F(UploadTiming, AnOutageCausesOnlyOneEarlyRoll) {
  limit_wait(0);
  fail_requests(*bucket_, BucketRequest::Kind::kPut, ".log", BucketFault::kOutage);

  for (const char* const value : {"a", "b", "c"}) {
    node_.append(value);
    EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());
  }

  EXPECT_EQ(node_.count_events(StoreEvent::Kind::kRolled), 1U);
}

TEST_F(UploadTiming, APauseKeepsAllSegmentsAndIsNotASetting) {
  node_.append_segments(1);
  ASSERT_OK(node_.log->sync_remote());
  node_.log->pause_uploads(true);
  node_.append_segments(1);

  node_.tier();

  EXPECT_EQ(uploads(), 1U);
  EXPECT_EQ(node_.log->offsets().local_start, 0);
  EXPECT_FALSE(node_.log->remote_state().manifest->settings.contains("remote.log.copy.disable"));
  node_.log->pause_uploads(false);
  node_.tier();
  EXPECT_EQ(node_.log->offsets().local_start, 4);
}

}  // namespace
}  // namespace oncelog::testing
