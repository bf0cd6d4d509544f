// Truncations, moves, scrubs and repairs that fail or are interrupted hide no corruption and invent
// none.
#include <cerrno>
#include <utility>

#include "oncelog/repair.h"
#include "oncelog/segment_repair.h"

#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

class FailedOperation : public CorruptLog {
 protected:
  /// Repeats a repair after a crash at each of its steps.
  void expect_repair_to_end_at(Offset end) {
    const auto repair = [](SimMachine& machine) {
      SimIo process(std::shared_ptr<SimDisk>(&machine.disk(), [](SimDisk*) {}));
      ASSERT_OK(repair_partitions(process.files(), "/a/t-0", {.truncate = true}));
    };
    machine_.for_each_crash_state(
        [&] { ASSERT_OK(repair_partitions(machine_.io().files(), "/a/t-0", {.truncate = true})); },
        [&](SimMachine& crashed) {
          repair(crashed);
          ASSERT_OK(crashed.start({"/a", "/b"}));
          const auto log = crashed.store().open_log(name_, options_);
          ASSERT_OK(log);
          EXPECT_EQ((*log)->offsets().log_end, end);
          EXPECT_TRUE((*log)->scrub().value().findings.empty());
        });
  }
};

TEST_F(FailedOperation, ATruncationShowsNoRecordWhoseAbortMarkerItHides) {
  create();
  put(*log_, "key", "committed");
  begin_transaction();
  ASSERT_OK(log_->roll());
  abort_transaction();
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kRename, .times = -1}));

  ASSERT_FALSE(log_->truncate(2).ok());

  EXPECT_EQ(log_->offsets().last_stable, 1);
  EXPECT_EQ(offsets_of(contents_of(*log_)), Offsets{0});
}

TEST_F(FailedOperation, AReadOnlyLogShowsNoRecordWhoseAbortMarkerFollowsARaisedOffset) {
  create();
  begin_transaction();
  ASSERT_OK(log_->roll());
  put(*log_, "key", "raised");
  abort_transaction();
  stop();
  flip(1, 1, kHighOffsetBit);
  remove(path(1, FileKind::kTxnIndex));
  options_.on_damage = OnDamage::kReadOnly;
  ASSERT_OK(start());

  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.isolation = Isolation::kReadCommitted}));
}

TEST_F(FailedOperation, AFullScanKeepsNoChangedEntryOfATransactionIndex) {
  create();
  put(*log_, "key", "deleted");
  ASSERT_OK(log_->roll());
  begin_transaction();
  abort_transaction();
  ASSERT_OK(log_->roll());
  ASSERT_OK(log_->delete_records(1));
  ASSERT_OK(log_->apply_retention());
  stop();
  const std::string index = path(1, FileKind::kTxnIndex);
  const std::vector<std::byte> intact = *machine_.disk().read_file(index);
  std::vector<std::byte> changed = intact;
  changed.at(17) ^= std::byte{1};  // the first offset becomes 0, which is no longer in the log
  ASSERT_OK(machine_.disk().write_file(index, changed));

  ASSERT_OK(start());

  EXPECT_EQ(*machine_.disk().read_file(index), intact);
}

TEST_F(FailedOperation, AReadOnlyLogShowsNoRecordWhoseAbortMarkerIsLost) {
  create();
  put(*log_, "key", "committed");
  begin_transaction();
  ASSERT_OK(log_->roll());
  abort_transaction();
  ASSERT_OK(log_->roll());
  put(*log_, "key", "after the corruption");
  stop();
  empty(2);
  options_.on_damage = OnDamage::kReadOnly;

  ASSERT_OK(start());

  const Isolation committed = Isolation::kReadCommitted;
  EXPECT_EQ(fetch({.offset = 0, .isolation = committed}).value().next_offset, 1);
  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 1, .isolation = committed}));
  EXPECT_EQ(fetch({.offset = 1}).value().batches().size(), 1U);
  EXPECT_EQ(fetch({.offset = 3, .isolation = committed}).value().batches().size(), 1U);
}

