// Recovery, truncation, moves and backups verify batches before they derive anything from them.
#include <cerrno>

#include "oncelog/partition_copy.h"
#include "oncelog/repair.h"

#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

using StateFromCorruptLog = CorruptLog;
class StateFromCorruptBit : public AnyCorruptBit {};
INSTANTIATE_TEST_SUITE_P(Bits, StateFromCorruptBit, kAnyBit);

TEST_P(StateFromCorruptBit, AMoveFailsAndKeepsItsSource) {
  fill();
  flip(10, 15, GetParam());

  EXPECT_ERROR(ErrorCode::kDamaged, machine_.store().move_log(name_, "/b"));

  EXPECT_EQ(log_->directory(), "/a/t-0");
  EXPECT_TRUE(is_reported(10));
  EXPECT_TRUE(machine_.paths_with("/b/t-0").empty());
  EXPECT_EQ(put(*log_, "key", "v"), kEnd);
}

TEST_P(StateFromCorruptBit, ABackupCopiesAndReportsIt) {
  fill();
  flip(10, 15, GetParam());

  ASSERT_OK(log_->checkpoint_to("/backup"));

  EXPECT_TRUE(is_reported(10));
  EXPECT_EQ(*machine_.disk().read_file("/backup/t-0/" + file_name(FileKind::kLog, 10)),
            bytes_of(10));
  EXPECT_TRUE(machine_.paths_with("/backup/t-0/oncelog.sidecar").empty());
}

TEST_P(StateFromCorruptBit, ABackupOfAClosedLogReportsIt) {
  fill();
  stop();
  flip(10, 15, GetParam());

  const PartitionCopy copy = copy_partition_directory(machine_.io(), "/a/t-0", "/backup").value();

  ASSERT_TRUE(copy.corruption.has_value());
  EXPECT_EQ(copy.corruption.value_or(Error()).path, "/backup/t-0/" + file_name(FileKind::kLog, 10));
}

TEST_P(StateFromCorruptBit, RecoveryRebuildsNoIndexFromIt) {
  fill();
  stop();
  remove(path(10, FileKind::kOffsetIndex));
  flip(10, 15, GetParam());

  EXPECT_ERROR(ErrorCode::kDamaged, start());

  EXPECT_TRUE(machine_.paths_with(path(10, FileKind::kOffsetIndex)).empty());
}

TEST_P(StateFromCorruptBit, ARepairRemovesIt) {
  fill();
  stop();
  flip(10, 15, GetParam());
  FileSystem& files = machine_.io().files();

  ASSERT_OK(apply_repair(files, plan_repair(files, "/a/t-0", {.truncate = true}).value()));

  ASSERT_OK(start());
  const bool is_located = GetParam().byte != kEpochBit.byte;
  EXPECT_EQ(log_->offsets().log_end, is_located ? 15 : 10);
  EXPECT_TRUE(log_->scrub().value().findings.empty());
}

TEST_P(StateFromCorruptBit, ATruncationRemovesIt) {
  fill();
  flip(10, 15, GetParam());

  ASSERT_OK(log_->truncate(15));

  EXPECT_EQ(contents_of(*log_).size(), 15U);
  EXPECT_TRUE(log_->scrub().value().findings.empty());
}

TEST_F(StateFromCorruptLog, AChangedLastHeaderDoesNotMakeTheSidecarLookStale) {
  fill();
  stop();
  const std::vector<std::byte> intact = bytes_of(30);
  for (const BatchBit bit : {kEpochBit, kHighOffsetBit, kLowOffsetBit}) {
    ASSERT_OK(machine_.disk().write_file(path(30), intact));
    flip(30, kEnd - 1, bit);

    EXPECT_ERROR(ErrorCode::kDamaged, start());
  }
}

TEST_F(StateFromCorruptLog, AChangedLastHeaderIsFoundAfterAnyCrashInACompaction) {
  create();
  for (const char* key : {"x", "x"})
    put(*log_, key, "v");
  ASSERT_OK(log_->roll());
  stop();
  ASSERT_OK(start());
  const std::string segment = path(0);
  const std::size_t last_batch_bytes = bytes_of(0).size() - position_of(0, 1);
  int compacted_states = 0;

  machine_.for_each_crash_state(
      [&] { must_compact(*log_); },
      [&](SimMachine& crashed) {
        Result<std::vector<std::byte>> bytes = crashed.disk().read_file(segment);
        if (!bytes.ok() || !crashed.paths_with(".log.swap").empty()) return;
        compacted_states += bytes->size() == last_batch_bytes ? 1 : 0;
        bytes->at(bytes->size() - last_batch_bytes + kEpochBit.byte) ^= std::byte{2};
        ASSERT_OK(crashed.disk().write_file(segment, *bytes));
        ASSERT_OK(crashed.start({"/a", "/b"}));
        const auto log = crashed.store().open_log(name_, options_);
        if (log.ok()) {
          EXPECT_EQ((*log)->scrub().value().findings.size(), 1U);
        } else {
          EXPECT_ERROR(ErrorCode::kDamaged, log);
        }
      });

  EXPECT_GT(compacted_states, 0);
}

