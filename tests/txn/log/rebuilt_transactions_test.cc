// Every way to rebuild a log's state finds the same open transactions.
#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"
#include "oncelog/partition_copy.h"
#include "oncelog/verify.h"

#include "index/producer_snapshot.h"
#include "storage/segment/file_names.h"
#include "tests/txn/log/producer_history.h"

namespace oncelog::testing {
namespace {

constexpr std::size_t kLeaderEpochEnd = 16;
constexpr std::size_t kProducerIdEnd = 51;

class RebuiltTransactions : public ProducerHistory {
 protected:
  using Firsts = std::vector<Offset>;

  void start_compacted() {
    options_.cleanup_compact = true;
    options_.segment_bytes = 450;  // so that compaction merges no segments
    options_.delete_retention_ms = 1000;
    start();
  }
  void compact_fully() {
    for (int pass = 0; pass < 4; ++pass) {
      ASSERT_OK(log_->compact());
      machine_.io().clock().advance_ms(2000);
    }
  }
  /// The segments have the offsets 0 to 2 and 3 to 5. The snapshot at 3 shows the transaction as
  /// open, and compaction has removed its marker.
  void leave_stale_snapshot(Offset log_start) {
    start_compacted();
    put_in_transaction();
    put(2);
    roll();
    abort();
    put();
    put();
    roll();
    pass_hours(48);
    ASSERT_EQ(log_->expire_producers().value(), 1U);
    delete_below(log_start);
    compact_fully();
  }
  /// Deletes the records below `log_start`, and crashes so that these segments come back.
  void crash_while_deleting(Offset log_start, const std::vector<Offset>& restored) {
    const auto before = machine_.disk().clone();
    delete_below(log_start);
    machine_.kill();
    for (const Offset base : restored) {
      const std::string path = "/a/t-0/" + file_name(FileKind::kLog, base);
      ASSERT_OK(machine_.disk().write_file(path, before->read_file(path).value()));
    }
  }
  /// Flips a bit in a header field of the first segment's first batch.
  void corrupt_first_batch(std::size_t field_end) {
    const std::string path = "/a/t-0/" + file_name(FileKind::kLog, 0);
    std::vector<std::byte> bytes = machine_.disk().read_file(path).value();
    bytes.at(field_end - 1) ^= std::byte{1};
    ASSERT_OK(machine_.disk().write_file(path, bytes));
  }
  void put_segments(int count) {
    for (int segment = 0; segment < count; ++segment) {
      put();
      roll();
    }
  }
  Firsts open_in_copy(const std::string& data_dir) {
    SimMachine other(machine_.disk().clone());
    return open_in(open_on(other, data_dir)->state().value());
  }
  /// Truncates the log, and then rebuilds its state in each way that needs no further truncation.
  /// All later snapshots are removed first, as a crash before the next roll would leave it.
  void expect_everywhere_after_truncation(Offset end, const Firsts& expected) {
    ASSERT_OK(log_->truncate(end));
    EXPECT_EQ(open_transactions(), expected) << "truncation";

    const auto after_truncation = machine_.disk().clone();
    ASSERT_OK(log_->checkpoint_to("/backup"));
    EXPECT_EQ(open_in_copy("/backup"), expected) << "backup";

    for (const bool has_sidecar : {true, false}) {
      SimMachine other(after_truncation->clone());
      other.kill();
      if (!has_sidecar) {
        ASSERT_OK(other.disk().remove_file("/a/t-0/oncelog.sidecar"));
      }
      SimIo tool(other.disk().clone(), {});
      ASSERT_OK(copy_partition_directory(tool, "/a/t-0", "/copy"));
      const auto inspected = [&](const std::string& path) {
        return open_in(PartitionInspector::open(tool.files(), path).value().state().value());
      };
      EXPECT_EQ(inspected("/a/t-0"), expected) << "offline, sidecar " << has_sidecar;
      EXPECT_EQ(inspected("/copy/t-0"), expected) << "copy, sidecar " << has_sidecar;
      EXPECT_EQ(open_in(open_on(other)->state().value()), expected)
          << "open, sidecar " << has_sidecar;
    }
  }
};

TEST_F(RebuiltTransactions, ACompactedOneStaysEnded) {
  leave_stale_snapshot(0);
  expect_everywhere_after_truncation(5, {});
}

TEST_F(RebuiltTransactions, OneThatBeganBelowTheLogStartStaysEnded) {
  leave_stale_snapshot(1);
  expect_everywhere_after_truncation(5, {});
}

TEST_F(RebuiltTransactions, OneThatBeganInADeletedSegmentStaysEnded) {
  leave_stale_snapshot(3);
  expect_everywhere_after_truncation(5, {});
}

TEST_F(RebuiltTransactions, OneStaysEndedAfterCompactionIsTurnedOff) {
  leave_stale_snapshot(3);
  options_.cleanup_compact = false;
  restart();
  expect_everywhere_after_truncation(5, {});
}

TEST_F(RebuiltTransactions, AnEndedOneDoesNotLendItsFirstOffsetToTheNext) {
  start_compacted();
  put_in_transaction();
  roll();
  abort();
  put(2);
  roll();
  delete_below(1);
  compact_fully();
  remove_files(file_name(FileKind::kSnapshot, 4));
  put_in_transaction(1);
  abort();
  expect_everywhere_after_truncation(5, {4});
}

TEST_F(RebuiltTransactions, NorDoesItOnceItsCompactedSegmentIsActiveAgain) {
  start_compacted();
  options_.segment_bytes = 4000;
  restart();
  put_in_transaction();
  restart();  // leaves a snapshot at offset 1
  abort();
  put_in_transaction(1);
  ASSERT_OK(log_->append(make_end_txn_marker({7, 0}, {ControlType::kCommit, 0}, now()),
                         {.origin = AppendOrigin::kCoordinator}));
  put();
  roll();
  compact_fully();
  ASSERT_OK(log_->truncate(4));
  expect_everywhere_after_truncation(3, {2});
}

TEST_F(RebuiltTransactions, OneEndsWithTheLastSegmentOfACompactedLogThatRestartsEmpty) {
  start_compacted();
  put_in_transaction();
  put(2);
  abort();
  delete_below(2);
  expect_everywhere_after_truncation(2, {});
}

TEST_F(RebuiltTransactions, OneWithARecordReopensIfItsMarkerIsTruncated) {
  start_compacted();
  put_in_transaction();
  roll();
  put();
  abort();
  expect_everywhere_after_truncation(2, {0});
}

TEST_F(RebuiltTransactions, OneKeepsADeletedFirstBatchThatIsStillInTheFirstSegment) {
  start_compacted();
  put_in_transaction();
  put_in_transaction(1);
  delete_below(1);
  abort();
  expect_everywhere_after_truncation(2, {0});
}

TEST_F(RebuiltTransactions, VerifyAcceptsTheAbortOfOneThatLostItsFirstSegment) {
  start_compacted();
  put_in_transaction();
  roll();
  put_in_transaction(1);
  delete_below(1);
  restart_without("sidecar");
  ASSERT_EQ(open_transactions(), Firsts{1});
  abort();
  ASSERT_OK(machine_.store().close());
  remove_files("sidecar");
  const VerifyReport report = verify_partition(machine_.io().files(), "/a/t-0").value();
  EXPECT_EQ(std::ranges::count(report.findings, Severity::kError, &VerifyFinding::severity), 0);
}

TEST_F(RebuiltTransactions, OneStaysEndedIfOnlyItsFirstSegmentComesBackAndIsCompacted) {
  options_.cleanup_compact = true;
  start();
  put_in_transaction();
  roll();
  abort();
  roll();
  put_segments(1);
  crash_while_deleting(2, {0});
  start();
  pass_hours(48);
  ASSERT_OK(log_->expire_producers());
  put();
  roll();
  compact_fully();

  restart_without("sidecar");

  EXPECT_EQ(open_transactions(), Firsts{});
  EXPECT_EQ(log_->offsets().last_stable, 4);
}

TEST_F(RebuiltTransactions, CompactionKeepsOnlyTheLastGapBelowTheLogStart) {
  options_.cleanup_compact = true;
  start();
  put_segments(8);
  crash_while_deleting(6, {0, 2, 4});
  start();

  compact_fully();

  const LogState state = log_->state().value();
  std::vector<Offset> bases(state.segments.size());
  std::ranges::transform(state.segments, bases.begin(), &SegmentInfo::base_offset);
  EXPECT_EQ(bases, (std::vector<Offset>{0, 6, 8}));
}

TEST_F(RebuiltTransactions, ATruncationDoesNotReopenOneFromASegmentThatCameBack) {
  options_.cleanup_compact = true;
  options_.delete_retention_ms = 1000;
  start();
  put_in_transaction();
  roll();
  put_segments(2);
  crash_while_deleting(2, {0});
  remove_files("sidecar");
  start();
  abort();
  put_segments(1);
  pass_hours(48);
  ASSERT_OK(log_->expire_producers());
  put();
  put_segments(1);
  compact_fully();
  expect_everywhere_after_truncation(6, {});
}

class TransactionBeforeAGap : public RebuiltTransactions,
                              public ::testing::WithParamInterface<bool> {};

TEST_P(TransactionBeforeAGap, StaysOpenWhileItsBatchIsInASegment) {
  options_.cleanup_compact = GetParam();
  start();
  put_in_transaction();
  roll();
  put_segments(3);
  crash_while_deleting(2, {0});
  remove_files("sidecar");
  start();
  ASSERT_EQ(open_transactions(), Firsts{0});
  abort();
  expect_everywhere_after_truncation(4, {0});
}

TEST_P(TransactionBeforeAGap, KeepsItsFirstBatchIfOnlyALaterSnapshotShowsIt) {
  options_.cleanup_compact = GetParam();
  start();
  put_in_transaction();
  roll();
  put_segments(1);
  put_in_transaction(1);
  put_in_transaction(2);
  roll();
  crash_while_deleting(2, {0});
  remove_files("sidecar");
  remove_files(file_name(FileKind::kSnapshot, 2));
  start();
  EXPECT_EQ(open_transactions(), Firsts{0});
}

INSTANTIATE_TEST_SUITE_P(Compacted, TransactionBeforeAGap, ::testing::Bool());

TEST_F(RebuiltTransactions, OneWithoutRecordsHasEndedInACompactedLog) {
  start_compacted();
  put_in_transaction();
  roll();
  put();
  delete_below(1);
  abort();
  expect_everywhere_after_truncation(2, {});
}

TEST_F(RebuiltTransactions, OneWithoutRecordsReopensInAnyOtherLogDespiteAGap) {
  start();
  put_in_transaction();
  roll();
  put(2);
  ASSERT_OK(log_->truncate(2));
  put();
  delete_below(1);
  abort();
  expect_everywhere_after_truncation(3, {0});
}

TEST_F(RebuiltTransactions, OneThatTheRunningLogHasOpenSurvivesATruncationAndABackup) {
  start_compacted();
  put_in_transaction();
  roll();
  put();
  put();
  delete_below(1);
  ASSERT_OK(log_->truncate(2));
  EXPECT_EQ(open_transactions(), Firsts{0});
  ASSERT_OK(log_->checkpoint_to("/backup"));
  EXPECT_EQ(open_in_copy("/backup"), Firsts{0});
}

TEST_F(RebuiltTransactions, OneReopensIfACorruptHeaderHidesItsOnlyBatch) {
  start_compacted();
  put_in_transaction();
  put();
  roll();
  abort();
  roll();
  corrupt_first_batch(kProducerIdEnd);

  ASSERT_OK(log_->truncate(2));

  EXPECT_EQ(open_transactions(), Firsts{0});
}

TEST_F(RebuiltTransactions, OneKeepsAFirstBatchThatACorruptHeaderHides) {
  start_compacted();
  put_in_transaction();
  put_in_transaction(1);
  roll();
  put();
  abort();
  roll();
  corrupt_first_batch(kProducerIdEnd);

  ASSERT_OK(log_->truncate(3));

  EXPECT_EQ(open_transactions(), Firsts{0});
}

TEST_F(RebuiltTransactions, OneStaysOpenOfflineIfACorruptHeaderHidesItsOnlyBatch) {
  start();
  put_in_transaction();
  put();
  roll();
  put_segments(2);
  ASSERT_OK(machine_.store().close());
  remove_files("sidecar");
  corrupt_first_batch(kProducerIdEnd);

  const auto inspector =
      PartitionInspector::open(machine_.io().files(), "/a/t-0", {.trusts_sealed_segments = true});

  EXPECT_EQ(open_in(inspector.value().state().value()), Firsts{0});
}

TEST_F(RebuiltTransactions, ATruncationIsRefusedIfOnlyACorruptSegmentShowsThatOneHasEnded) {
  leave_stale_snapshot(0);
  corrupt_first_batch(kLeaderEpochEnd);
  const auto segments = machine_.paths_with(".log");

  const Status truncated = log_->truncate(5);

  ASSERT_FALSE(truncated.ok());
  EXPECT_EQ(truncated.error().code, ErrorCode::kDamaged);
  EXPECT_TRUE(truncated.error().path.ends_with(file_name(FileKind::kLog, 0)));
  EXPECT_EQ(machine_.paths_with(".log"), segments);
}

// Kafka writes such a snapshot after it has lost its own.
TEST_F(RebuiltTransactions, AnEmptySnapshotDoesNotExposeARecordOfASkippedSegment) {
  start();
  put_in_transaction();
  for (int segment = 0; segment < 3; ++segment) {
    roll();
    put();
  }
  abort();
  roll();
  restart();
  ASSERT_OK(machine_.disk().write_file("/a/t-0/" + file_name(FileKind::kSnapshot, 3),
                                       encode_producer_snapshot(ProducerState())));
  ASSERT_OK(log_->truncate(4));
  EXPECT_EQ(open_transactions(), Firsts{0});
}

}  // namespace
}  // namespace oncelog::testing
