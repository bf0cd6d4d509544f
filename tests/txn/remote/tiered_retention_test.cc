// What retention needs before it deletes records of a tiered log.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "index/producer_snapshot.h"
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

TEST(TieredRetentionByAge, KeepsANewRecordWithoutAPastTimestampWhileOnlyTheJournalHasIt) {
  constexpr std::int64_t kRetentionMs = 3'600'000;
  for (const TimestampMs timestamp : {kNoTimestamp, SimClock::kStartMs + 2 * kRetentionMs + 5000}) {
    LogOptions options = tiered_options();
    options.retention_ms = kRetentionMs;
    options.segment_bytes = 100;  // one batch
    TieredNode node(std::make_shared<SimBucket>(), options);
    node.machine.options().commit = CommitStrategy::kSharedJournal;
    node.machine.options().background = true;
    node.machine.options().retention_interval_ms = 100;
    ASSERT_OK(node.reopen());
    ASSERT_OK(node.log->sync_remote());
    SimClock& clock = node.machine.io().clock();
    clock.advance_ms(2 * kRetentionMs);  // the empty segment's file ages
    node.machine.run_until_idle();
    node.append("new", timestamp);

    clock.advance_ms(200);  // retention is due when the next append rolls
    node.append("rolls", timestamp);

    node.machine.run_until_idle();
    EXPECT_EQ(read_values(*node.log, 0), (Values{"0:new", "1:rolls"})) << timestamp;
  }
}

TEST(TieredRetentionByAge, DeletesAnIdleRecordWithoutATimestampThatNoBackgroundWorkWrites) {
  constexpr std::int64_t kRetentionMs = 3'600'000;
  for (const bool is_tiered : {true, false}) {
    LogOptions options = tiered_options();
    options.remote_storage_enable = is_tiered;
    options.retention_ms = kRetentionMs;
    TieredNode node(std::make_shared<SimBucket>(), options);
    node.machine.options().commit = CommitStrategy::kSharedJournal;
    node.machine.options().background = false;
    ASSERT_OK(node.reopen());
    ASSERT_OK(node.log->sync_remote());
    node.append("idle", kNoTimestamp);
    const auto start_after_a_period = [&] {
      node.machine.io().clock().advance_ms(kRetentionMs + 1);
      EXPECT_OK(node.log->apply_retention());
      return node.log->offsets().log_start;
    };

    EXPECT_EQ(start_after_a_period(), 0) << "the roll writes the file, which dates the record";
    EXPECT_EQ(start_after_a_period(), 1) << is_tiered;
  }
}

