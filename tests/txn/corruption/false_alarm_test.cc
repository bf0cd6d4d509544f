// The gaps and index entries that compaction leaves do not count as corruption after an
// interrupted truncation or a repair.
#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/repair.h"

#include "index/txn_index.h"
#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

class CompactedReplica : public CorruptLog {
 protected:
  CompactedReplica() {
    machine_.options().cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
    machine_.options().verify_identity = true;
    options_.sole_writer = true;
  }

  using Disks = std::vector<std::shared_ptr<SimDisk>>;
  /// The disk after a kill at each operation of `action` that syncs or changes a name.
  static Disks kill_states(SimMachine& machine, const std::function<void()>& action) {
    Disks disks;
    machine.on_operation([&](const SimOperation& operation) {
      using Kind = SimOperationKind;
      if (operation.kind == Kind::kSync || operation.kind == Kind::kSyncDirectory ||
          operation.kind == Kind::kRename)
        disks.push_back(machine.disk().clone());
    });
    action();
    machine.on_operation(nullptr);
    EXPECT_FALSE(disks.empty());
    return disks;
  }
  /// Expects the log to open, and returns the kill states of that recovery.
  Disks recover(const std::shared_ptr<SimDisk>& disk) {
    SimMachine machine(disk);
    machine.options() = machine_.options();
    EXPECT_OK(machine.start({"/a", "/b"}));
    return kill_states(machine, [&] { EXPECT_OK(machine.store().open_log(name_, options_)); });
  }
  void expect_to_survive_two_kills(const std::function<void()>& action) {
    for (const auto& once : kill_states(machine_, action)) {
      for (const auto& twice : recover(once)) {
        recover(twice);
        if (HasFailure()) return;
      }
    }
  }
};

/// All records are deleted but still on disk, and a truncation has emptied the epoch history.
class EmptiedEpochs : public CorruptLog, public ::testing::WithParamInterface<bool> {
 protected:
  void SetUp() override {
    fill();
    if (GetParam()) {
      ASSERT_OK(log_->roll());
    }
    ASSERT_OK(log_->delete_records(kEnd));
    ASSERT_OK(log_->truncate(kEnd));
    ASSERT_EQ(log_->leader_epoch(), kNoLeaderEpoch);
  }
  void expect_no_errors() {
    stop();
    ASSERT_TRUE(machine_.disk().read_file(path(3 * kPerSegment)).ok());
    const VerifyReport report = verify_partition(machine_.io().files(), directory_).value();
    for (const VerifyFinding& finding : report.findings)
      EXPECT_NE(finding.severity, Severity::kError) << finding.what;
  }
};
INSTANTIATE_TEST_SUITE_P(Rolled, EmptiedEpochs, ::testing::Bool());

/// Compaction has emptied the first segment, and one of its indexes is missing.
class EmptySegmentWithoutIndex : public CorruptLog, public ::testing::WithParamInterface<FileKind> {
 protected:
  static constexpr Offset kBase = 5;  // a scrub from offset 0 skips an empty segment there

  void SetUp() override {
    options_.segment_bytes = 1000;  // the segments are not merged
    create();
    ASSERT_OK(log_->truncate_fully(kBase));
    for (int segment = 0; segment < 2; ++segment) {
      put(*log_, "a", std::string(600, 'v'));
      ASSERT_OK(log_->roll());
    }
    must_compact(*log_);
    stop();
    ASSERT_TRUE(bytes_of(kBase).empty());
    remove(path(kBase, GetParam()));
  }
};
INSTANTIATE_TEST_SUITE_P(Indexes, EmptySegmentWithoutIndex,
                         ::testing::Values(FileKind::kOffsetIndex, FileKind::kTimeIndex));

TEST_P(EmptySegmentWithoutIndex, IsIntactForVerifyRepairRecoveryAndScrub) {
  FileSystem& files = machine_.io().files();
  const VerifyReport verified = verify_partition(files, directory_).value();
  EXPECT_EQ(
      std::ranges::count(verified.findings, file_name(GetParam(), kBase), &VerifyFinding::file), 0);
  EXPECT_EQ(repair_partitions(files, directory_).value().partitions.at(0).actions.size(), 0U);
  ASSERT_OK(start());

  const ScrubReport report = log_->scrub().value();

  EXPECT_EQ(report.segments, 2);
  EXPECT_EQ(report.findings.size(), 0U);
}

