// Rare combinations of events in which a tiered log must not lose any of its history.
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

class RemoteHistory : public ::testing::Test {
 protected:
  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
};

TEST_F(RemoteHistory, ANewReplicaDoesNotReplaceALostManifest) {
  node_.append_segments(1);
  node_.tier();
  bucket_->write(kManifestKey, std::nullopt);
  const Values objects = bucket_->keys();
  const TieredNode empty(bucket_);

  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, empty.log->restart_from_remote(1));
  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, empty.log->sync_remote());

  EXPECT_EQ(bucket_->keys(), objects);
}

TEST_F(RemoteHistory, ADeletionDuringAnUploadLeavesTheManifestItsEpochs) {
  ASSERT_OK(node_.log->assign_leader_epoch(3));
  node_.append_segments(1);
  bucket_->on_request([this](const BucketRequest& request) {
    if (request.key.ends_with(".snapshot")) {
      EXPECT_OK(node_.log->delete_records(1));
    }
    return BucketFault::kNone;
  });

  ASSERT_OK(node_.log->sync_remote());

  const RemoteManifest stored = list_remote_logs(*bucket_).value().at(0).manifest.value();
  EXPECT_EQ(stored.leader_epochs, (std::vector<LeaderEpochInfo>{{3, stored.start}}));
}

TEST_F(RemoteHistory, ATruncationAfterARestartKeepsTheProducersOfRemoteBatches) {
  ASSERT_OK(node_.log->append(batch_of("0", {{9, 0}, 0})));
  node_.roll();
  node_.tier();
  node_.append_segments(3);
  ASSERT_OK(node_.reopen());

  ASSERT_OK(node_.log->truncate(2));

  EXPECT_TRUE(node_.log->append(batch_of("0", {{9, 0}, 0})).value().duplicate);
}

TEST_F(RemoteHistory, RetentionBytesDoesNotCountTruncatedRemoteBatches) {
  node_.append_segments(2);
  node_.tier();
  ASSERT_OK(node_.log->truncate(3));
  node_.append("3");
  LogOptions options = tiered_options();
  options.retention_bytes = 3 * static_cast<std::int64_t>(batch_of("3").size());
  ASSERT_OK(node_.log->set_options(options));

  ASSERT_OK(node_.log->apply_retention());

  EXPECT_EQ(node_.log->offsets().log_start, 0);
}

TEST_F(RemoteHistory, ABucketThatHidesItsObjectsFromALogWithoutItsCopyDeletesNothing) {
  node_.append_segments(1);
  node_.tier();
  ASSERT_OK(node_.machine.disk().remove_file("/data/orders-0/oncelog.manifest"));
  ASSERT_OK(node_.reopen());
  bucket_->on_request([](const BucketRequest&) { return BucketFault::kIgnored; });

  EXPECT_FALSE(node_.log->sync_remote().ok());
  EXPECT_FALSE(node_.log->restart_from_remote().ok());

  bucket_->on_request(nullptr);
  ASSERT_OK(node_.log->restart_from_remote());
  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1"}));
}

TEST_F(RemoteHistory, AWrongBucketAndALostCopyDeleteNothing) {
  node_.append_segments(1);
  node_.append("2");
  node_.tier();
  ASSERT_OK(node_.machine.disk().remove_file("/data/orders-0/oncelog.manifest"));
  node_.machine.options().remote.store = std::make_shared<SimBucket>();
  ASSERT_OK(node_.reopen());
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());

  node_.machine.options().remote.store = bucket_;
  ASSERT_OK(node_.reopen());
  node_.tier();

  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1", "2:2"}));
}

TEST_F(RemoteHistory, ADeletionWhileEnablingLeavesNoGapBetweenTheTiers) {
  for (int polls = 0; polls < 20; ++polls) {
    TieredNode node(std::make_shared<SimBucket>(), {});
    node.append_segments(2);
    node.log->set_options(tiered_options(), nullptr);
    for (int i = 0; i < polls; ++i)
      node.machine.store().poll();
    node.log->delete_records(2, nullptr);
    node.machine.run_until_idle();

    EXPECT_EQ(node.log->offsets().log_start, 2) << polls;
    EXPECT_OK(node.log->sync_remote());
  }
}

