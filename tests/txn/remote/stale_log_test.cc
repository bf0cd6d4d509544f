// Logs without replicas that are older than their bucket, or have lost it to a restore.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

/// The first offsets of the batches in stray directories.
std::set<Offset> stray_offsets(SimMachine& machine) {
  std::set<Offset> offsets;
  for (const std::string& path : machine.disk().paths()) {
    if (!path.contains("-stray/0")) continue;
    const auto bytes = machine.disk().read_file(path).value();
    std::span<const std::byte> rest = bytes;
    for (auto batch = RecordBatchView::parse(rest); batch.ok() && batch->crc_matches();
         batch = RecordBatchView::parse(rest)) {
      offsets.insert(batch->header().base_offset);
      rest = rest.subspan(batch->bytes().size());
    }
  }
  return offsets;
}

/// The backup has offsets 0 to 2, of which the last is not uploaded.
class StaleLog : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(node_.log->assign_leader_epoch(0));
    node_.append_segments(1);
    node_.tier();
    node_.append("2");
    ASSERT_OK(node_.log->checkpoint_to("/backup"));
  }
  /// Up to offset 6.
  void upload_more() {
    node_.append_segments(2);
    node_.tier();
  }
  void set_fault(BucketFault fault) {
    bucket_->on_request([fault](const BucketRequest&) { return fault; });
  }
  /// As from a snapshot of the disk, which oncelog cannot recognise during an outage.
  void return_unnoticed() {
    ASSERT_OK(node_.machine.disk().remove_file("/backup/orders-0/oncelog.unconfirmed"));
    set_fault(BucketFault::kOutage);
    ASSERT_OK(node_.reopen_in("/backup"));
    set_fault(BucketFault::kNone);
  }
  void expect_continues_at(Offset end, const std::set<Offset>& set_aside) {
    ASSERT_OK(node_.log->sync_remote());
    EXPECT_EQ(node_.log->append(batch_of("x")).value().first_offset, end);
    EXPECT_EQ(stray_offsets(node_.machine), set_aside);
    node_.machine.run_until_idle();
    EXPECT_EQ(std::ranges::count_if(
                  node_.machine.events(),
                  [](const StoreEvent& event) { return event.message.ends_with("-stray"); }),
              set_aside.empty() ? 0 : 1);
  }
  void expect_both_kept(ErrorCode code) {
    const auto manifest = bucket_->read(kManifestKey);
    const Values local = read_values(*node_.log, 2);
    EXPECT_ERROR(code, node_.log->sync_remote());
    EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->append(batch_of("x")));
    EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->delete_records(3));
    EXPECT_EQ(read_values(*node_.log, 2), local);
    EXPECT_EQ(local.front(), "2:2");
    EXPECT_EQ(bucket_->read(kManifestKey), manifest);
  }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
};

TEST_F(StaleLog, ABackupContinuesAtTheBucketsEnd) {
  upload_more();
  ASSERT_OK(node_.reopen_in("/backup"));
  node_.append_segments(1);
  node_.tier();

  EXPECT_EQ(read_values(*node_.log, 0),
            (Values{"0:0", "1:1", "2:2", "3:3", "4:4", "5:5", "6:6", "7:7", "8:8"}));
  EXPECT_EQ(node_.log->remote_state().manifest->last_batch.leader_epoch, 0);
}

TEST_F(StaleLog, ALogIsNotFencedByItsOwnEpochAfterTieringWasOff) {
  for (const LeaderEpoch epoch : {5, 6}) {  // with segments in the bucket, and without
    ASSERT_OK(node_.log->assign_leader_epoch(epoch));
    ASSERT_OK(node_.log->sync_remote());
    ASSERT_OK(node_.log->configure(
        {{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}}));
    ASSERT_OK(node_.log->sync_remote());
    ASSERT_OK(node_.reopen());
    ASSERT_LT(node_.log->leader_epoch(), epoch);
    ASSERT_OK(node_.log->configure({{"remote.storage.enable", "true"},
                                    {"remote.log.copy.disable", "true"},
                                    {"local.retention.ms", "-2"},
                                    {"local.retention.bytes", "-2"}}));

    EXPECT_OK(node_.log->sync_remote());
    EXPECT_OK(node_.log->append(batch_of("x")));
  }
}

