// Truncations that start from a snapshot or checkpoint, alone and together, and late replica
// appends.
#include <cerrno>
#include <cstddef>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/verify.h"

#include "index/producer_snapshot.h"
#include "index/txn_index.h"
#include "storage/segment/file_names.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr Offset kHistoryEnd = 24;

/// Two interleaved transactional producers that commit and abort, in three segments and epochs.
void append_history(Log& log, Offset end) {
  for (auto i = static_cast<int>(log.offsets().log_end); i < end; ++i) {
    if (i % 8 == 0) {
      ASSERT_OK(log.roll());
      ASSERT_OK(log.assign_leader_epoch(i));
    }
    const int turn = i / 2;
    if (turn % 3 == 2) {
      const ControlType type = i % 4 < 2 ? ControlType::kAbort : ControlType::kCommit;
      must_append(log, make_marker(i % 2, 0, type), as_coordinator());
    } else {
      must_append(log, make_batch({i % 2, 0, turn - turn / 3, 1, true}));
    }
  }
}

std::string derived_state(const Log& log) {
  const LogState state = log.state().value();
  std::ostringstream out;
  out << "end " << state.log_end << ", stable " << state.last_stable_offset;
  for (const ProducerInfo& producer : state.producers) {
    out << ", producer " << producer.producer_id << ' ' << producer.txn_first_offset << ' '
        << producer.batches.back().last_sequence;
  }
  for (const AbortedTxnInfo& txn : state.aborted_txns)
    out << ", aborted " << txn.first_offset << ' ' << txn.last_offset << ' '
        << txn.last_stable_offset;
  for (const LeaderEpochInfo& epoch : state.leader_epochs)
    out << ", epoch " << epoch.epoch << ' ' << epoch.start_offset;
  return out.str();
}

class Failover : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    ASSERT_OK(machine_.start({"/d"}));
    log_ = open(0);
  }
  std::shared_ptr<Log> open(int partition) {
    return machine_.store().open_log({"t", partition}).value();
  }
  void lose_power() {
    const int partition = log_->name().partition;
    machine_.lose_power();
    ASSERT_OK(machine_.start({"/d"}));
    log_ = open(partition);
  }
  void reopen() {
    static_cast<void>(log_->close());
    machine_.faults().clear();
    log_ = open(log_->name().partition);
  }
  void append_plain(int batches) {
    for (int i = 0; i < batches; ++i)
      must_append(*log_, make_batch({}));
  }
  std::string path(FileKind kind, Offset offset) const {
    return log_->directory() + '/' + file_name(kind, offset);
  }
  void corrupt(std::int64_t position) {
    const auto file = machine_.io().files().open(path(FileKind::kLog, 0), OpenMode::kReadWrite);
    const std::byte wrong{0x55};
    ASSERT_OK((*file)->write_at(position, {&wrong, 1}));
  }
  void fail_writes_of(const std::string& file) {
    ASSERT_OK(machine_.faults().add(
        {.on = FaultPoint::kWrite, .file = file, .times = -1, .sys_errno = ENOSPC}));
  }
  /// Gives each log three segments of two batches.
  std::vector<std::shared_ptr<Log>> open_many() {
    std::vector<std::shared_ptr<Log>> logs;
    for (int i = 1; i <= kManyLogs; ++i) {
      log_ = logs.emplace_back(open(i));
      for (int segment = 0; segment < 3; ++segment) {
        EXPECT_OK(log_->roll());
        append_plain(2);
      }
    }
    machine_.run_until_idle();
    return logs;
  }
  /// Returns how many truncations failed.
  int truncate_together(const std::vector<std::shared_ptr<Log>>& logs) {
    int left = kManyLogs;
    int failed = 0;
    for (const std::shared_ptr<Log>& log : logs) {
      log->truncate(1, [&](const Status& status) {
        failed += status.ok() ? 0 : 1;
        --left;
      });
    }
    while (left > 0)
      machine_.store().poll(1000);
    return failed;
  }

  static constexpr int kManyLogs = 24;  // the first few may run alone
  SimMachine machine_;
  std::shared_ptr<Log> log_;
};