TEST_F(FailedOperation, AReloadDoesNotCutOffTheEndOfABatchWhoseLengthIsCorrupt) {
  machine_.options().commit = CommitStrategy::kPerLog;
  fill();
  std::vector<std::byte> corrupt = bytes_of(30);
  std::byte& length = corrupt.at(position_of(30, kEnd - 1) + batch_field::kBatchLength.end() - 1);
  length = static_cast<std::byte>(std::to_integer<int>(length) - 4);
  ASSERT_OK(machine_.disk().write_file(path(30), corrupt));
  ASSERT_OK(machine_.faults().add({.file = "*.log", .sys_errno = ENOSPC}));

  EXPECT_ERROR(ErrorCode::kDiskFull, log_->append(make_keyed({{"key", "refused"}})));
  machine_.run_until_idle();

  std::vector<std::byte> after = bytes_of(30);
  after.resize(std::min(after.size(), corrupt.size()));
  EXPECT_EQ(after, corrupt);
}

TEST_F(FailedOperation, ARepairDoesNotTakeTheBatchesAfterARaisedOffsetForATornWrite) {
  fill();
  stop();
  flip(30, 31, kHighOffsetBit);
  const std::vector<std::byte> corrupt = bytes_of(30);

  const RepairReport report = repair_partitions(machine_.io().files(), "/a/t-0").value();

  EXPECT_TRUE(report.partitions.at(0).needs_truncation);
  EXPECT_EQ(bytes_of(30), corrupt);
}

TEST_F(FailedOperation, ASegmentRepairDoesNotMissASegmentThatRetentionDeleted) {
  fill();
  ASSERT_OK(log_->delete_records(25));
  ASSERT_EQ(log_->apply_retention().value(), 2U);
  machine_.kill();
  SimIo process(std::shared_ptr<SimDisk>(&machine_.disk(), [](SimDisk*) {}));

  const auto repair = SegmentRepair::open(process.files(), "/a/t-0").value();

  for (std::size_t i = 0; i < repair->segments().size(); ++i)
    EXPECT_OK(repair->check(i));
}

TEST_F(FailedOperation, ASegmentRepairLeavesNoGapForLostBatchesWithoutASummary) {
  fill();
  stop();
  ASSERT_OK(start());
  put(*log_, "key", "after the summary");
  ASSERT_OK(log_->roll());
  put(*log_, "key", "in the next segment");
  empty(30);
  machine_.kill();
  SimIo process(std::shared_ptr<SimDisk>(&machine_.disk(), [](SimDisk*) {}));

  EXPECT_ERROR(ErrorCode::kUnsupported, SegmentRepair::open(process.files(), "/a/t-0"));
}

TEST_F(FailedOperation, ATruncationSavesTheSummaryThatRevealedTheCorruption) {
  fill();
  empty(20);

  EXPECT_ERROR(ErrorCode::kDamaged, log_->truncate(25));

  EXPECT_ERROR(ErrorCode::kDamaged, start());
}

TEST_F(FailedOperation, AMoveSavesTheSummaryThatRevealedTheCorruption) {
  fill();
  empty(20);

  EXPECT_ERROR(ErrorCode::kDamaged, machine_.store().move_log(name_, "/b"));

  EXPECT_ERROR(ErrorCode::kDamaged, start());
}

TEST_F(FailedOperation, AReloadAfterAFullDiskAdoptsNoChangedEpochOfASealedSegment) {
  machine_.options().commit = CommitStrategy::kPerLog;
  fill();
  flip(20, 25, kEpochBit);
  ASSERT_OK(
      machine_.faults().add({.on = FaultPoint::kWrite, .file = "*.log", .sys_errno = ENOSPC}));

  ASSERT_FALSE(log_->append(make_keyed({{"key", "v"}})).ok());
  machine_.run_until_idle();

  EXPECT_TRUE(is_reported(20));
  EXPECT_EQ(log_->leader_epoch(), 1);
}

TEST_F(FailedOperation, AReloadAfterAFailedMoveAdoptsNoChangedEpoch) {
  fill();
  // The destination's checkpoints are written once the copy is complete and verified.
  bool is_flipped = false;
  machine_.on_operation([&](const SimOperation& operation) {
    if (operation.path.starts_with("/b/oncelog.tmp.recovery-point") &&
        !std::exchange(is_flipped, true))
      flip(30, 32, kEpochBit);
  });
  ASSERT_OK(machine_.faults().add(
      {.on = FaultPoint::kWrite, .file = "/b/*recovery-point*", .sys_errno = ENOSPC}));

  EXPECT_FALSE(machine_.store().move_log(name_, "/b").ok());
  machine_.on_operation({});

  EXPECT_TRUE(is_reported(30));
  EXPECT_EQ(log_->leader_epoch(), 1);
  ASSERT_OK(start());
  EXPECT_EQ(log_->scrub().value().findings.size(), 1U);
}

