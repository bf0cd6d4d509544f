// The checks with which a replica finds damage that no CRC shows, or that a file range would hide.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/recorded_loss.h"

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

namespace {

constexpr const char* kFirstSegment = "data/t-0/00000000000000000000.log";
constexpr const char* kSidecar = "data/t-0/oncelog.sidecar";

/// Offsets 0 to 4 are in epoch 1 and a sealed segment; 3 is aborted. Offset 5 is in epoch 4.
class DamagedReplica : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.options().cluster_id = "b25jZWxvZy10ZXN0LWlkMQ";
    machine_.options().verify_identity = true;
    ASSERT_OK(open());
    ASSERT_OK(log_->assign_leader_epoch(1));
    for (int i = 0; i < 3; ++i)
      must_append(*log_, make_batch({}));
    must_append(*log_,
                make_batch({.producer_id = 6, .epoch = 0, .sequence = 0, .transactional = true}));
    must_append(*log_, make_marker(6, 0, ControlType::kAbort), as_coordinator());
    ASSERT_OK(log_->roll());
    ASSERT_OK(log_->assign_leader_epoch(4));
    must_append(*log_, make_batch({}));
    ASSERT_OK(log_->set_high_watermark(5));
    ASSERT_OK(machine_.store().close());
  }

  Status open(bool sole_writer = true) {
    log_ = nullptr;
    ONCELOG_TRY(machine_.start({"data"}));
    ONCELOG_TRY_ASSIGN(
        log_, machine_.store().open_log_with({"t", 0}, {.visibility = Visibility::kEmbedder,
                                                        .on_damage = OnDamage::kReadOnly,
                                                        .sole_writer = sole_writer}));
    return log_->integrity();
  }
  void flip(const std::string& path, std::int64_t position, std::uint8_t mask) {
    std::vector<std::byte> bytes = machine_.disk().read_file(path).value();
    bytes.at(static_cast<std::size_t>(position)) ^= std::byte{mask};
    ASSERT_OK(machine_.disk().write_file(path, bytes));
  }
  void write(const std::string& path, const std::string& text) {
    ASSERT_OK(machine_.disk().write_file(path, std::as_bytes(std::span(text))));
  }
  Result<FetchPage> ranges(Offset offset, RangeCheck check) {
    return log_->fetch({.offset = offset, .file_ranges_only = true, .range_check = check}, buffer_);
  }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
  FetchBuffer buffer_;
};

TEST_F(DamagedReplica, AMissingFirstSegmentIsRetentionOnlyIfAnotherProgramMayHaveRun) {
  ASSERT_OK(machine_.disk().remove_file(kFirstSegment));

  EXPECT_FALSE(open().ok());
  EXPECT_FALSE(open().ok()) << "the first open has erased the evidence";
  ASSERT_OK(open(false));
  ASSERT_OK(machine_.store().checkpoint());
  ASSERT_OK(open());
}

TEST_F(DamagedReplica, ARaisedBaseOffsetDoesNotHideThatASealedSegmentIsShorter) {
  std::vector<std::byte> bytes = machine_.disk().read_file(kFirstSegment).value();
  bytes.resize(static_cast<std::size_t>(batch_bytes()));
  bytes.at(sizeof(Offset) - 1) = std::byte{4};  // the segment's last offset
  ASSERT_OK(machine_.disk().write_file(kFirstSegment, bytes));

  EXPECT_ERROR(ErrorCode::kDamaged, open());
}

TEST_F(DamagedReplica, ALogStartIsFoundWhereNoneWasEverSet) {
  write("data/log-start-offset-checkpoint", "0\n1\nt 0 3\n");

  EXPECT_FALSE(open().ok());
}

TEST_F(DamagedReplica, ARaisedLogStartIsFoundAfterACrash) {
  ASSERT_OK(open());
  ASSERT_OK(log_->delete_records(1));
  machine_.lose_power();
  write("data/log-start-offset-checkpoint", "0\n1\nt 0 3\n");

  EXPECT_NE(open().error().message.find("offsets 1 to 2"), std::string::npos);
}