TEST_F(RemoteHistory, RetentionPassesARecoveryPointThatACrashLeftBehind) {
  ASSERT_OK(node_.machine.faults().add({.file = "*recovery-point-offset-checkpoint", .times = -1}));
  node_.append_segments(2);
  node_.append("4");
  node_.machine.kill();
  node_.machine.faults().clear();
  ASSERT_OK(node_.reopen());
  ASSERT_EQ(node_.log->state()->recovery_point, 0);

  node_.tier();

  EXPECT_EQ(node_.log->offsets().local_start, 4);
}

TEST_F(RemoteHistory, LocalRetentionLeavesASegmentThatHasASnapshot) {
  node_.append_segments(2);
  ASSERT_OK(node_.machine.store().close());
  ASSERT_OK(node_.machine.disk().remove_file("/data/orders-0/00000000000000000004.snapshot"));
  node_.machine.kill();
  ASSERT_OK(node_.reopen());

  node_.tier();
  EXPECT_EQ(node_.log->offsets().local_start, 4);
  EXPECT_EQ(node_.machine.paths_with("4.snapshot").size(), 1U);

  node_.append_segments(1);
  node_.tier();
  EXPECT_EQ(node_.log->offsets().local_start, 6);
}

TEST_F(RemoteHistory, AnOfflineCopyKeepsATransactionThatBeganInTheBucket) {
  node_.append_in_transaction(7, "open");
  node_.roll();
  node_.end_transaction(7, ControlType::kCommit);
  ASSERT_OK(node_.log->sync_remote());
  ASSERT_OK(node_.log->apply_retention());
  node_.append_segments(3);
  ASSERT_EQ(node_.log->offsets().local_start, 1);
  ASSERT_OK(node_.machine.store().close());

  ASSERT_OK(copy_partition_directory(node_.machine.io(), "/data/orders-0", "/copy"));
  ASSERT_OK(node_.reopen_in("/copy"));
  ASSERT_OK(node_.log->truncate(1));

  const LogState state = node_.log->state().value();
  ASSERT_EQ(state.producers.size(), 1U);
  EXPECT_EQ(state.producers.front().txn_first_offset, 0);
}

TEST_F(RemoteHistory, EnablingStopsTheDeletionThatDisablingHasStarted) {
  node_.append_segments(2);
  ASSERT_OK(node_.log->sync_remote());
  LogOptions disabled = tiered_options();
  disabled.remote_storage_enable = false;
  disabled.remote_delete_on_disable = true;
  ASSERT_OK(node_.log->set_options(disabled));
  bucket_->on_request([this](const BucketRequest&) {
    EXPECT_OK(node_.log->set_options(tiered_options()));
    return BucketFault::kNone;
  });

  EXPECT_ERROR(ErrorCode::kBusy, node_.log->sync_remote());

  EXPECT_EQ(count_objects(*bucket_, ".log"), 2U);
}

TEST_F(RemoteHistory, ACrashWhileEnablingKeepsTheLogStart) {
  TieredNode node(bucket_, LogOptions());
  node.append_segments(2);
  ASSERT_OK(node.log->delete_records(3));

  node.machine.for_each_crash_state(
      [&] { ASSERT_OK(node.log->set_options(tiered_options())); },
      [&](SimMachine& crashed) {
        crashed.options().remote.store = bucket_;
        ASSERT_OK(crashed.start({"/data"}));
        EXPECT_EQ(crashed.store().open_log(kTieredLog.name).value()->offsets().log_start, 3);
      });
}

TEST(JournaledMove, DoesNotExpireSegmentsThatHaveNoTimestamps) {
  SimMachine machine;
  machine.options().commit = CommitStrategy::kSharedJournal;
  ASSERT_OK(machine.start({"/a", "/b"}));
  const auto log = machine.store().open_log({"t", 0}).value();
  for (int i = 0; i < 4; ++i)
    ASSERT_OK(log->append(batch_of("v", {}, kNoTimestamp)));
  ASSERT_OK(machine.store().move_log({"t", 0}, log->directory().starts_with("/a") ? "/b" : "/a"));

  ASSERT_OK(log->apply_retention());

  EXPECT_EQ(log->offsets().log_start, 0);
}

}  // namespace
}  // namespace oncelog::testing