TEST(UploadedSnapshot, LacksAProducerThatOnlyALaterMarkerShows) {
  const auto bucket = std::make_shared<SimBucket>();
  TieredNode node(bucket);
  node.append("uploaded");
  node.roll();
  node.end_transaction(7, ControlType::kAbort);

  ASSERT_OK(node.log->sync_remote());

  ASSERT_EQ(count_objects(*bucket, ".snapshot"), 1U);
  for (const std::string& key : bucket->keys()) {
    if (!key.ends_with(".snapshot")) continue;
    EXPECT_EQ(decode_producer_snapshot(bucket->read(key).value(), 1).value().size(), 0U);
  }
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

TEST_F(TieredRetention, RebuildsTheSnapshotThatTheFirstLocalSegmentNeeds) {
  node_.append_in_transaction(7, "x");
  node_.end_transaction(7, ControlType::kCommit);
  node_.roll();
  node_.append("6");
  ASSERT_OK(node_.machine.store().close());
  SimDisk& disk = node_.machine.disk();
  const std::string needed = "/data/orders-0/00000000000000000006.snapshot";
  const auto original = disk.read_file(needed).value();
  for (const std::string& path : node_.machine.paths_with(".snapshot"))
    ASSERT_OK(disk.remove_file(path));
  ASSERT_OK(node_.reopen());

  node_.tier();

  ASSERT_EQ(node_.log->offsets().local_start, 6);
  EXPECT_EQ(disk.read_file(needed).value(), original);
}

TEST_F(TieredRetention, AnExpiryListsNothing) {
  node_.tier();
  ASSERT_OK(node_.log->delete_records(3));
  fail_requests(*bucket_, BucketRequest::Kind::kList, "", BucketFault::kOutage);

  ASSERT_OK(node_.log->sync_remote());

  EXPECT_EQ(bucket_->keys().size(), 2U + 3);
  EXPECT_EQ(read_values(*node_.log, 3), Values{"3:3"});
}

TEST_F(TieredRetention, AFailedRenameIsReportedAndRepeated) {
  ASSERT_OK(node_.machine.faults().add({.on = FaultPoint::kRename, .file = "*.deleted"}));
  EXPECT_ERROR(ErrorCode::kIo, node_.log->apply_retention());
  EXPECT_EQ(node_.count_events(StoreEvent::Kind::kFailed), 1U);
  EXPECT_EQ(node_.count_events(StoreEvent::Kind::kSegmentsDeleted), 0U);

  ASSERT_OK(node_.log->apply_retention());

  EXPECT_EQ(node_.machine.paths_with(".log").size(), 1U);
}

TEST(ReadOnlyRetention, DeletesNoRecordsOnRequest) {
  TieredNode node(nullptr, {});
  node.append_segments(3);
  ASSERT_OK(node.machine.store().close());
  ASSERT_OK(node.machine.disk().write_file("/data/orders-0/00000000000000000002.log",
                                           std::vector<std::byte>(70, std::byte{1})));
  ASSERT_OK(node.machine.start({"/data"}));
  const auto log = node.machine.store()
                       .open_log_with(kTieredLog.name, {.on_damage = OnDamage::kReadOnly})
                       .value();

  EXPECT_ERROR(ErrorCode::kDamaged, log->delete_records(1));
  EXPECT_EQ(log->offsets().log_start, 0);
}

/// The backup keeps records for a minute. The bucket keeps them for an hour, and they are older
/// than a minute.
class OutdatedRetention : public TieredRetention {
 protected:
  void SetUp() override {
    TieredRetention::SetUp();
    retain_for("60000");
    ASSERT_OK(node_.log->sync_remote());
    ASSERT_OK(node_.log->checkpoint_to("/backup"));
    retain_for("3600000");
    ASSERT_OK(node_.log->sync_remote());
    node_.machine.io().clock().advance_ms(120'000);
  }
  void retain_for(const char* ms) { ASSERT_OK(node_.log->configure({{"retention.ms", ms}})); }
  std::size_t segments_after_expiry() {
    node_.tier();
    node_.tier();
    node_.machine.run_until_idle();
    return count_objects(*bucket_, ".log");
  }
};

TEST_F(OutdatedRetention, TheBucketsLimitStaysInForceAcrossRestarts) {
  for (int starts = 0; starts < 3; ++starts) {
    ASSERT_OK(node_.reopen_in("/backup"));
    EXPECT_EQ(segments_after_expiry(), 2U);
    EXPECT_EQ(std::ranges::count_if(node_.machine.events(),
                                    [](const StoreEvent& event) {
                                      return event.message.starts_with(
                                          "the bucket has retention.ms=3600000 instead of 60000");
                                    }),
              1);
  }

  node_.machine.io().clock().advance_ms(3'600'000);
  EXPECT_EQ(segments_after_expiry(), 0U);
}

TEST_F(OutdatedRetention, ASnapshotThatForksDuringAnOutageDeletesNothing) {
  ASSERT_OK(node_.machine.disk().remove_file("/backup/orders-0/oncelog.unconfirmed"));
  set_fault(BucketFault::kOutage);
  ASSERT_OK(node_.reopen_in("/backup"));
  retain_for("70000");
  ASSERT_OK(node_.log->apply_retention());
  set_fault(BucketFault::kNone);

  EXPECT_EQ(segments_after_expiry(), 2U);
}

TEST_F(OutdatedRetention, IsSettledBySettingTheBucketsLimit) {
  ASSERT_OK(node_.reopen_in("/backup"));
  retain_for("3600000");
  retain_for("60000");

  EXPECT_EQ(segments_after_expiry(), 0U);
}

TEST_F(OutdatedRetention, TheLogsOwnUnpublishedChangeWins) {
  retain_for("60000");
  set_fault(BucketFault::kOutage);
  ASSERT_OK(node_.reopen());
  set_fault(BucketFault::kNone);

  ASSERT_OK(node_.log->apply_retention());

  EXPECT_EQ(node_.log->offsets().log_start, 4);
}

TEST_F(OutdatedRetention, ACrashDuringTheComparisonForgetsNothing) {
  ASSERT_OK(node_.machine.start({"/backup"}));

  node_.machine.for_each_crash_state(
      [&] { ASSERT_OK(node_.machine.store().open_log(kTieredLog.name)); },
      [&](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"/backup"}));
        crashed.io().clock().advance_ms(std::max<std::int64_t>(
            0, SimClock::kStartMs + 120'000 - crashed.io().clock().wall_ms()));
        const auto log = crashed.store().open_log(kTieredLog.name).value();
        ASSERT_OK(log->apply_retention());
        EXPECT_EQ(log->offsets().log_start, 0);
      });
}

}  // namespace
}  // namespace oncelog::testing::tiered_retention