TEST_F(Failover, TruncationLeavesTheStateOfALogThatEndedThere) {
  for (int end = 0; end < kHistoryEnd; ++end) {
    log_ = open(100 + end);
    append_history(*log_, end);
    const std::string expected = derived_state(*log_);
    append_history(*log_, 17);
    reopen();  // a checkpoint in the last segment, after an abort
    append_history(*log_, kHistoryEnd);

    ASSERT_OK(log_->truncate(end));

    EXPECT_EQ(derived_state(*log_), expected);
    lose_power();
    EXPECT_EQ(derived_state(*log_), expected);
    EXPECT_EQ(log_->recovery_report().bytes_scanned, 0);
  }
}

TEST_F(Failover, TruncationPassesOverAnEmptyOrCorruptSnapshot) {
  int partition = 0;
  for (const auto& bytes : {encode_producer_snapshot(ProducerState()), std::vector<std::byte>(3)}) {
    log_ = open(++partition);
    append_history(*log_, 17);
    const std::string expected = derived_state(*log_);
    append_history(*log_, 20);
    machine_.run_until_idle();
    ASSERT_OK(machine_.disk().write_file(path(FileKind::kSnapshot, 16), bytes));

    ASSERT_OK(log_->truncate(17));

    EXPECT_EQ(derived_state(*log_), expected);
  }
}

TEST_F(Failover, RetryOfABatchBeforeTheSnapshotIsADuplicateAfterACrash) {
  for (int i = 0; i < 5; ++i) {
    ASSERT_OK(log_->roll());
    must_append(*log_, make_batch({1, 0, i}));
  }
  ASSERT_OK(log_->truncate(4));
  lose_power();

  EXPECT_EQ(must_append(*log_, make_batch({1, 0, 0})), 0);
}

TEST_F(Failover, TruncationRemovesACorruptHeader) {
  append_plain(4);
  corrupt(2 * batch_bytes() + 16);

  ASSERT_OK(log_->truncate(2));

  EXPECT_EQ(read_offsets(*log_, Isolation::kLogEnd), (Offsets{0, 1}));
}

TEST_F(Failover, TruncationAfterACorruptHeaderRemovesNothing) {
  for (const int field : {7, 11, 16, 26, 50}) {  // offset, length, magic, last offset, producer
    log_ = open(field);
    append_plain(4);
    corrupt(batch_bytes() + field);

    EXPECT_ERROR(ErrorCode::kDamaged, log_->truncate(3));

    EXPECT_EQ(std::ssize(*machine_.disk().read_file(path(FileKind::kLog, 0))), 4 * batch_bytes());
  }
}

TEST_F(Failover, CrashDuringSharedTruncationsLeavesAPrefixOfEachLog) {
  const auto logs = open_many();
  std::vector<std::shared_ptr<SimDisk>> disks;
  machine_.on_operation([&](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kSyncFileSystem)
      disks.push_back(machine_.disk().clone());
  });
  EXPECT_EQ(truncate_together(logs), 0);
  machine_.on_operation(nullptr);
  ASSERT_FALSE(disks.empty());
  disks.push_back(machine_.disk().clone());

  for (std::size_t seed = 0; seed < 2 * disks.size(); ++seed) {
    const std::shared_ptr<SimDisk>& disk = disks[seed % disks.size()];
    SimMachine crashed(disk->clone());
    crashed.options() = machine_.options();
    crashed.lose_power(PowerCut::kSubset, seed);
    ASSERT_OK(crashed.start({"/d"}));
    for (const std::shared_ptr<Log>& before : logs) {
      const auto log = crashed.store().open_log(before->name());
      ASSERT_OK(log) << seed;
      const Offset end = (*log)->offsets().log_end;
      EXPECT_TRUE(disk == disks.back() ? end == 1 : end >= 1) << seed << ": " << end;
      EXPECT_EQ(std::ssize(read_offsets(**log, Isolation::kLogEnd)), end) << seed;
    }
  }
}