TEST_F(FailedOperation, ATruncationRemovesAChangedEpochAfterAGap) {
  fill_with_gaps();
  flip(0, 5, kEpochBit);

  ASSERT_OK(log_->truncate(3));

  EXPECT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 2}));
}

TEST_F(FailedOperation, ATruncationDoesNotAdoptAChangedEpochBelowTheLogStart) {
  fill();
  ASSERT_OK(log_->delete_records(33));
  flip(30, 31, kEpochBit);

  EXPECT_ERROR(ErrorCode::kDamaged, log_->truncate(34));
}

TEST_F(FailedOperation, AFetchVerifiesTheEpochOfTheBatchInWhichTheLogStarts) {
  create();
  must_append(*log_, make_keyed({{"a", "v"}, {"b", "v"}}));
  ASSERT_OK(log_->delete_records(1));
  ASSERT_OK(log_->flush());
  flip(0, 0, kEpochBit);

  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 1, .verify_epochs = true}));
}

TEST_F(FailedOperation, ALogWithoutEpochsWithholdsAChangedEpochOnceItIsKnown) {
  ASSERT_OK(start());
  put(*log_, "a", "v");
  put(*log_, "b", "v");
  ASSERT_OK(log_->flush());
  flip(0, 1, kEpochBit);

  ASSERT_EQ(log_->scrub().value().findings.size(), 1U);

  EXPECT_EQ(fetch({.offset = 0}).value().next_offset, 1);
  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 1}));
}

TEST_F(FailedOperation, AScrubDuringASwapHasNoFinding) {
  machine_.options().background = true;
  machine_.options().compaction_interval_ms = 100;
  fill(3);
  int scrubs_in_swap = 0;
  for (int polls = 0; polls < 10'000 && bases_of(*log_).size() > 2; ++polls) {
    machine_.store().poll(10'000'000);
    if (machine_.paths_with(".cleaned").empty() && machine_.paths_with(".swap").empty()) continue;
    ++scrubs_in_swap;

    const Result<ScrubReport> report = log_->scrub();

    ASSERT_TRUE(report.ok() ? report->findings.empty() : report.error().code == ErrorCode::kBusy);
  }
  EXPECT_GT(scrubs_in_swap, 0);
  EXPECT_OK(log_->integrity());
}

TEST_F(FailedOperation, AnInterruptedRepairStillRemovesAChangedOffset) {
  fill();
  stop();
  flip(30, 32, kHighOffsetBit);

  expect_repair_to_end_at(32);
}

TEST_F(FailedOperation, AnInterruptedRepairStillRemovesAChangedEpochBelowTheLogStart) {
  fill();
  ASSERT_OK(log_->delete_records(5));
  stop();
  flip(0, 2, kEpochBit);

  expect_repair_to_end_at(5);
}

TEST_F(FailedOperation, AnInterruptedRepairStillRemovesAChangedOffsetBelowTheLogStart) {
  fill();
  ASSERT_OK(log_->delete_records(5));
  stop();
  flip(0, 2, kHighOffsetBit);

  expect_repair_to_end_at(5);
}

TEST_F(FailedOperation, AnInterruptedRepairLeavesNoGapForAnEmptiedSegment) {
  fill();
  stop();
  empty(10);

  expect_repair_to_end_at(10);
}

TEST_F(FailedOperation, ARepairOfAnEmptiedSegmentAfterAGapEndsTheLogBeforeTheGap) {
  options_.segment_bytes = 1000;
  create();
  put(*log_, "a", std::string(600, 'v'));
  put(*log_, "x", "v");
  ASSERT_OK(log_->roll());
  put(*log_, "x", std::string(600, 'v'));
  ASSERT_OK(log_->roll());
  must_compact(*log_);
  stop();
  empty(2);

  expect_repair_to_end_at(1);
}

}  // namespace
}  // namespace oncelog::testing