TEST_P(EmptySegmentWithoutIndex, DoesNotExcuseTheMissingIndexOfAnotherSegment) {
  ASSERT_OK(start());
  remove(path(kBase + 1, GetParam()));

  const ScrubReport report = log_->scrub().value();

  ASSERT_EQ(report.findings.size(), 1U);
  EXPECT_EQ(report.findings[0].file, file_name(GetParam(), kBase + 1));
}

TEST_P(EmptiedEpochs, AreNoError) {
  expect_no_errors();
}

TEST_P(EmptiedEpochs, AreNotRestoredForBatchesWithoutAnEpoch) {
  put(*log_, "a", "v");

  ASSERT_OK(start());

  EXPECT_EQ(log_->leader_epoch(), kNoLeaderEpoch);
  ASSERT_OK(log_->assign_leader_epoch(2));
  put(*log_, "b", "v");
  expect_no_errors();
}

TEST_F(CompactedReplica, OpensAfterAnInterruptedTruncationIfItsLastBatchFollowsAGap) {
  fill_with_gaps();
  ASSERT_OK(log_->truncate(5));

  machine_.for_each_crash_state([&] { ASSERT_OK(log_->truncate(1)); },
                                [&](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"/a", "/b"}));
                                  EXPECT_OK(crashed.store().open_log(name_, options_));
                                });
}

TEST_F(CompactedReplica, OpensAfterATruncationFailedToSaveTheSidecar) {
  fill_with_gaps();
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "*.sidecar"}));
  ASSERT_FALSE(log_->truncate(5).ok());

  ASSERT_OK(start());

  EXPECT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 2, 4, 5}));
}

TEST_F(CompactedReplica, SavesAnEpochWithoutBatchesBeforeAMoveLetsAppendsContinue) {
  fill_with_gaps();
  ASSERT_OK(log_->assign_leader_epoch(2));

  ASSERT_OK(machine_.store().move_log(name_, "/b"));

  const auto saved = machine_.disk().read_file(log_->directory() + "/leader-epoch-checkpoint");
  EXPECT_TRUE(std::ranges::equal(saved.value(),
                                 std::as_bytes(std::span(std::string_view("0\n2\n1 0\n2 6\n")))));
}

TEST_F(CompactedReplica, SavesAnEpochWhoseSaveFailedBeforeItsFirstBatch) {
  fill_with_gaps();
  ASSERT_OK(machine_.faults().add({.file = "*leader-epoch-checkpoint", .times = -1}));
  ASSERT_FALSE(log_->assign_leader_epoch(2).ok());

  EXPECT_ERROR(ErrorCode::kIo, log_->append(make_keyed({{"a", "v"}})));

  machine_.faults().clear();
  put(*log_, "a", "v");
  EXPECT_OK(start());
}

TEST_F(CompactedReplica, TruncationDoesNotReopenATransactionThatWasCompactedAway) {
  options_.segment_bytes = 2000;
  options_.delete_retention_ms = 0;
  const std::string large(1200, 'v');  // keeps the compaction from merging the segments
  create();
  put(*log_, "first", large);
  begin_transaction();
  ASSERT_OK(log_->roll());
  abort_transaction();
  const Offset end = put(*log_, "second", large) + 1;
  must_append(*log_, make_marker(7, 1, ControlType::kAbort), as_coordinator());
  for (int pass = 0; pass < 4; ++pass) {
    put(*log_, "last", "v");
    ASSERT_OK(log_->roll());
    must_compact(*log_);
    machine_.io().clock().sleep_ns(1'000'000'000);
  }

  ASSERT_OK(log_->truncate(end));

  EXPECT_EQ(log_->offsets().last_stable, end);
}

TEST_F(CompactedReplica, OpensAfterKillsInATruncationAndItsRecovery) {
  fill_with_gaps();

  expect_to_survive_two_kills([&] { ASSERT_OK(log_->truncate(5)); });
}

TEST_F(CompactedReplica, OpensAfterKillsInAFullTruncationAndItsRecovery) {
  fill_with_gaps();

  expect_to_survive_two_kills([&] {
    ASSERT_OK(log_->truncate_fully(3));
    ASSERT_OK(log_->truncate_fully(20));
    ASSERT_OK(log_->truncate_fully(2));
  });
}

TEST_F(CompactedReplica, OpensAfterKillsInATruncationToADeletedGapAndItsRecovery) {
  fill_with_gaps();

  expect_to_survive_two_kills([&] {
    ASSERT_OK(log_->delete_records(4));
    ASSERT_OK(log_->truncate(4));
  });
}

TEST_F(CompactedReplica, OpensAfterKillsInATruncationOfACopiedGapAndItsRecovery) {
  create();
  for (const Offset offset : {0, 9})
    must_append(*log_, numbered(make_keyed({{"a", "v"}}), offset, 1), as_replica(1));

  expect_to_survive_two_kills([&] { ASSERT_OK(log_->truncate(1)); });
}

TEST_F(CompactedReplica, OpensAfterKillsInACompactionOrRetentionAndItsRecovery) {
  options_.cleaner_memory_bytes_max = 16 << 10;
  fill_with_gaps();
  put(*log_, "c", "v");

  expect_to_survive_two_kills([&] {
    ASSERT_OK(log_->roll());
    must_compact(*log_);
    ASSERT_OK(log_->delete_records(7));
    ASSERT_OK(log_->apply_retention());
  });
}

// As release 0.1.5 leaves an interrupted truncation.
TEST_F(CompactedReplica, OpensWithOnlyATemporarySidecarAfterARepair) {
  fill_with_gaps();
  ASSERT_OK(log_->truncate(5));
  machine_.kill();
  machine_.rename("/a/t-0/oncelog.sidecar", "/a/t-0/oncelog.tmp.oncelog.sidecar");
  ASSERT_OK(repair_partitions(machine_.io().files(), "/a/t-0"));

  ASSERT_OK(start());

  EXPECT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 2, 4}));
  EXPECT_TRUE(machine_.paths_with("oncelog.tmp.").empty());
}

