// Replicas that share a bucket, and logs that start from it.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "index/producer_snapshot.h"
#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

LogOptions replica_options() {
  LogOptions options = tiered_options();
  options.visibility = Visibility::kEmbedder;
  return options;
}

class RemoteReplica : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(leader_.log->assign_leader_epoch(1)); }
  void commit() { ASSERT_OK(leader_.log->set_high_watermark(leader_.log->offsets().log_end)); }
  /// Uploads offsets 0 to 2. The markers of their two transactions stay local.
  void upload_transactions() {
    leader_.append_in_transaction(7, "aborted");
    leader_.append_in_transaction(8, "a");
    ASSERT_OK(leader_.log->append(batch_of("b", {{9, 0}, 0})));
    leader_.roll();
    leader_.end_transaction(7, ControlType::kAbort);
    leader_.end_transaction(8, ControlType::kCommit);
    commit();
    leader_.tier();
  }
  /// Uploads `count` batches of one producer, each in its own segment.
  void upload_sequences(Sequence count) {
    for (Sequence sequence = 0; sequence < count; ++sequence) {
      ASSERT_OK(leader_.log->append(batch_of("b", {{9, 0}, sequence})));
      leader_.roll();
    }
    commit();
    leader_.tier();
    ASSERT_EQ(leader_.log->offsets().remote_end, count);
  }
  /// Retries one of those batches on the other replica.
  bool is_duplicate(Sequence sequence) const {
    const auto retried = other_.log->append(batch_of("b", {{9, 0}, sequence}));
    return retried.ok() && retried->duplicate;
  }
  /// Deletes offset 0. The other replica then leads with only offset 1, in a sealed segment.
  void elect_other_after_deletion() {
    commit();
    ASSERT_OK(leader_.log->delete_records(1));
    ASSERT_OK(other_.log->truncate_fully(1));
    other_.follow(leader_, 2);
    ASSERT_OK(other_.log->restart_from_remote(2));
    other_.roll();
  }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode leader_{bucket_, replica_options()};
  TieredNode other_{bucket_, replica_options()};
};

TEST_F(RemoteReplica, AFollowerDeletesWhatIsUploadedAndWritesNothing) {
  leader_.append_segments(2);
  other_.follow(leader_, 4);
  other_.roll();
  other_.tier();
  EXPECT_EQ(bucket_->keys(), Values{});
  EXPECT_EQ(other_.log->offsets().local_start, 0);

  leader_.tier();
  other_.tier();

  EXPECT_EQ(other_.log->offsets().local_start, 4);
  EXPECT_EQ(other_.machine.store().metrics().remote.puts, 0U);
}

TEST_F(RemoteReplica, AFollowerBehindTheBucketDeletesWhatIsUploaded) {
  leader_.append_segments(3);
  other_.follow(leader_, 4);
  other_.roll();
  other_.follow(leader_, 5);
  commit();
  leader_.tier();

  other_.tier();

  EXPECT_EQ(other_.log->offsets().local_start, 4);
  EXPECT_LT(other_.log->remote_state().manifest->serial,
            leader_.log->remote_state().manifest->serial);
  EXPECT_EQ(read_values(*other_.log, 3), (Values{"3:3", "4:4"}));
}

TEST_F(RemoteReplica, AFollowerBehindTheBucketKeepsOtherRecordsOfTheSameEpoch) {
  leader_.append_segments(2);
  commit();
  leader_.tier();
  ASSERT_OK(other_.log->assign_leader_epoch(1));
  other_.append("x");
  other_.append("y");
  other_.roll();
  ASSERT_OK(other_.log->set_high_watermark(2));
  ASSERT_OK(other_.log->resign_leadership());

  other_.tier();

  EXPECT_EQ(read_values(*other_.log, 0), (Values{"0:x", "1:y"}));
}