TEST_F(DamagedReplica, NoCrashInADeletionOrTruncationLooksLikeDamage) {
  ASSERT_OK(open());
  machine_.for_each_crash_state(
      [&] {
        ASSERT_OK(log_->delete_records(5));
        ASSERT_OK(log_->apply_retention());
        ASSERT_OK(log_->truncate_fully(20));
        ASSERT_OK(log_->truncate_fully(2));
      },
      [&](SimMachine& crashed) {
        crashed.options() = machine_.options();
        ASSERT_OK(crashed.start({"data"}));
        ASSERT_OK(crashed.store().open_log_with({"t", 0}, {.sole_writer = true}));
      });
}

TEST_F(DamagedReplica, ARaisedHighWatermarkExposesNothing) {
  write("data/replication-offset-checkpoint", "0\n1\nt 0 6\n");

  ASSERT_OK(open());
  EXPECT_EQ(log_->offsets().high_watermark, 5);
}

TEST_F(DamagedReplica, WrongDerivedFilesAreRebuiltAtOpen) {
  flip("data/t-0/00000000000000000000.txnindex", 9, 1);
  ASSERT_OK(open());
  EXPECT_EQ(read_offsets(*log_, Isolation::kReadCommitted), (Offsets{0, 1, 2}));

  ASSERT_OK(machine_.store().close());
  write("data/t-0/leader-epoch-checkpoint", "0\n2\n1 0\n4 1\n");
  ASSERT_OK(open());
  EXPECT_EQ(log_->end_offset_for_epoch(1)->end_offset, 5);
}

TEST_F(DamagedReplica, ATransactionIndexThatChangesLaterFailsTheFetch) {
  ASSERT_OK(open());
  flip("data/t-0/00000000000000000000.txnindex", 9, 1);

  EXPECT_FALSE(log_->fetch({.isolation = Isolation::kReadCommitted}, buffer_).ok());
  EXPECT_FALSE(log_->integrity().ok());
}

TEST_F(DamagedReplica, CheckedRangesEndBeforeACorruptPayloadOrOffset) {
  for (const std::int64_t position : {batch_bytes() + 7, 2 * batch_bytes() - 2}) {
    flip(kFirstSegment, position, 2);
    ASSERT_OK(open());

    const bool is_in_payload = position > batch_bytes() + 7;
    EXPECT_EQ(ranges(0, RangeCheck::kNever)->bytes > batch_bytes(), is_in_payload);
    EXPECT_EQ(ranges(0, RangeCheck::kWhenInDoubt)->bytes, batch_bytes());
    EXPECT_FALSE(ranges(1, RangeCheck::kWhenInDoubt).ok());
    EXPECT_FALSE(log_->integrity().ok());
    flip(kFirstSegment, position, 2);
  }
}

TEST_F(DamagedReplica, AChangedEpochIsFoundByAFetchAndByAFullScan) {
  flip(kFirstSegment, batch_bytes() + 15, 2);
  ASSERT_OK(open());
  EXPECT_EQ(log_->fetch({.verify_epochs = true}, buffer_)->next_offset, 1);
  EXPECT_FALSE(log_->fetch({.offset = 1, .verify_epochs = true}, buffer_).ok());

  ASSERT_OK(machine_.disk().remove_file("data/t-0/leader-epoch-checkpoint"));
  EXPECT_FALSE(open().ok());
}

TEST_F(DamagedReplica, ACorruptJournalIsKeptAndRecordedAsLostOnRequest) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  ASSERT_OK(open());
  machine_.run_until_idle();
  must_append(*log_, make_batch({}));
  machine_.run_until_idle();
  machine_.lose_power();
  write("data/oncelog.journal", std::string(1 << 16, 'x'));
  EXPECT_FALSE(open().ok());

  machine_.options().sets_aside_corrupt_journal = true;
  ASSERT_OK(open());
  EXPECT_EQ(machine_.paths_with("oncelog-damaged-journal").size(), 1U);
  EXPECT_EQ(list_recorded_losses(machine_.io().files(), "data")->size(), 1U);
}