TEST_F(StaleLog, ABackupWaitsForTheBucketOnlyOnce) {
  set_fault(BucketFault::kOutage);
  ASSERT_OK(node_.reopen_in("/backup"));
  EXPECT_TRUE(node_.log->remote_state().awaits_bucket);
  expect_both_kept(ErrorCode::kRemoteUnavailable);

  set_fault(BucketFault::kNone);
  ASSERT_OK(node_.log->sync_remote());
  set_fault(BucketFault::kOutage);
  ASSERT_OK(node_.reopen());

  EXPECT_EQ(node_.log->append(batch_of("3")).value().first_offset, 3);
}

TEST_F(StaleLog, ABackupDoesNotTakeAnEmptyMountPointForItsBucket) {
  const auto empty = std::make_shared<SimBucket>();
  node_.machine.options().remote.store = empty;
  ASSERT_OK(node_.reopen_in("/backup"));

  expect_both_kept(ErrorCode::kRemoteUnavailable);
  EXPECT_EQ(empty->keys(), Values{});
}

TEST_F(StaleLog, AReplicasBackupAwaitsTheBucketUntilItHasCaughtUp) {
  LogOptions options = tiered_options();
  options.visibility = Visibility::kEmbedder;
  TieredNode follower(bucket_, options);
  ASSERT_OK(follower.log->checkpoint_to("/backup"));
  ASSERT_OK(follower.reopen_in("/backup"));
  ASSERT_OK(follower.log->sync_remote());
  EXPECT_TRUE(follower.log->remote_state().awaits_bucket);

  follower.follow(node_, 3);
  ASSERT_OK(follower.log->sync_remote());

  EXPECT_FALSE(follower.log->remote_state().awaits_bucket);
}

TEST_F(StaleLog, AnUnmarkedCopyIsComparedWhenItOpens) {
  upload_more();
  return_unnoticed();
  ASSERT_OK(node_.reopen());

  expect_continues_at(7, {});
}

TEST_F(StaleLog, OtherRecordsAreSetAsideEvenIfTheLastIsTheSame) {
  upload_more();
  return_unnoticed();
  node_.append("other");
  node_.append("4");

  expect_continues_at(7, {2, 3, 4});
  EXPECT_EQ(read_values(*node_.log, 3).front(), "3:3");
}

TEST_F(StaleLog, ACrashWhileItSetsRecordsAsideLosesNone) {
  upload_more();
  return_unnoticed();
  for (int i = 0; i < 6; ++i)
    node_.append("other");
  node_.roll();  // the bucket ends within this segment
  node_.append("other");

  node_.machine.for_each_crash_state(
      [&] { ASSERT_OK(node_.log->sync_remote()); },
      [&](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"/backup"}));
        const auto log = crashed.store().open_log(kTieredLog.name).value();
        EXPECT_EQ(read_values(*log, 5), (Values{"5:5", "6:6"}));
        EXPECT_EQ(stray_offsets(crashed), (std::set<Offset>{2, 3, 4, 5, 6, 7, 8, 9}));
      });
}

TEST_F(StaleLog, RecordsThatCannotBeSetAsideStayInTheLog) {
  upload_more();
  return_unnoticed();
  node_.append("other");
  ASSERT_OK(node_.machine.faults().add({.file = "/backup/*-stray/*", .sys_errno = ENOSPC}));

  expect_both_kept(ErrorCode::kDiskFull);
  expect_continues_at(7, {2, 3});
}

TEST_F(StaleLog, ARunningLogDoesNotYieldItsRecordsToAnotherWriter) {
  TieredNode rival(bucket_);
  ASSERT_OK(rival.log->restart_from_remote(0));
  rival.append("other");
  rival.roll();
  rival.tier();
  expect_both_kept(ErrorCode::kRemoteCorrupt);

  ASSERT_OK(node_.reopen());
  expect_continues_at(3, {2});
}

TEST_F(StaleLog, ABackupWhoseRecordsHaveAllExpiredContinues) {
  upload_more();
  ASSERT_OK(node_.log->delete_records(7));
  node_.tier();
  ASSERT_OK(node_.reopen_in("/backup"));

  expect_continues_at(7, {2});
}