TEST_F(RemoteReplica, AFollowerThatMissedTheDeletionOfTheObjectsKeepsItsSegments) {
  leader_.append_segments(1);
  other_.follow(leader_, 2);
  other_.roll();
  ASSERT_OK(leader_.log->sync_remote());
  ASSERT_OK(other_.log->sync_remote());
  LogOptions ending = replica_options();
  ending.remote_copy_disable = ending.remote_delete_on_disable = true;
  ASSERT_OK(other_.log->set_options(ending));
  ending.remote_storage_enable = false;
  ASSERT_OK(leader_.log->set_options(ending));
  ASSERT_OK(leader_.log->sync_remote());

  ASSERT_OK(other_.log->set_options(replica_options()));

  EXPECT_EQ(other_.log->apply_retention().value(), 0U);
}

TEST_F(RemoteReplica, CorruptSnapshotObjectsAreRebuiltFromTheBatches) {
  ASSERT_OK(leader_.log->append(batch_of("early", {{6, 0}, 0})));
  leader_.roll();
  upload_transactions();
  const std::vector<RemoteSegment> segments = leader_.log->remote_state().manifest->segments;

  for (const std::size_t index : {1U, 0U}) {
    bucket_->write(kTieredPrefix + segments.at(index).name + ".snapshot",
                   std::vector<std::byte>(9));
    TieredNode restored(bucket_);
    ASSERT_OK(restored.log->restart_from_remote(2));

    EXPECT_EQ(restored.log->offsets().last_stable, 6);  // with both markers
    EXPECT_TRUE(restored.log->append(batch_of("early", {{6, 0}, 0})).value().duplicate);
    EXPECT_TRUE(restored.log->append(batch_of("b", {{9, 0}, 0})).value().duplicate);
  }
}

TEST_F(RemoteReplica, ARestartFailsWithoutBothASnapshotAndItsBatches) {
  upload_transactions();
  const std::string name = leader_.log->remote_state().manifest->segments.at(0).name;
  for (const char* const suffix : {".snapshot", ".log"})
    bucket_->write(kTieredPrefix + name + suffix, std::nullopt);

  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, other_.log->restart_from_remote());

  EXPECT_EQ(other_.log->offsets().log_end, 0);
}

TEST_F(RemoteReplica, AFollowerShortensItsRetentionOnceTheLeaderHasPublishedThat) {
  leader_.append_segments(1);
  other_.follow(leader_, 2);
  ASSERT_OK(leader_.log->sync_remote());
  ASSERT_OK(other_.log->configure({{"retention.bytes", "0"}}));
  other_.tier();
  EXPECT_EQ(other_.log->offsets().log_start, 0);

  ASSERT_OK(leader_.log->configure({{"retention.bytes", "0"}}));
  ASSERT_OK(leader_.log->sync_remote());
  other_.tier();

  EXPECT_EQ(other_.log->offsets().log_start, 2);
}

TEST_F(RemoteReplica, UncommittedRecordsAreNotUploaded) {
  leader_.append_segments(2);
  ASSERT_OK(leader_.log->set_high_watermark(3));

  leader_.tier();

  EXPECT_EQ(leader_.log->offsets().remote_end, 2);
}

TEST_F(RemoteReplica, ANewOneStartsAtTheRemoteEndWithTheProducers) {
  upload_transactions();

  ASSERT_OK(other_.log->restart_from_remote());
  EXPECT_EQ(other_.log->offsets().local_start, 3);
  EXPECT_EQ(other_.log->leader_epoch(), 1);
  other_.machine.lose_power();
  ASSERT_OK(other_.reopen());
  other_.follow(leader_, 5);
  ASSERT_OK(other_.log->assign_leader_epoch(2));

  EXPECT_EQ(read_values(*other_.log, 0), (Values{"1:a", "2:b"}));
  EXPECT_TRUE(other_.log->append(batch_of("b", {{9, 0}, 0})).value().duplicate);
}