TEST_F(DamagedReplica, AScrubTakesAMissingSegmentForDamageButNotATruncationUnderWay) {
  for (int polls = 0; polls < 40; ++polls) {
    SimMachine copy(machine_.disk().clone());
    ASSERT_OK(copy.start({"data"}));
    const std::shared_ptr<Log> log = copy.store().open_log({"t", 0}).value();
    log->truncate(1, nullptr);
    for (int i = 0; i < polls; ++i)
      copy.store().poll();
    static_cast<void>(log->scrub());
    EXPECT_TRUE(log->integrity().ok()) << polls;
  }
  ASSERT_OK(open());
  ASSERT_OK(machine_.disk().remove_file(kFirstSegment));
  EXPECT_FALSE(log_->scrub().ok());
  EXPECT_FALSE(log_->integrity().ok());
}

TEST_F(DamagedReplica, NoFetchSkipsTheLostEndOfAnOpenSegment) {
  ASSERT_OK(open());
  const std::vector<std::byte> bytes = machine_.disk().read_file(kFirstSegment).value();
  for (std::int64_t size = 0; size < 2 * batch_bytes(); ++size) {
    ASSERT_OK(machine_.disk().write_file(kFirstSegment,
                                         std::span(bytes).first(static_cast<std::size_t>(size))));
    for (const Offset offset : {1, 2}) {
      EXPECT_FALSE(log_->fetch({.offset = offset}, buffer_).ok()) << size;
      EXPECT_FALSE(ranges(offset, RangeCheck::kWhenInDoubt).ok()) << size;
    }
  }
}

TEST_F(DamagedReplica, AScrubFindsThatTheActiveSegmentWasDeleted) {
  ASSERT_OK(open());
  ASSERT_OK(machine_.disk().remove_file("data/t-0/00000000000000000005.log"));

  EXPECT_FALSE(log_->scrub().ok());
  EXPECT_FALSE(log_->integrity().ok());
}

TEST_F(DamagedReplica, ARaisedEpochOfTheLastBatchIsNotANewEpoch) {
  ASSERT_OK(open());
  must_append(*log_, make_batch({}));
  machine_.lose_power();
  flip("data/t-0/00000000000000000005.log", batch_bytes() + 15, 1);
  EXPECT_FALSE(open().ok());
}

TEST_F(DamagedReplica, NoEpochStartsInsideABatch) {
  ASSERT_OK(open());
  must_append(*log_, make_batch({.count = 3}));
  machine_.lose_power();
  write("data/t-0/leader-epoch-checkpoint", "0\n3\n1 0\n4 5\n5 8\n");
  EXPECT_FALSE(open().ok());
}

TEST_F(DamagedReplica, NoCrashWhileAFollowerChangesEpochsLooksLikeDamage) {
  ASSERT_OK(open());
  machine_.for_each_crash_state(
      [&] {
        ASSERT_OK(log_->assign_leader_epoch(6));
        ASSERT_OK(log_->resign_leadership());
        must_append(*log_,
                    joined(numbered(make_batch({}), 6, 5), numbered(make_batch({}), 7, 7),
                           numbered(make_batch({}), 8, 9)),
                    as_replica(8));
        must_append(*log_, numbered(make_batch({}), 8, 7), as_replica(8));
        ASSERT_OK(log_->truncate(7));
        must_append(*log_, numbered(make_batch({}), 7, 10), as_replica(10));
        ASSERT_OK(log_->truncate(2));
      },
      [&](SimMachine& crashed) {
        crashed.options() = machine_.options();
        ASSERT_OK(crashed.start({"data"}));
        ASSERT_OK(crashed.store().open_log_with({"t", 0}, {.sole_writer = true}));
      });
}

