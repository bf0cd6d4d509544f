// Uploads, retention and settings of a log without replicas.
#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

class RemoteUpload : public ::testing::Test {
 protected:
  Status change(const std::map<std::string, std::string>& config) {
    LogOptions options = node_.log->options();
    ONCELOG_TRY(apply_config(options, config));
    return node_.log->set_options(options);
  }
  RemoteManifest stored() {
    return read_remote_manifest(*bucket_, {node_.log->name(), node_.log->topic_id()}).value();
  }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>(2);
  TieredNode node_{bucket_};
};

TEST_F(RemoteUpload, AManifestIsNotFoundBeforeTheFirstSync) {
  const RemoteLogId id{node_.log->name(), node_.log->topic_id()};
  const Result<RemoteManifest> before = read_remote_manifest(*bucket_, id);
  ASSERT_FALSE(before.ok());
  EXPECT_EQ(before.error().code, ErrorCode::kNotFound);

  ASSERT_OK(node_.log->sync_remote());
  EXPECT_EQ(stored(), list_remote_logs(*bucket_).value().at(0).manifest.value());
}

TEST_F(RemoteUpload, AnObjectIsTheSegmentFile) {
  node_.append_segments(1);
  ASSERT_OK(node_.log->sync_remote());

  EXPECT_EQ(bucket_->read(kTieredPrefix + stored().segments.at(0).name + ".log"),
            node_.machine.disk().read_file("/data/orders-0/00000000000000000000.log").value());
  EXPECT_EQ(node_.count_events(StoreEvent::Kind::kUploaded), 1U);
}

TEST_F(RemoteUpload, AnOpenTransactionDelaysItsSegments) {
  node_.append_segments(1);
  node_.append_in_transaction(7, "x");
  node_.append_segments(2);
  node_.tier();
  EXPECT_EQ(node_.log->offsets().remote_end, 2);
  EXPECT_EQ(node_.log->offsets().local_start, 2);

  node_.end_transaction(7, ControlType::kCommit);
  node_.tier();

  EXPECT_EQ(node_.log->offsets().remote_end, 7);
}

TEST_F(RemoteUpload, ALostReplyToAManifestWriteListsEachSegmentOnce) {
  fail_requests(*bucket_, BucketRequest::Kind::kPut, "manifest", BucketFault::kLostReply);
  node_.append_segments(2);
  node_.tier();
  node_.tier();

  EXPECT_EQ(stored().segments.size(), 2U);
  EXPECT_EQ(count_objects(*bucket_, ".log"), 2U);
  EXPECT_EQ(read_values(*node_.log, 2), (Values{"2:2", "3:3"}));
}

TEST_F(RemoteUpload, ALateManifestWriteFindsItsObjects) {
  node_.tier();
  node_.append_segments(1);
  fail_requests(*bucket_, BucketRequest::Kind::kPut, "manifest", BucketFault::kLateWrite);
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());
  EXPECT_EQ(node_.count_events(StoreEvent::Kind::kRemoteFailed), 1U);

  bucket_->on_request(nullptr);
  bucket_->deliver_late_writes();
  node_.tier();

  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1"}));
  EXPECT_EQ(bucket_->keys().size(), 2U + 3);
}

TEST_F(RemoteUpload, AWriteThatTheBucketIgnoresDeletesNothing) {
  for (const char* suffix : {"manifest", ".log", ".blocks", ".snapshot"}) {
    node_.append_segments(1);  // a retry does not send the earlier objects again
    fail_requests(*bucket_, BucketRequest::Kind::kPut, suffix, BucketFault::kIgnored);

    EXPECT_ERROR(ErrorCode::kRemoteUnavailable, node_.log->sync_remote());
    EXPECT_EQ(node_.log->apply_retention().value(), 0U);
  }
}

TEST_F(RemoteUpload, ACorruptSegmentIsReportedAndNotUploaded) {
  node_.append_segments(2);
  const std::string path = "/data/orders-0/00000000000000000002.log";
  std::vector<std::byte> bytes = node_.machine.disk().read_file(path).value();
  bytes[15] ^= std::byte{1};  // the leader epoch, which no CRC covers
  ASSERT_OK(node_.machine.disk().write_file(path, bytes));

  EXPECT_ERROR(ErrorCode::kDamaged, node_.log->sync_remote());

  EXPECT_EQ(stored().end, 2);
  EXPECT_ERROR(ErrorCode::kDamaged, node_.log->integrity());
}