TEST_F(RemoteReplica, ANewOneRecognizesRetriesOfTheLastFiveUploadedBatches) {
  upload_sequences(6);

  ASSERT_OK(other_.log->restart_from_remote());
  other_.machine.lose_power();
  ASSERT_OK(other_.reopen());
  ASSERT_OK(other_.log->assign_leader_epoch(2));
  ASSERT_OK(other_.log->append(batch_of("uncommitted", {{7, 0}, 0})));
  ASSERT_OK(other_.log->truncate(6));

  for (Sequence sequence = 1; sequence < 6; ++sequence)
    EXPECT_TRUE(is_duplicate(sequence)) << sequence;
  EXPECT_EQ(other_.log->offsets().log_end, 6);
}

TEST_F(RemoteReplica, ALostObjectCostsANewOneOnlyTheRetriesUpToIt) {
  upload_sequences(4);
  const std::string name = leader_.log->remote_state().manifest->segments.at(1).name;
  bucket_->write(kTieredPrefix + name + ".log", std::nullopt);

  ASSERT_OK(other_.log->restart_from_remote(2));

  EXPECT_FALSE(is_duplicate(1));
  EXPECT_TRUE(is_duplicate(2));
  EXPECT_EQ(other_.log->offsets().log_end, 4);
}

TEST_F(RemoteReplica, ANewOneDownloadsOnlyTheEndOfALongHistory) {
  upload_sequences(30);

  ASSERT_OK(other_.log->restart_from_remote());

  EXPECT_LE(other_.machine.store().metrics().remote.gets, 20U);
}

TEST_F(RemoteReplica, ANewOneDownloadsOnlyTheEndOfALargeSegment) {
  for (Sequence sequence = 0; sequence < 16; ++sequence)
    ASSERT_OK(leader_.log->append(batch_of(std::string(1'000'000, 'b'), {{9, 0}, sequence})));
  leader_.roll();
  commit();
  leader_.tier();

  ASSERT_OK(other_.log->restart_from_remote(2));

  EXPECT_LT(other_.machine.store().metrics().remote.downloaded_bytes, 11'000'000U);
  EXPECT_TRUE(is_duplicate(11));
}

TEST_F(RemoteReplica, ANewOneCountsTheBatchesOfAPartlyReplacedSegmentOnce) {
  leader_.machine.options().remote.block_bytes = 4096;
  ASSERT_OK(leader_.reopen());
  ASSERT_OK(leader_.log->assign_leader_epoch(1));
  for (Sequence sequence = 0; sequence < 5; ++sequence)
    ASSERT_OK(leader_.log->append(batch_of("b", {{9, 0}, sequence})));
  leader_.roll();
  TieredNode successor(bucket_, replica_options());
  successor.follow(leader_, 3);  // inside a block
  successor.roll();
  successor.follow(leader_, 5);
  leader_.tier();
  ASSERT_OK(successor.log->sync_remote());
  ASSERT_OK(successor.log->apply_retention());
  ASSERT_EQ(successor.log->offsets().local_start, 3);
  successor.roll();
  const std::string name = leader_.log->remote_state().manifest->segments.at(0).name;
  bucket_->write(kTieredPrefix + name + ".snapshot", std::nullopt);
  ASSERT_OK(successor.log->assign_leader_epoch(2));
  successor.tier();
  ASSERT_EQ(successor.log->remote_state().manifest->segments.at(0).end_offset, 3);

  ASSERT_OK(other_.log->restart_from_remote(3));

  for (Sequence sequence = 0; sequence < 5; ++sequence)
    EXPECT_TRUE(is_duplicate(sequence)) << sequence;
}

TEST_F(RemoteReplica, AMissingSnapshotIsRebuilt) {
  ASSERT_OK(leader_.log->append(batch_of("b", {{9, 0}, 0})));
  leader_.append_segments(1);
  leader_.append_segments(1);
  for (const std::string& path : leader_.machine.paths_with(".snapshot"))
    ASSERT_OK(leader_.machine.disk().remove_file(path));
  ASSERT_OK(leader_.log->set_high_watermark(3));
  leader_.tier();

  ASSERT_OK(other_.log->restart_from_remote(2));

  EXPECT_TRUE(other_.log->append(batch_of("b", {{9, 0}, 0})).value().duplicate);
}