TEST_F(DamagedReplica, ALogWithoutItsSidecarOpensIfItHasNoGap) {
  ASSERT_OK(machine_.disk().remove_file(kSidecar));

  EXPECT_OK(open());
}

TEST_F(DamagedReplica, AMissingSidecarHidesNoChangedOffset) {
  ASSERT_OK(machine_.disk().remove_file(kSidecar));
  flip("data/t-0/00000000000000000005.log", 6, 1);

  EXPECT_NE(open().error().message.find("offset 261"), std::string::npos);
}

TEST_F(DamagedReplica, AnInvalidSidecarHidesNoChangedEpoch) {
  flip(kSidecar, 30, 1);
  flip(kFirstSegment, 15, 1);

  EXPECT_NE(open().error().message.find("leader epoch 0"), std::string::npos);
}

TEST_F(DamagedReplica, AMissingSidecarHidesNoShortenedSegment) {
  ASSERT_OK(machine_.disk().remove_file(kSidecar));
  std::vector<std::byte> bytes = machine_.disk().read_file(kFirstSegment).value();
  bytes.resize(static_cast<std::size_t>(2 * batch_bytes()));
  ASSERT_OK(machine_.disk().write_file(kFirstSegment, bytes));

  EXPECT_NE(open().error().message.find("offsets 2 to 4"), std::string::npos);
}

TEST_F(DamagedReplica, AShortenedSegmentPastTheSidecarIsNotCompaction) {
  const std::vector<std::byte> older_sidecar = machine_.disk().read_file(kSidecar).value();
  ASSERT_OK(open());
  must_append(*log_, make_batch({}));
  ASSERT_OK(log_->roll());
  must_append(*log_, make_batch({}));
  ASSERT_OK(machine_.store().checkpoint());
  machine_.lose_power();
  ASSERT_OK(machine_.disk().write_file(kSidecar, older_sidecar));
  const std::string segment = "data/t-0/00000000000000000005.log";
  std::vector<std::byte> bytes = machine_.disk().read_file(segment).value();
  bytes.resize(static_cast<std::size_t>(batch_bytes()));
  ASSERT_OK(machine_.disk().write_file(segment, bytes));

  EXPECT_FALSE(open().ok());
}

TEST_F(DamagedReplica, ARaisedOffsetOfTheLastBatchIsNotAGap) {
  ASSERT_OK(open());
  must_append(*log_, make_batch({}));
  machine_.lose_power();
  flip("data/t-0/00000000000000000005.log", batch_bytes() + 6, 1);

  EXPECT_NE(open().error().message.find("offset 262"), std::string::npos);
}

TEST_F(DamagedReplica, ACopiedGapIsNotDamageAfterACrash) {
  ASSERT_OK(open());
  must_append(*log_, joined(numbered(make_batch({}), 9, 4), numbered(make_batch({}), 10, 4)),
              as_replica(4));
  machine_.lose_power();

  ASSERT_OK(open());
  EXPECT_EQ(log_->offsets().log_end, 11);
}

TEST_F(DamagedReplica, NoCrashWhileAFollowerCopiesOrTruncatesGapsLooksLikeDamage) {
  ASSERT_OK(open());
  machine_.for_each_crash_state(
      [&] {
        must_append(*log_, joined(numbered(make_batch({}), 9, 4), numbered(make_batch({}), 12, 4)),
                    as_replica(4));
        must_append(*log_, numbered(make_batch({}), 20, 4), as_replica(4));
        ASSERT_OK(log_->roll());
        must_append(*log_, numbered(make_batch({}), 21, 4), as_replica(4));
        ASSERT_OK(log_->truncate(21));
      },
      [&](SimMachine& crashed) {
        crashed.options() = machine_.options();
        ASSERT_OK(crashed.start({"data"}));
        ASSERT_OK(crashed.store().open_log_with({"t", 0}, {.sole_writer = true}));
      });
}

