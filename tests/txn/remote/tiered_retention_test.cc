// What retention needs before it deletes records of a tiered log.
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing::tiered_retention {
namespace {

/// An earlier process has uploaded offsets 0 to 3, which are still on the disk.
class TieredRetention : public ::testing::Test {
 protected:
  void SetUp() override {
    node_.append_segments(2);
    ASSERT_OK(node_.log->sync_remote());
    ASSERT_OK(node_.reopen());
  }
  void set_fault(BucketFault fault) {
    bucket_->on_request([fault](const BucketRequest&) { return fault; });
  }
  void run_only_retention_periodically() {
    node_.machine.options().background = true;
    node_.machine.options().retention_interval_ms = 1000;
    node_.machine.options().remote.interval_ms = 0;
    ASSERT_OK(node_.reopen());
  }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
};

TEST_F(TieredRetention, ConfirmsTheObjectsItselfWithTwoRequests) {
  node_.append_segments(1);
  const auto before = bucket_->request_count();

  EXPECT_EQ(node_.log->apply_retention().value(), 2U);
  EXPECT_EQ(node_.log->apply_retention().value(), 0U);

  EXPECT_EQ(bucket_->request_count(), before + 2);
}

TEST_F(TieredRetention, KeepsTheSegmentsDuringAnOutageAndReportsItOnce) {
  set_fault(BucketFault::kOutage);
  for (int passes = 0; passes < 2; ++passes)
    EXPECT_EQ(node_.log->apply_retention().value(), 0U);
  EXPECT_EQ(node_.count_events(StoreEvent::Kind::kRemoteFailed), 1U);

  set_fault(BucketFault::kNone);
  EXPECT_EQ(node_.log->apply_retention().value(), 2U);
}

TEST_F(TieredRetention, KeepsTheSegmentsIfTheManifestIsLost) {
  bucket_->write(kManifestKey, std::nullopt);

  EXPECT_EQ(node_.log->apply_retention().value(), 0U);
}

TEST_F(TieredRetention, RunsPeriodicallyWithoutPeriodicUploads) {
  run_only_retention_periodically();
  for (int rounds = 0; rounds < 3; ++rounds) {
    node_.machine.io().clock().advance_ms(1000);
    node_.machine.run_until_idle();
  }

  EXPECT_EQ(node_.log->offsets().local_start, 4);
}

TEST_F(TieredRetention, RunsAtACloseWithoutPeriodicUploads) {
  run_only_retention_periodically();

  ASSERT_OK(node_.machine.store().close());

  EXPECT_EQ(node_.log->offsets().local_start, 4);
}

}  // namespace
}  // namespace oncelog::testing::tiered_retention
