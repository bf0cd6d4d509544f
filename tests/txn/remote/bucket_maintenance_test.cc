// The bucket's identity and heartbeat, lost objects and segments, and objects that must not remain.
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/recorded_loss.h"

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

class BucketMaintenance : public ::testing::Test {
 protected:
  void SetUp() override {
    node_.append_segments(2);
    ASSERT_OK(node_.log->sync_remote());
  }
  RemoteManifest stored() { return read_remote_manifest(*bucket_, kTieredLog).value(); }
  void lose_object(std::size_t segment, const char* suffix) {
    bucket_->write(kTieredPrefix + stored().segments.at(segment).name + suffix, std::nullopt);
  }
  void restart_with(const std::shared_ptr<SimBucket>& bucket) {
    node_.machine.options().remote.store = bucket;
    ASSERT_OK(node_.machine.start({"/data"}));
    store().open_logs_with({});
  }
  Status sync_new_log(const std::string& topic) {
    return store().open_log({topic, 0}, tiered_options()).value()->sync_remote();
  }
  Status renew(const RemoteHeartbeat& heartbeat) {
    std::optional<Status> renewed;
    store().renew_remote_heartbeat(heartbeat, [&](const Status& status) { renewed = status; });
    node_.machine.run_until_idle();
    return renewed.value();
  }
  Store& store() { return node_.machine.store(); }

  const Values all_{"0:0", "1:1", "2:2", "3:3"};
  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  std::shared_ptr<SimBucket> unmounted_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
};

TEST_F(BucketMaintenance, AnEmptyMountPointIsNeitherWrittenNorTakenForADeletion) {
  const RemoteOwner owner = node_.log->remote_owner();
  ASSERT_OK(store().delete_log(kTieredLog.name));
  restart_with(unmounted_);

  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, store().delete_remote(kTieredLog, owner));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, sync_new_log("new"));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, renew({}));
  EXPECT_EQ(unmounted_->keys(), Values{});

  restart_with(bucket_);
  for (int repeats = 0; repeats < 2; ++repeats)
    EXPECT_OK(store().delete_remote(kTieredLog, owner));
  EXPECT_EQ(bucket_->keys(), Values{kIdentityKey});
}

TEST_F(BucketMaintenance, ABucketWithoutAnIdentityIsAdoptedIfItHasTheManifests) {
  bucket_->write(kIdentityKey, std::nullopt);
  ASSERT_OK(node_.machine.disk().remove_file("/data/oncelog.bucket"));
  restart_with(unmounted_);
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, sync_new_log("first"));

  restart_with(bucket_);
  fail_requests(*bucket_, BucketRequest::Kind::kPut, kIdentityKey, BucketFault::kLostReply);
  ASSERT_OK(sync_new_log("second"));

  EXPECT_EQ(bucket_->read(kIdentityKey),
            node_.machine.disk().read_file("/data/oncelog.bucket").value());
}

TEST_F(BucketMaintenance, TheHeartbeatAdvancesUntilTheNodeIsFenced) {
  EXPECT_EQ(read_remote_heartbeat(*bucket_).value(), std::nullopt);
  EXPECT_ERROR(ErrorCode::kInvalidArgument, renew({"node 1", 0}));
  ASSERT_OK(renew({}));
  fail_requests(*bucket_, BucketRequest::Kind::kPut, "heartbeat", BucketFault::kLostReply);
  ASSERT_OK(renew({"node 1", 5}));
  ASSERT_OK(TieredNode(bucket_).log->restart_from_remote(1));
  ASSERT_OK(node_.reopen());

  EXPECT_ERROR(ErrorCode::kFencedLeaderEpoch, renew({}));

  EXPECT_EQ(read_remote_heartbeat(*bucket_).value(), (RemoteHeartbeat{"node 1", 5, 2}));
}

TEST_F(BucketMaintenance, AnIdleLogLearnsFromAnotherHeartbeatThatItIsFenced) {
  ASSERT_OK(renew({"node 1"}));
  ASSERT_OK(TieredNode(bucket_).log->restart_from_remote(1));
  ASSERT_OK(renew({"node 1"}));
  ASSERT_OK(renew({"node 1"}));
  EXPECT_FALSE(node_.log->remote_state().awaits_bucket);

  ASSERT_OK(renew({"restore"}));
  static_cast<void>(renew({"node 1"}));  // runs the comparison, and may already see its result

  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->append(batch_of("x")));
}

TEST_F(BucketMaintenance, AMissingObjectIsUploadedAgainBeforeItsSegmentIsDeleted) {
  for (const char* const suffix : {".log", ".blocks", ".snapshot"}) {
    lose_object(0, suffix);
    ASSERT_OK(node_.reopen());
    EXPECT_EQ(node_.log->apply_retention().value(), 0U);
    ASSERT_OK(node_.log->sync_remote());
    EXPECT_TRUE(verify_remote_log(*bucket_, stored()).value().empty());
  }
  lose_object(1, ".log");
  node_.tier();

  EXPECT_EQ(node_.log->offsets().local_start, 4);
  EXPECT_EQ(read_values(*node_.log, 0), all_);
  EXPECT_EQ(bucket_->keys().size(), 2U + 2 * 3);
}