TEST_F(RemoteUpload, ALostManifestStopsUploadsUntilTheCopyReplacesIt) {
  node_.append_segments(1);
  node_.tier();
  bucket_->write(kManifestKey, std::nullopt);
  node_.append_segments(1);

  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, node_.log->sync_remote());
  EXPECT_EQ(node_.log->apply_retention().value(), 0U);
  EXPECT_EQ(node_.count_events(StoreEvent::Kind::kRemoteDiverged), 1U);
  EXPECT_EQ(bucket_->keys().size(), 1U + 3);

  bucket_->write(kManifestKey,
                 node_.machine.disk().read_file("/data/orders-0/oncelog.manifest").value());
  node_.tier();
  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1", "2:2", "3:3"}));
}

TEST_F(RemoteUpload, ALostCopyIsReadFromTheBucket) {
  node_.append_segments(1);
  node_.append("2");
  node_.tier();
  ASSERT_OK(node_.machine.disk().remove_file("/data/orders-0/oncelog.manifest"));
  ASSERT_OK(node_.reopen());
  EXPECT_EQ(read_values(*node_.log, 0), Values{"REMOTE_UNAVAILABLE"});

  node_.append("3");
  node_.tier();

  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1", "2:2", "3:3"}));
}

TEST_F(RemoteUpload, ATruncationBelowTheRemoteEndNeverChangesTheBucket) {
  node_.append_segments(2);
  node_.tier();
  const RemoteManifest before = stored();

  ASSERT_OK(node_.log->truncate(3));
  node_.append("new");
  node_.append_segments(1);
  ASSERT_OK(node_.reopen());

  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, node_.log->sync_remote());
  EXPECT_EQ(node_.log->apply_retention().value(), 0U);
  EXPECT_EQ(read_values(*node_.log, 2), (Values{"2:2", "3:new", "4:4", "5:5"}));
  EXPECT_EQ(stored(), before);
}

TEST_F(RemoteUpload, DeletingRecordsNeedsNoBucketAndFreesItLater) {
  node_.append_segments(3);
  node_.tier();
  bucket_->on_request([](const BucketRequest&) { return BucketFault::kOutage; });

  EXPECT_EQ(node_.log->delete_records(3).value(), 3);
  node_.machine.lose_power();
  ASSERT_OK(node_.reopen());
  EXPECT_EQ(read_values(*node_.log, 2), Values{"OFFSET_OUT_OF_RANGE"});

  bucket_->on_request(nullptr);
  node_.tier();
  EXPECT_EQ(count_objects(*bucket_, ".log"), 2U);
  EXPECT_EQ(read_values(*node_.log, 3), (Values{"3:3", "4:4", "5:5"}));
}

TEST_F(RemoteUpload, RetentionBytesCountsASegmentInBothTiersOnce) {
  node_.append_segments(4);
  const std::int64_t segment_bytes = node_.log->state().value().segments[0].size;
  ASSERT_OK(change(
      {{"local.retention.bytes", "-2"}, {"retention.bytes", std::to_string(3 * segment_bytes)}}));

  node_.tier();

  EXPECT_EQ(node_.log->offsets().log_start, 2);
  EXPECT_EQ(node_.log->offsets().local_start, 2);
}