TEST_F(DamagedReplica, ARaisedOffsetIsFoundAfterACopiedGap) {
  ASSERT_OK(open());
  must_append(*log_, numbered(make_batch({}), 8, 4), as_replica(4));
  machine_.lose_power();
  flip("data/t-0/00000000000000000005.log", batch_bytes() + 7, 1);

  EXPECT_NE(open().error().message.find("offset 9"), std::string::npos);
}

TEST_F(DamagedReplica, NoFetchReturnsABatchThatMovedWithinAGap) {
  ASSERT_OK(open());
  must_append(*log_, joined(numbered(make_batch({}), 8, 4), numbered(make_batch({}), 12, 4)),
              as_replica(4));
  ASSERT_OK(log_->roll());
  ASSERT_OK(machine_.store().close());
  const FetchRequest request{.offset = 6, .isolation = Isolation::kLogEnd, .verify_epochs = true};
  ASSERT_OK(open());
  EXPECT_OK(log_->fetch(request, buffer_));

  ASSERT_OK(machine_.store().close());
  flip("data/t-0/00000000000000000005.log", batch_bytes() + 7, 1);
  ASSERT_OK(open());
  EXPECT_FALSE(log_->fetch(request, buffer_).ok());
  EXPECT_FALSE(log_->integrity().ok());
}

TEST_F(DamagedReplica, ARaisedOffsetDoesNotMakeTheNextBatchATornWrite) {
  ASSERT_OK(open());
  must_append(*log_,
              joined(numbered(make_batch({}), 6, 4), numbered(make_batch({}), 7, 4),
                     numbered(make_batch({}), 10, 4)),
              as_replica(4));
  machine_.lose_power();
  flip("data/t-0/00000000000000000005.log", batch_bytes() + 7, 1);

  EXPECT_NE(open().error().message.find("starts at offset 7"), std::string::npos);
}

TEST_F(DamagedReplica, ARaisedOffsetDoesNotMakeUpForALostSegment) {
  ASSERT_OK(machine_.disk().remove_file("data/t-0/00000000000000000005.log"));
  flip(kFirstSegment, batch_bytes() + 7, 64);

  EXPECT_FALSE(open().ok());
}

TEST_F(DamagedReplica, AMissingCopyHidesNoRaisedLogStart) {
  ASSERT_OK(machine_.disk().remove_file("data/oncelog.log-starts"));
  write("data/log-start-offset-checkpoint", "0\n1\nt 0 3\n");

  EXPECT_FALSE(open().ok());
}

TEST_F(DamagedReplica, ATruncationDoesNotHideAMissingFirstSegment) {
  ASSERT_OK(open());
  must_append(*log_, make_batch({}));
  ASSERT_OK(machine_.disk().remove_file(kFirstSegment));

  EXPECT_FALSE(log_->truncate(6).ok());
  EXPECT_FALSE(log_->integrity().ok());
  machine_.lose_power();
  EXPECT_FALSE(open().ok());
}

TEST_F(DamagedReplica, NoCrashAfterATruncationInsideABatchLooksLikeDamage) {
  ASSERT_OK(open());
  must_append(*log_, make_batch({.count = 3}));
  ASSERT_OK(log_->truncate(7));
  machine_.for_each_crash_state(
      [&] { must_append(*log_, make_batch({})); },
      [&](SimMachine& crashed) {
        crashed.options() = machine_.options();
        ASSERT_OK(crashed.start({"data"}));
        ASSERT_OK(crashed.store().open_log_with({"t", 0}, {.sole_writer = true}));
      });
  machine_.lose_power();

  ASSERT_OK(open());
  EXPECT_EQ(log_->offsets().log_end, 8);
}

TEST_F(DamagedReplica, ATruncationDoesNotHideAChangedEpoch) {
  ASSERT_OK(open());
  flip(kFirstSegment, batch_bytes() + 15, 2);
  const auto truncated = log_->truncate(3);
  ASSERT_FALSE(truncated.ok());
  EXPECT_EQ(truncated.error().code, ErrorCode::kDamaged);
}

}  // namespace

}  // namespace oncelog::testing