TEST_F(Failover, FailureOfOneSharedTruncationSparesTheOthers) {
  const auto logs = open_many();
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kUnlink, .file = "*/t-9/*.log", .times = -1}));

  EXPECT_EQ(truncate_together(logs), 1);

  lose_power();
  EXPECT_EQ(log_->offsets().log_end, 1);
}

TEST_F(Failover, LogStartThatAFailedTruncationRaisedIsDurableOnceServed) {
  append_plain(10);
  fail_writes_of("*offset-checkpoint*");
  ASSERT_FALSE(log_->truncate_fully(7).ok());
  reopen();

  ASSERT_OK(log_->delete_records(7));

  lose_power();
  EXPECT_EQ(log_->offsets().log_start, 7);
}

TEST_F(Failover, LogStartThatAFailedTruncationLoweredHidesNoLaterAppend) {
  append_plain(10);
  ASSERT_OK(log_->delete_records(8));
  ASSERT_OK(machine_.store().checkpoint());
  fail_writes_of("*log-start-offset-checkpoint*");
  ASSERT_FALSE(log_->truncate_fully(2).ok());
  reopen();

  const Offset appended = must_append(*log_, make_batch({}));

  lose_power();
  EXPECT_EQ(read_offsets(*log_, Isolation::kLogEnd), Offsets{appended});
}

TEST_F(Failover, LeaderRejectsReplicaBatchesOfAnOlderEpoch) {
  ASSERT_OK(log_->assign_leader_epoch(2));

  for (const AppendOptions& options : {as_replica(), as_replica(1), as_replica(2)})
    EXPECT_ERROR(ErrorCode::kFencedLeaderEpoch,
                 log_->append(numbered(make_batch({}), 0, 1), options));

  EXPECT_EQ(log_->leader_epoch(), 2);
}

TEST_F(Failover, FollowerAcceptsOlderBatchesOnlyFromALaterLeader) {
  ASSERT_OK(log_->assign_leader_epoch(2));
  ASSERT_OK(log_->resign_leadership());

  EXPECT_ERROR(ErrorCode::kFencedLeaderEpoch,
               log_->append(numbered(make_batch({}), 0, 1), as_replica(1)));
  EXPECT_OK(log_->append(numbered(make_batch({}), 0, 1), as_replica(3)));
}

TEST_F(Failover, SegmentBytesLimitsClientsButNotReplicas) {
  ASSERT_OK(log_->set_options({.segment_bytes = 200}));
  const BatchSpec large{.value = std::string(1000, 'v')};

  EXPECT_ERROR(ErrorCode::kRecordListTooLarge, log_->append(make_batch(large)));
  for (const Offset offset : {3, 4, 9})
    ASSERT_OK(log_->append(numbered(make_batch(large), offset), as_replica()));

  lose_power();
  EXPECT_EQ(read_offsets(*log_, Isolation::kLogEnd), (Offsets{3, 4, 9}));
}

TEST_F(Failover, AnInterruptedFullTruncationIsNotCorruption) {
  append_history(*log_, kHistoryEnd);
  reopen();

  machine_.for_each_crash_state(
      [&] { ASSERT_OK(log_->truncate_fully(10)); },
      [](SimMachine& crashed) {
        SimIo io(crashed.disk().clone());
        const Result<VerifyReport> report = verify_partition(io.files(), "/d/t-0");
        ASSERT_OK(report);
        for (const VerifyFinding& finding : report->findings)
          EXPECT_NE(finding.severity, Severity::kError) << to_string(finding);
      });
}

TEST_F(Failover, RecoveryDropsAnAbortedTransactionPastTheLogEnd) {
  append_plain(2);
  ASSERT_OK(log_->close());
  TxnIndex stale(0);
  stale.append({7, 5, 6, 7});
  ASSERT_OK(machine_.disk().write_file(path(FileKind::kTxnIndex, 0), stale.encode()));

  lose_power();

  EXPECT_TRUE(log_->state().value().aborted_txns.empty());
}

}  // namespace
}  // namespace oncelog::testing