TEST_F(BucketMaintenance, AFollowerKeepsTheLastCopyAndUploadsItAsTheLeader) {
  LogOptions options = tiered_options();
  options.visibility = Visibility::kEmbedder;
  TieredNode follower(bucket_, options);
  for (const Offset end : {1, 3, 4}) {
    follower.follow(node_, end);
    follower.roll();
  }
  lose_object(1, ".log");
  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, follower.log->sync_remote());
  ASSERT_OK(follower.log->apply_retention());
  EXPECT_EQ(follower.log->offsets().local_start, 1);

  lose_object(0, ".snapshot");  // of a segment that is only partly local
  ASSERT_OK(follower.log->assign_leader_epoch(1));
  follower.tier();

  EXPECT_EQ(follower.log->offsets().local_start, 4);
  EXPECT_EQ(read_values(*follower.log, 0), all_);
}

TEST_F(BucketMaintenance, UploadsPassLostSegmentsOnceTheLossIsAccepted) {
  node_.tier();
  node_.append_segments(4);
  ASSERT_OK(store().close());
  for (const char* const file :
       {"00000000000000000004.log", "00000000000000000008.log", "oncelog.sidecar"})
    ASSERT_OK(node_.machine.disk().remove_file(std::string("/data/orders-0/") + file));
  EXPECT_ERROR(ErrorCode::kDamaged, node_.reopen());

  ASSERT_OK(accept_recorded_losses(node_.machine.io().files(), "/data/orders-0"));
  ASSERT_OK(store().close());
  ASSERT_OK(node_.reopen());
  node_.tier();

  EXPECT_EQ(node_.log->offsets().local_start, 12);
  EXPECT_EQ(read_values(*node_.log, 3), (Values{"3:3", "6:6", "7:7", "10:10", "11:11"}));
}

TEST_F(BucketMaintenance, RetriesSendEachObjectOnce) {
  node_.append_segments(2);
  int uploads = 0;
  bucket_->on_request([&uploads](const BucketRequest& request) {
    if (request.kind != BucketRequest::Kind::kPut) return BucketFault::kNone;
    uploads += request.key.ends_with(".log") ? 1 : 0;
    return request.key == kManifestKey ? BucketFault::kOutage : BucketFault::kNone;
  });
  for (int attempt = 0; attempt < 3; ++attempt) {
    node_.machine.io().clock().advance_ms(1000);
    EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());
  }
  bucket_->on_request(nullptr);

  EXPECT_EQ(uploads, 2);
}

TEST_F(BucketMaintenance, ADeletionOutlivesTheSettingThatAllowedIt) {
  ASSERT_OK(node_.log->set_options({.remote_delete_on_disable = true}));
  ASSERT_OK(node_.log->set_options({}));
  ASSERT_OK(node_.reopen());
  fail_requests(*bucket_, BucketRequest::Kind::kRemove, "", BucketFault::kIgnored);
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());
  bucket_->on_request(nullptr);

  ASSERT_OK(node_.log->sync_remote());

  EXPECT_EQ(bucket_->keys(), (Values{kIdentityKey, kManifestKey}));
}

TEST_F(BucketMaintenance, ALostBucketIsReplacedByTurningTieringOffAndOn) {
  ASSERT_OK(node_.log->set_options({.remote_delete_on_disable = true}));
  ASSERT_OK(node_.machine.disk().remove_file("/data/oncelog.bucket"));
  node_.machine.options().remote.store = unmounted_;
  ASSERT_OK(node_.reopen());

  ASSERT_OK(node_.log->set_options(tiered_options()));
  node_.tier();

  EXPECT_EQ(count_objects(*unmounted_, ".log"), 2U);
  EXPECT_EQ(read_values(*node_.log, 0), all_);
}

TEST_F(BucketMaintenance, AnotherUrlIsAcceptedOnceNothingUsesTheOldBucket) {
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  ASSERT_OK(io->files().make_directory("/other"));
  node_.machine.options().remote.store = make_file_object_store("/other", io).value();
  SimDisk& disk = node_.machine.disk();
  ASSERT_OK(node_.machine.start({"/data"}));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, sync_new_log("with-a-closed-log"));
  ASSERT_OK(disk.write_file("/data/oncelog.remote-deletion.1", {}));
  ASSERT_OK(store().delete_log(kTieredLog.name));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, sync_new_log("with-a-pending-deletion"));
  ASSERT_OK(disk.remove_file("/data/oncelog.remote-deletion.1"));

  EXPECT_OK(sync_new_log("new"));

  EXPECT_NE(bucket_->read(kIdentityKey), disk.read_file("/data/oncelog.bucket").value());
}

}  // namespace
}  // namespace oncelog::testing