TEST_F(RemoteUpload, AnIdleSegmentIsUploadedAndExpiresInBothTiers) {
  ASSERT_OK(change({{"local.retention.bytes", "-2"},
                    {"local.retention.ms", "60000"},
                    {"retention.ms", "600000"}}));
  node_.append("0");
  node_.machine.io().clock().advance_ms(61'000);
  node_.tier();
  node_.tier();
  EXPECT_EQ(node_.log->offsets().local_start, 1);
  EXPECT_EQ(read_values(*node_.log, 0), Values{"0:0"});

  node_.machine.io().clock().advance_ms(600'000);
  node_.tier();
  node_.tier();

  EXPECT_EQ(node_.log->offsets().log_start, 1);
  EXPECT_EQ(bucket_->keys(), (Values{kIdentityKey, kManifestKey}));
}

TEST_F(RemoteUpload, RunsPeriodicallyAndCostsAnIdleLogNothing) {
  node_.machine.options().background = true;
  node_.machine.options().remote.interval_ms = node_.machine.options().retention_interval_ms = 1000;
  ASSERT_OK(node_.reopen());
  const auto wait = [&] {
    for (int i = 0; i < 5; ++i) {
      node_.machine.io().clock().advance_ms(1000);
      node_.machine.run_until_idle();
    }
  };
  node_.append_segments(20);
  wait();
  EXPECT_EQ(node_.log->offsets().local_start, 40);

  const std::uint64_t requests = bucket_->request_count();
  wait();

  EXPECT_EQ(bucket_->request_count(), requests);
}

TEST_F(RemoteUpload, AResetSettingIsRefused) {
  node_.append_segments(1);
  node_.tier();

  EXPECT_ERROR(ErrorCode::kPolicyViolation, node_.log->set_options({}));
  ASSERT_OK(node_.log->close());
  EXPECT_ERROR(ErrorCode::kPolicyViolation,
               node_.machine.store().open_log(kTieredLog.name, LogOptions{}));
  ASSERT_OK(node_.machine.disk().remove_file("/data/orders-0/oncelog.settings"));
  EXPECT_ERROR(ErrorCode::kPolicyViolation, node_.machine.store().open_log(kTieredLog.name));

  EXPECT_EQ(
      read_values(*node_.machine.store().open_log(kTieredLog.name, tiered_options()).value(), 0),
      (Values{"0:0", "1:1"}));
}

TEST_F(RemoteUpload, DisablingDeletesTheObjectsAndCanBeUndone) {
  node_.append_segments(1);
  node_.tier();
  node_.append_segments(1);
  ASSERT_OK(node_.log->sync_remote());

  ASSERT_OK(change({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}}));
  EXPECT_EQ(node_.log->offsets().log_start, 2);
  ASSERT_OK(node_.reopen());
  node_.tier();
  EXPECT_EQ(bucket_->keys(), (Values{kIdentityKey, kManifestKey}));
  EXPECT_EQ(node_.machine.paths_with("oncelog.manifest"), Values{});

  ASSERT_OK(change({{"remote.storage.enable", "true"}}));
  node_.tier();
  EXPECT_EQ(node_.log->offsets().local_start, 4);
  EXPECT_EQ(read_values(*node_.log, 2), (Values{"2:2", "3:3"}));
}

TEST_F(RemoteUpload, DisabledCopyingKeepsEverythingLocal) {
  node_.append_segments(1);
  ASSERT_OK(node_.log->sync_remote());
  ASSERT_OK(change({{"remote.log.copy.disable", "true"}}));
  node_.append_segments(1);

  node_.tier();

  EXPECT_EQ(node_.log->offsets().remote_end, 2);
  EXPECT_EQ(node_.log->offsets().local_start, 0);
}

TEST_F(RemoteUpload, IsRefusedForCompactedAndInternalTopicsAndWithoutABucket) {
  EXPECT_ERROR(ErrorCode::kInvalidArgument, change({{"cleanup.policy", "compact"}}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               node_.machine.store().open_log({"__consumer_offsets", 0}, tiered_options()));
  node_.machine.options().remote = {};
  ASSERT_OK(node_.reopen());
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               node_.machine.store().open_log({"other", 0}, tiered_options()));
  EXPECT_EQ(node_.machine.store().logs().size(), 1U);
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               node_.machine.store().open_log({"plain", 0}).value()->restart_from_remote());
}

TEST_F(RemoteUpload, ALogWithoutItStoresNothingAboutIt) {
  TieredNode plain(bucket_, {});
  plain.append_segments(1);
  plain.tier();

  for (const auto& [name, value] : stored_config({}))
    EXPECT_FALSE(name.starts_with("remote.") || name.starts_with("local.")) << name;
  EXPECT_EQ(plain.machine.paths_with("manifest"), Values{});
  EXPECT_EQ(bucket_->request_count(), 0U);
}

TEST_F(RemoteUpload, ADeletedLogsObjectsGoOnlyOnRequest) {
  node_.append_segments(2);
  node_.tier();
  bucket_->write("other/file", std::vector<std::byte>());
  EXPECT_ERROR(ErrorCode::kBusy, node_.machine.store().delete_remote(kTieredLog));
  ASSERT_OK(node_.machine.store().delete_log(kTieredLog.name));
  EXPECT_EQ(stored().end, 4);

  ASSERT_OK(node_.machine.store().delete_remote(kTieredLog));

  EXPECT_EQ(bucket_->keys(), (Values{kIdentityKey, "other/file"}));
}

TEST_F(RemoteUpload, ACrashAtAnyMomentLosesNoRecord) {
  node_.append_segments(2);

  node_.machine.for_each_crash_state(
      [&] { node_.tier(); },
      [&](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"/data"}));
        const auto log = crashed.store().open_log(kTieredLog.name);
        ASSERT_OK(log);
        EXPECT_EQ(read_values(**log, 0), (Values{"0:0", "1:1", "2:2", "3:3"}));
        EXPECT_OK((*log)->sync_remote());
      });
}

TEST_F(RemoteUpload, AnUnfinishedFirstManifestIsNotALostOne) {
  bucket_->write(kManifestKey + ".part", std::vector<std::byte>(1));

  EXPECT_OK(node_.log->sync_remote());
}

}  // namespace
}  // namespace oncelog::testing