TEST_F(StaleLog, ASnapshotThatMissedOnlyADeletionSetsThoseRecordsAside) {
  node_.append_segments(1);
  ASSERT_OK(node_.log->sync_remote());
  ASSERT_OK(node_.log->checkpoint_to("/later"));
  ASSERT_OK(node_.machine.disk().remove_file("/later/orders-0/oncelog.unconfirmed"));
  ASSERT_OK(node_.log->delete_records(4));
  node_.tier();
  ASSERT_OK(node_.reopen_in("/later"));

  expect_continues_at(5, {2, 3, 4});
}

TEST_F(StaleLog, OneStaleLogMakesTheOthersWaitForTheirComparison) {
  for (const std::string topic : {"before", "after"}) {
    const auto log = node_.machine.store().open_log({topic, 0}, tiered_options()).value();
    ASSERT_OK(log->sync_remote());
    ASSERT_OK(log->checkpoint_to("/backup"));
    ASSERT_OK(node_.machine.disk().remove_file("/backup/" + topic + "-0/oncelog.unconfirmed"));
  }
  upload_more();
  return_unnoticed();
  const auto before = node_.machine.store().open_log({"before", 0}).value();
  ASSERT_OK(before->append(batch_of("x")));

  ASSERT_OK(node_.log->sync_remote());
  set_fault(BucketFault::kOutage);
  const auto after = node_.machine.store().open_log({"after", 0}).value();
  set_fault(BucketFault::kNone);

  for (const auto& log : {before, after}) {
    EXPECT_ERROR(ErrorCode::kRemoteUnavailable, log->append(batch_of("x")));
    ASSERT_OK(log->sync_remote());
    EXPECT_OK(log->append(batch_of("x")));
  }
}

TEST_F(StaleLog, OneFailedRequestAtStartupIsNotAnOutage) {
  ASSERT_OK(node_.machine.store()
                .open_log({"other", 0}, tiered_options())
                .value()
                ->checkpoint_to("/backup"));
  ASSERT_OK(node_.machine.disk().remove_file("/backup/orders-0/oncelog.unconfirmed"));
  upload_more();
  ASSERT_OK(node_.machine.start({"/backup"}));
  bucket_->on_request(
      [fault = std::make_shared<BucketFault>(BucketFault::kOutage)](const BucketRequest& request) {
        return request.key == kManifestKey ? std::exchange(*fault, BucketFault::kNone)
                                           : BucketFault::kNone;
      });

  EXPECT_EQ(node_.machine.store().open_logs_with({}).front().log.value()->offsets().log_end, 7);
}

TEST_F(StaleLog, APurgedBucketDeletesNoNewRecords) {
  upload_more();
  ASSERT_OK(node_.log->delete_records(7));
  node_.tier();
  return_unnoticed();
  node_.append_segments(3);

  expect_continues_at(9, {2, 3, 4, 5, 6});
}

TEST_F(StaleLog, APurgedBucketDeletesNoRecordsOfALaterLeader) {
  ASSERT_OK(node_.log->delete_records(3));
  node_.tier();
  LogOptions options = tiered_options();
  options.visibility = Visibility::kEmbedder;
  TieredNode leader(bucket_, options);
  ASSERT_OK(leader.log->assign_leader_epoch(1));
  leader.append_segments(2);
  ASSERT_OK(leader.log->set_high_watermark(4));

  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, leader.log->sync_remote());
  EXPECT_EQ(leader.log->offsets().log_start, 0);
}

TEST_F(StaleLog, ABackupKeepsRecordsWhoseObjectIsMissing) {
  upload_more();
  bucket_->write(kTieredPrefix + node_.log->remote_state().manifest->segments[1].name + ".log",
                 std::nullopt);
  ASSERT_OK(node_.reopen_in("/backup"));

  expect_continues_at(7, {2});
}

TEST_F(StaleLog, ACrashWhileItContinuesLosesNoRecordOrOutcome) {
  node_.append_in_transaction(7, "aborted");
  node_.append_in_transaction(8, "committed");
  node_.roll();
  node_.end_transaction(7, ControlType::kAbort);
  node_.end_transaction(8, ControlType::kCommit);
  node_.tier();
  ASSERT_OK(node_.machine.start({"/backup"}));

  node_.machine.for_each_crash_state(
      [&] { ASSERT_OK(node_.machine.store().open_log(kTieredLog.name)); },
      [&](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"/backup"}));
        const auto log = crashed.store().open_log(kTieredLog.name);
        ASSERT_OK(log);
        EXPECT_OK((*log)->integrity());
        ASSERT_OK((*log)->append(batch_of("next")));
        EXPECT_EQ(read_values(**log, 1), (Values{"1:1", "2:2", "4:committed", "7:next"}));
        EXPECT_EQ((*log)->state().value().aborted_txns.size(), 1U);
      });
}