TEST_F(StateFromCorruptLog, RecoveryReportsTheHeadersThatItCannotIndex) {
  fill();
  stop();
  remove(path(30, FileKind::kOffsetIndex));
  flip(30, 32, kEpochBit);

  ASSERT_OK(start());

  EXPECT_TRUE(is_reported(30));
  EXPECT_EQ(fetch({.offset = 30}).value().next_offset, 32);
}

TEST_F(StateFromCorruptLog, ATruncationDoesNotAdoptAnOffsetThatMovedWithinAGap) {
  fill_with_gaps();
  flip(0, 2, kLowOffsetBit);

  EXPECT_ERROR(ErrorCode::kDamaged, log_->truncate(5));

  EXPECT_TRUE(is_reported(0));
}

TEST_F(StateFromCorruptLog, AReloadAfterAFullDiskDoesNotTruncateAtCorruption) {
  machine_.options().commit = CommitStrategy::kPerLog;
  fill();
  flip(30, 31, {batch_field::kMagic.offset, 6});
  const std::size_t size = bytes_of(30).size();
  ASSERT_OK(
      machine_.faults().add({.on = FaultPoint::kWrite, .file = "*.log", .sys_errno = ENOSPC}));

  EXPECT_FALSE(log_->append(make_keyed({{"key", "v"}})).ok());
  machine_.run_until_idle();

  EXPECT_GE(bytes_of(30).size(), size);
  EXPECT_TRUE(is_reported(30));
}

TEST_F(StateFromCorruptLog, ARepairThatRemovesTheSidecarRewritesAnIndexThatOnlyItConfirms) {
  create();
  begin_transaction();
  ASSERT_OK(log_->roll());
  abort_transaction();
  put(*log_, "a", "v");
  put(*log_, "b", "v");
  ASSERT_OK(log_->roll());
  put(*log_, "c", "v");
  const Offset corrupt = put(*log_, "d", "a value of some length");
  ASSERT_OK(log_->delete_records(1));
  ASSERT_OK(log_->apply_retention());
  stop();
  const std::string index = path(1, FileKind::kTxnIndex);
  const std::vector<std::byte> intact = machine_.disk().read_file(index).value();
  std::vector<std::byte> changed = intact;
  changed.back() ^= std::byte{1};  // the last stable offset, which the sidecar's hash omits
  ASSERT_OK(machine_.disk().write_file(index, changed));
  flip(4, corrupt, kValueBit);

  const RepairReport report =
      repair_partitions(machine_.io().files(), "/a/t-0", {.truncate = true}).value();

  EXPECT_FALSE(report.has_errors());
  EXPECT_EQ(machine_.disk().read_file(index).value(), intact);
}

/// A follower has rolled to offset 9, after a gap, and failed to write the batch.
class CorruptLogEndingInAGap : public CorruptLog {
 protected:
  void SetUp() override {
    machine_.options().commit = CommitStrategy::kPerLog;
    options_.segment_bytes = 1000;  // one batch each
    const auto append_at = [this](Offset offset) {
      return log_->append(numbered(make_keyed({{"key", std::string(600, 'v')}}), offset, 1),
                          as_replica(1));
    };
    create();
    ASSERT_OK(append_at(0));
    ASSERT_OK(append_at(1));
    ASSERT_OK(machine_.faults().add({.on = FaultPoint::kWrite, .file = "*09.log"}));
    ASSERT_FALSE(append_at(9).ok());
    ASSERT_OK(start());
    ASSERT_EQ(bases_of(*log_), (Offsets{0, 1, 9}));
    ASSERT_EQ(log_->offsets().log_end, 9);
    intact_ = bytes_of(0);
  }
  /// Replaces the corrupt segment of the backup, and opens it.
  Result<Offset> end_of_restored_backup() {
    log_.reset();
    ONCELOG_TRY(machine_.disk().write_file("/backup/t-0/" + file_name(FileKind::kLog, 0), intact_));
    ONCELOG_TRY(machine_.start({"/backup"}));
    ONCELOG_TRY_ASSIGN(log_, machine_.store().open_log(name_, options_));
    return log_->offsets().log_end;
  }

  std::vector<std::byte> intact_;
};

TEST_F(CorruptLogEndingInAGap, ABackupReturnsTheEndThatItsCopyHas) {
  flip(0, 0, kValueBit);

  const Offset end = log_->checkpoint_to("/backup").value();

  EXPECT_EQ(end_of_restored_backup().value(), end);
  EXPECT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 1}));
}

TEST_F(CorruptLogEndingInAGap, ABackupOfTheClosedLogReturnsTheEndThatItsCopyHas) {
  stop();
  flip(0, 0, kValueBit);

  const PartitionCopy copy = copy_partition_directory(machine_.io(), "/a/t-0", "/backup").value();

  EXPECT_EQ(end_of_restored_backup().value(), copy.log_end);
  EXPECT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 1}));
}

}  // namespace
}  // namespace oncelog::testing