TEST_F(CompactedReplica, ARepairRestoresNoAbortedTransactionThatCompactionDropped) {
  options_.segment_bytes = 1000;  // the segments are not merged, so their snapshots are kept
  create();
  put(*log_, "a", std::string(500, 'v'));
  begin_transaction();
  ASSERT_OK(log_->roll());
  abort_transaction();
  // Compaction keeps a producer's last batch, and with it the entry of its transaction.
  must_append(*log_,
              make_keyed({{"key", "committed"}},
                         {.producer_id = 7, .epoch = 0, .sequence = 1, .transactional = true}));
  must_append(*log_, make_marker(7, 0, ControlType::kCommit), as_coordinator());
  put(*log_, "b", std::string(500, 'v'));
  ASSERT_OK(log_->roll());
  must_compact(*log_);
  put(*log_, "c", "v");
  ASSERT_OK(log_->roll());
  must_compact(*log_);
  stop();
  const auto index = machine_.disk().read_file(path(2, FileKind::kTxnIndex));
  ASSERT_TRUE(!index.ok() || index->empty());

  const RepairReport report = repair_partitions(machine_.io().files(), "/a/t-0").value();

  EXPECT_EQ(report.partitions.at(0).actions.size(), 0U);
  ASSERT_OK(start());
  EXPECT_TRUE(log_->scrub().value().findings.empty());
}

/// A transaction begins at offset 0, which is deleted but still on disk. A truncation removes its
/// marker, so it is rebuilt from the records that the log serves, and then it is aborted again.
class AbortOfDeletedRecords : public CorruptLog {
 protected:
  void abort_twice(bool has_served_record) {
    create();
    begin_transaction();
    put(*log_, "a", "v");
    if (has_served_record) {
      must_append(*log_,
                  make_keyed({{"key", "aborted"}},
                             {.producer_id = 7, .epoch = 0, .sequence = 1, .transactional = true}));
    }
    const Offset marker = log_->offsets().log_end;
    abort_transaction();
    ASSERT_OK(log_->delete_records(1));
    ASSERT_OK(log_->truncate(marker));
    abort_transaction();
    ASSERT_OK(log_->roll());
    stop();
  }
  std::string errors_of_verify() {
    const VerifyReport report = verify_partition(machine_.io().files(), directory_).value();
    std::string errors;
    for (const VerifyFinding& finding : report.findings) {
      if (finding.severity == Severity::kError) errors += to_string(finding) + '\n';
    }
    return errors;
  }
  std::string index() const { return path(0, FileKind::kTxnIndex); }
};

TEST_F(AbortOfDeletedRecords, NeedsNoIndexEntryIfAllAreDeleted) {
  abort_twice(false);

  EXPECT_EQ(errors_of_verify(), "");
}

TEST_F(AbortOfDeletedRecords, MayHaveAnIndexEntryThatBeginsAfterThem) {
  abort_twice(true);

  EXPECT_EQ(errors_of_verify(), "");
}

TEST_F(AbortOfDeletedRecords, NeedsAnIndexEntryForAServedRecord) {
  abort_twice(true);
  remove(directory_ + "/oncelog.sidecar");

  remove(index());

  EXPECT_NE(errors_of_verify().find(".txnindex"), std::string::npos);
}