TEST_F(RemoteReplica, ARestoreEndsUploadedTransactionsAsTheyWereDecided) {
  upload_transactions();

  ASSERT_OK(other_.log->restart_from_remote(2));
  other_.append("c");
  ASSERT_OK(other_.log->set_high_watermark(6));

  EXPECT_EQ(read_values(*other_.log, 0), (Values{"1:a", "2:b", "5:c"}));
  const std::vector<AbortedTxnInfo> aborted = other_.log->state().value().aborted_txns;
  ASSERT_EQ(aborted.size(), 1U);
  EXPECT_EQ(aborted[0].producer_id, 7);
  EXPECT_ERROR(ErrorCode::kFencedLeaderEpoch, leader_.log->sync_remote());
}

TEST_F(RemoteReplica, ARestartDoesNotCommitATransactionThatTheUploaderNeverSaw) {
  leader_.append_in_transaction(7, "deleted");
  leader_.append("a");
  leader_.append_in_transaction(7, "undecided");
  elect_other_after_deletion();
  other_.tier();

  ASSERT_OK(leader_.log->restart_from_remote(3));
  EXPECT_EQ(leader_.log->offsets().log_end, 3);  // no marker of either kind
  leader_.end_transaction(7, ControlType::kAbort);
  commit();

  EXPECT_EQ(read_values(*leader_.log, 1), Values{"1:a"});
}

TEST_F(RemoteReplica, ARestartCommitsAnUploadedTransactionWhoseFirstBatchIsDeleted) {
  for (const char* const value : {"deleted", "a", "b"})
    leader_.append_in_transaction(7, value);
  elect_other_after_deletion();
  other_.end_transaction(7, ControlType::kCommit);
  ASSERT_OK(other_.log->set_high_watermark(3));
  other_.tier();

  ASSERT_OK(leader_.log->restart_from_remote(3));
  commit();

  EXPECT_EQ(read_values(*leader_.log, 1), (Values{"1:a", "2:b"}));
}

TEST_F(RemoteReplica, AnUploadedSnapshotKeepsATransactionThatBeganInAnUploadedSegment) {
  leader_.append_in_transaction(7, "a");
  leader_.roll();
  leader_.append_in_transaction(8, "b");
  leader_.roll();
  leader_.end_transaction(7, ControlType::kCommit);
  commit();
  leader_.tier();  // producer 8 holds back the upload of the second segment
  ASSERT_EQ(leader_.log->offsets().local_start, 1);
  leader_.end_transaction(8, ControlType::kCommit);
  commit();
  leader_.tier();
  ASSERT_EQ(leader_.log->offsets().remote_end, 2);

  const std::vector<std::string> keys = bucket_->keys();
  const auto last = std::ranges::find_if(keys.rbegin(), keys.rend(), [](const std::string& key) {
    return key.ends_with(".snapshot");
  });
  const ProducerList uploaded = decode_producer_snapshot(bucket_->read(*last).value()).value();
  EXPECT_EQ(find_producer(uploaded, 7).value().txn_first_offset, 0);
}

TEST_F(RemoteReplica, ALeadersCopyUndoesAMistakenRestore) {
  upload_transactions();
  ASSERT_OK(other_.log->restart_from_remote(2));
  leader_.append_segments(1);
  commit();

  bucket_->write(kManifestKey,
                 leader_.machine.disk().read_file("/data/orders-0/oncelog.manifest").value());
  leader_.tier();

  EXPECT_EQ(leader_.log->offsets().local_start, 7);
  EXPECT_EQ(read_values(*leader_.log, 0), (Values{"1:a", "2:b", "5:5", "6:6"}));
}