TEST_F(StaleLog, ALogThatIsCreatedAgainWaitsForTheBucket) {
  upload_more();
  Store& store = node_.machine.store();
  ASSERT_OK(store.delete_log(kTieredLog.name));
  set_fault(BucketFault::kOutage);
  const auto log =
      store.create_logs({{kTieredLog.name, tiered_options(), kTieredLog.topic_id}})[0].log.value();
  ASSERT_OK(log->assign_leader_epoch(0));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, log->append(batch_of("x")));
  EXPECT_OK(store.open_log({"new", 0}, tiered_options()).value()->append(batch_of("x")));

  set_fault(BucketFault::kNone);
  ASSERT_OK(log->sync_remote());

  EXPECT_EQ(log->append(batch_of("7")).value().first_offset, 7);
}

TEST_F(StaleLog, AFencedLogRefusesAppendsUntilTheRestoreIsUndone) {
  const auto manifest = bucket_->read(kManifestKey);
  ASSERT_OK(TieredNode(bucket_).log->restart_from_remote(1));
  expect_both_kept(ErrorCode::kFencedLeaderEpoch);

  bucket_->write(kManifestKey, manifest);
  ASSERT_OK(node_.log->sync_remote());

  EXPECT_OK(node_.log->append(batch_of("3")));
}

TEST_F(StaleLog, ABackupThatLacksAnEpochContinuesOnceThatIsAssigned) {
  ASSERT_OK(node_.log->assign_leader_epoch(1));
  upload_more();
  ASSERT_OK(node_.reopen_in("/backup"));
  expect_both_kept(ErrorCode::kFencedLeaderEpoch);

  ASSERT_OK(node_.log->assign_leader_epoch(1));
  ASSERT_OK(node_.log->sync_remote());

  ASSERT_OK(node_.log->append(batch_of("7")));
  EXPECT_EQ(read_values(*node_.log, 0),
            (Values{"0:0", "1:1", "2:2", "3:3", "4:4", "5:5", "6:6", "7:7"}));
  EXPECT_EQ(node_.log->leader_epoch(), 1);
}

TEST_F(StaleLog, ALogIsNotFencedByItsOwnLateWrite) {
  ASSERT_OK(node_.log->assign_leader_epoch(1));
  fail_requests(*bucket_, BucketRequest::Kind::kPut, "manifest", BucketFault::kLateWrite);
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());
  bucket_->deliver_late_writes();
  ASSERT_OK(node_.reopen());

  EXPECT_OK(node_.log->append(batch_of("3")));
}

TEST_F(StaleLog, AFencedLogDeletesNoObjects) {
  const TieredNode restored(bucket_);
  ASSERT_OK(restored.log->restart_from_remote(1));
  const RemoteOwner owner = node_.log->remote_owner();
  ASSERT_OK(node_.machine.store().delete_log(kTieredLog.name));

  EXPECT_ERROR(ErrorCode::kFencedLeaderEpoch,
               node_.machine.store().delete_remote(kTieredLog, owner));

  EXPECT_EQ(read_values(*restored.log, 0), (Values{"0:0", "1:1"}));
}

TEST_F(StaleLog, AStaleLogLeavesTheObjectsWhenTieringEnds) {
  upload_more();
  return_unnoticed();
  node_.append("other");
  const Values keys = bucket_->keys();

  ASSERT_OK(node_.log->set_options({.remote_delete_on_disable = true}));
  ASSERT_OK(node_.log->sync_remote());

  EXPECT_EQ(bucket_->keys(), keys);
  EXPECT_OK(node_.log->append(batch_of("4")));
}

TEST_F(StaleLog, ALostTopicIdIsNamed) {
  ASSERT_OK(node_.machine.disk().remove_file("/backup/orders-0/partition.metadata"));

  const Status opened = node_.reopen_in("/backup");

  ASSERT_FALSE(opened.ok());
  EXPECT_NE(opened.error().message.find("--topic-id " + kTieredLog.topic_id), std::string::npos);
}

}  // namespace
}  // namespace oncelog::testing