TEST_F(AbortOfDeletedRecords, MustNotHaveAnIndexEntryThatBeginsAfterAServedRecord) {
  abort_twice(true);
  remove(directory_ + "/oncelog.sidecar");
  TxnIndex raised(0);
  raised.append({.producer_id = 7, .first_offset = 3, .last_offset = 3, .last_stable_offset = 4});

  ASSERT_OK(machine_.disk().write_file(index(), raised.encode()));

  EXPECT_NE(errors_of_verify().find(".txnindex"), std::string::npos);
}

/// Two transactions begin in a deleted segment, as the snapshot says, and continue at offsets 2 and
/// 3. The first is aborted at 5. Its index entry was rebuilt without that segment.
class AbortAcrossDeletedSegment : public AbortOfDeletedRecords {
 protected:
  /// Also deletes the offsets below 4. With `rolls_at_4`, their second segment goes too.
  void abort_and_delete(const AbortedTxn& entry, bool rolls_at_4 = false) {
    create();
    for (const Sequence sequence : {0, 1}) {
      for (const ProducerId id : {7, 8}) {
        must_append(*log_, make_keyed({{"key", "v"}}, {.producer_id = id,
                                                       .epoch = 0,
                                                       .sequence = sequence,
                                                       .transactional = true}));
      }
      if (sequence == 0 || rolls_at_4) {
        ASSERT_OK(log_->roll());
      }
    }
    put(*log_, "a", "v");
    abort_transaction();
    ASSERT_OK(log_->roll());
    ASSERT_OK(log_->delete_records(4));
    ASSERT_EQ(log_->apply_retention().value(), rolls_at_4 ? 2U : 1U);
    stop();
    remove(directory_ + "/oncelog.sidecar");
    const Offset base = rolls_at_4 ? 4 : 2;
    TxnIndex rebuilt(base);
    rebuilt.append(entry);
    ASSERT_OK(machine_.disk().write_file(path(base, FileKind::kTxnIndex), rebuilt.encode()));
  }
};

TEST_F(AbortAcrossDeletedSegment, MayBeginAtRecordsThatWereDeletedLater) {
  abort_and_delete(
      {.producer_id = 7, .first_offset = 2, .last_offset = 5, .last_stable_offset = 3});

  EXPECT_EQ(errors_of_verify(), "");
  EXPECT_FALSE(repair_partitions(machine_.io().files(), directory_).value().has_errors());
}

TEST_F(AbortAcrossDeletedSegment, MayBeginInASegmentThatWasDeletedLater) {
  abort_and_delete({.producer_id = 7, .first_offset = 2, .last_offset = 5, .last_stable_offset = 3},
                   true);

  EXPECT_EQ(errors_of_verify(), "");
}

TEST_F(AbortAcrossDeletedSegment, IsRestoredFromTheSnapshotByARepair) {
  abort_and_delete({.producer_id = 7, .first_offset = 2, .last_offset = 5, .last_stable_offset = 3},
                   true);

  ASSERT_OK(repair_partitions(machine_.io().files(), directory_));

  const auto bytes = machine_.disk().read_file(path(4, FileKind::kTxnIndex)).value();
  EXPECT_EQ(TxnIndex::decode(bytes, 4).value()->entry(0).first_offset, 0);
}

TEST_F(AbortAcrossDeletedSegment, MustNotBeginAfterRecordsThatARemoteTierServes) {
  abort_and_delete({.producer_id = 7, .first_offset = 2, .last_offset = 5, .last_stable_offset = 3},
                   true);

  const std::string_view starts_at_0 = "0\n1\nt 0 0\n";
  ASSERT_OK(machine_.disk().write_file("/a/log-start-offset-checkpoint",
                                       std::as_bytes(std::span(starts_at_0))));

  EXPECT_NE(errors_of_verify().find(".txnindex"), std::string::npos);
}

TEST_F(AbortAcrossDeletedSegment, MustNotBeginAtAServedRecordOfAnotherProducer) {
  abort_and_delete(
      {.producer_id = 7, .first_offset = 4, .last_offset = 5, .last_stable_offset = 3});

  EXPECT_NE(errors_of_verify().find(".txnindex"), std::string::npos);
}

TEST_F(AbortAcrossDeletedSegment, MustNotHaveALastStableOffsetPastTheLogEnd) {
  abort_and_delete(
      {.producer_id = 7, .first_offset = 2, .last_offset = 5, .last_stable_offset = 99});

  EXPECT_NE(errors_of_verify().find(".txnindex"), std::string::npos);
}

}  // namespace
}  // namespace oncelog::testing