TEST_F(RemoteReplica, ARestoredSingleNodeUploadsAfterARestart) {
  upload_transactions();
  TieredNode restored(bucket_);
  ASSERT_OK(restored.log->restart_from_remote(2));
  ASSERT_OK(restored.reopen());

  restored.append_segments(1);
  restored.tier();

  EXPECT_EQ(restored.log->offsets().local_start, 7);
  EXPECT_EQ(read_values(*restored.log, 0), (Values{"1:a", "2:b", "5:5", "6:6"}));
}

TEST_F(RemoteReplica, ACrashDuringARestartNeverLosesTheProducers) {
  upload_transactions();
  ASSERT_OK(other_.log->assign_leader_epoch(0));
  other_.append_segments(2);

  other_.machine.for_each_crash_state(
      [&] { ASSERT_OK(other_.log->restart_from_remote()); },
      [&](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"/data"}));
        const auto opened = crashed.store().open_log(kTieredLog.name);
        ASSERT_OK(opened);
        Log& log = **opened;
        if (log.remote_state().needs_restart) {
          EXPECT_ERROR(ErrorCode::kRemoteUnavailable, log.append(batch_of("x")));
        }
        ASSERT_OK(log.restart_from_remote());
        EXPECT_EQ(read_values(log, 0), (Values{"1:a", "2:b"}));
        EXPECT_TRUE(log.append(batch_of("b", {{9, 0}, 0})).value().duplicate);
      });
}

TEST_F(RemoteReplica, AReplacedLogDoesNotApplyItsDeletionToAnotherHistory) {
  leader_.append_segments(1);
  commit();
  leader_.tier();
  ASSERT_OK(other_.log->assign_leader_epoch(0));
  other_.append("deleted");
  other_.append("diverged");
  ASSERT_OK(other_.log->set_high_watermark(2));
  ASSERT_OK(other_.log->delete_records(1));

  other_.machine.for_each_crash_state([&] { ASSERT_OK(other_.log->restart_from_remote(2)); },
                                      [&](SimMachine& crashed) {
                                        ASSERT_OK(crashed.start({"/data"}));
                                        const auto log = crashed.store().open_log_with(
                                            kTieredLog.name, {.visibility = Visibility::kEmbedder});
                                        ASSERT_OK(log.value()->restart_from_remote(2));
                                        EXPECT_EQ(read_values(**log, 0), (Values{"0:0", "1:1"}));
                                      });
  other_.tier();

  EXPECT_EQ(read_values(*other_.log, 0), (Values{"0:0", "1:1"}));
}

TEST_F(RemoteReplica, AReplacedLogKeepsItsDeletionOfUploadedRecords) {
  leader_.append_segments(1);
  other_.follow(leader_, 2);
  leader_.tier();
  other_.tier();
  ASSERT_OK(other_.log->delete_records(1));
  leader_.append_segments(1);
  commit();
  leader_.tier();

  ASSERT_OK(other_.log->restart_from_remote(2));

  EXPECT_EQ(other_.log->offsets().log_start, 1);
  EXPECT_EQ(other_.log->offsets().log_end, 4);
}

TEST_F(RemoteReplica, ALogThatAgreesKeepsItsRecords) {
  leader_.append_segments(1);
  leader_.append("2");
  other_.follow(leader_, 3);
  leader_.tier();

  ASSERT_OK(other_.log->restart_from_remote(2));

  EXPECT_EQ(other_.log->offsets().local_start, 0);
  EXPECT_EQ(read_values(*other_.log, 0), (Values{"0:0", "1:1", "2:2"}));
}

TEST_F(RemoteReplica, ALeaderWithOtherRecordsNeitherUploadsNorDeletes) {
  leader_.append_segments(1);
  commit();
  leader_.tier();
  ASSERT_OK(other_.log->assign_leader_epoch(2));
  other_.append_segments(2);
  ASSERT_OK(other_.log->set_high_watermark(4));

  EXPECT_ERROR(ErrorCode::kRemoteCorrupt, other_.log->sync_remote());

  EXPECT_EQ(other_.log->apply_retention().value(), 0U);
  EXPECT_EQ(count_objects(*bucket_, ".log"), 1U);
}

TEST_F(RemoteReplica, LeadershipMovesMidUploadBetweenReplicasThatRolledDifferently) {
  leader_.append_segments(1);
  commit();
  ASSERT_OK(leader_.log->sync_remote());
  leader_.append_segments(2);
  for (const Offset end : {3, 5}) {
    other_.follow(leader_, end);
    other_.roll();
  }
  other_.follow(leader_, 6);
  bool has_moved = false;
  bucket_->on_request([&](const BucketRequest& request) {
    if (request.key.ends_with(".snapshot") && !std::exchange(has_moved, true)) {
      EXPECT_OK(other_.log->assign_leader_epoch(2));
      other_.tier();
    }
    return BucketFault::kNone;
  });

  EXPECT_FALSE(leader_.log->sync_remote().ok());
  ASSERT_OK(leader_.log->resign_leadership());
  leader_.tier();
  ASSERT_OK(other_.log->assign_leader_epoch(3));
  other_.tier();

  const Values all{"0:0", "1:1", "2:2", "3:3", "4:4", "5:5"};
  EXPECT_EQ(read_values(*other_.log, 0), all);
  EXPECT_EQ(read_values(*leader_.log, 0), all);
  EXPECT_EQ(leader_.log->offsets().local_start, 4);
  EXPECT_EQ(other_.log->remote_state().manifest->segments.size(), 3U);
  EXPECT_EQ(bucket_->keys().size(), 2U + 3 * 3);
}

TEST_F(RemoteReplica, EpochQueriesIncludeTheUploadedEpochs) {
  for (const LeaderEpoch epoch : {1, 3, 5}) {
    ASSERT_OK(leader_.log->assign_leader_epoch(epoch));
    leader_.append_segments(1);
  }
  leader_.append("6");
  commit();
  leader_.tier();
  ASSERT_OK(leader_.reopen());

  const LeaderEpochEnd end = leader_.log->end_offset_for_epoch(2).value();

  EXPECT_EQ(std::pair(end.epoch, end.end_offset), std::pair(1, Offset{2}));
  EXPECT_EQ(leader_.log->leader_epoch_start(), 4);
}

TEST_F(RemoteReplica, AnOutdatedCopyIsRetriedAndThenOutOfRange) {
  leader_.append_segments(2);
  commit();
  leader_.tier();
  ASSERT_OK(other_.log->restart_from_remote());
  ASSERT_OK(leader_.log->delete_records(2));
  leader_.tier();

  EXPECT_EQ(read_values(*other_.log, 0), Values{"REMOTE_UNAVAILABLE"});
  other_.tier();
  EXPECT_EQ(read_values(*other_.log, 0), Values{"OFFSET_OUT_OF_RANGE"});
}

TEST_F(RemoteReplica, AnElectionCancelsAQueuedRestart) {
  upload_transactions();
  std::optional<Status> restarted;

  other_.log->restart_from_remote(kNoLeaderEpoch,
                                  [&](const Status& status) { restarted = status; });
  ASSERT_OK(other_.log->assign_leader_epoch(2));
  other_.machine.run_until_idle();

  EXPECT_ERROR(ErrorCode::kBusy, restarted.value());
  EXPECT_EQ(other_.log->offsets().log_end, 0);
}

TEST_F(RemoteReplica, AFullTruncationOfAFollowerDeletesNoHistory) {
  upload_transactions();
  ASSERT_OK(other_.log->restart_from_remote());

  other_.machine.for_each_crash_state([&] { ASSERT_OK(other_.log->truncate_fully(0)); },
                                      [&](SimMachine& crashed) {
                                        ASSERT_OK(crashed.start({"/data"}));
                                        const auto log = crashed.store().open_log(kTieredLog.name);
                                        ASSERT_OK(log);
                                        ASSERT_OK((*log)->restart_from_remote());
                                        EXPECT_EQ(read_values(**log, 0), (Values{"1:a", "2:b"}));
                                      });
}

}  // namespace
}  // namespace oncelog::testing
