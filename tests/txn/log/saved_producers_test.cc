// Producers outlive their batches, with the times of their last appends.
#include <array>
#include <cerrno>
#include <cstddef>
#include <functional>
#include <future>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"
#include "oncelog/verify.h"

#include "tests/support/temp_directory.h"
#include "tests/txn/log/producer_history.h"

namespace oncelog::testing {
namespace {

class SavedProducers : public ProducerHistory {
 protected:
  void SetUp() override { start(); }
  void fail_writes(const std::string& file, int sys_errno) {
    ASSERT_OK(machine_.faults().add(
        {.on = FaultPoint::kWrite, .file = file, .times = -1, .sys_errno = sys_errno}));
  }
  std::size_t segment_count() { return log_->state().value().segments.size(); }
  /// Producer 1 has offset 0. Only the first segment shows it: the second has no snapshot, and the
  /// sidecar's checkpoint is before its batch.
  void leave_producer_unsaved() {
    ASSERT_FALSE(send(1));
    roll();
    put();
    machine_.kill();
    remove_files(".snapshot");
    fail_writes("*snapshot*", ENOSPC);
    fail_writes("*sidecar*", ENOSPC);
    start();
    machine_.faults().clear();
  }
  /// Producer 1 has offset 0, and a batch without a producer has the offsets 1 to 3.
  void append_producer_and_wide_batch() {
    ASSERT_FALSE(send(1));
    put(3);
  }
  void expect_producer_in_every_crash_state(const std::function<void()>& action) {
    machine_.for_each_crash_state(action, [this](SimMachine& crashed) {
      const std::shared_ptr<Log> log = open_on(crashed);
      EXPECT_TRUE(send(*log, 1, 0, now()));
      ASSERT_OK(crashed.store().close());
      const VerifyReport report = verify_partition(crashed.io().files(), "/a/t-0").value();
      for (const VerifyFinding& finding : report.findings)
        EXPECT_NE(finding.severity, Severity::kError) << finding.what;
    });
  }
};

TEST_F(SavedProducers, RetentionSavesThemFirstWhereverItCrashes) {
  leave_producer_unsaved();
  fail_writes("*snapshot*", ENOSPC);
  machine_.for_each_crash_state(
      [this] { delete_below(1); },
      [this](SimMachine& crashed) { EXPECT_TRUE(send(*open_on(crashed), 1, 0, now())); });
  EXPECT_EQ(segment_count(), 1U);
}

TEST_F(SavedProducers, RetentionKeepsTheirOnlyCopyUntilASaveSucceeds) {
  leave_producer_unsaved();
  fail_writes("*sidecar*", EIO);
  ASSERT_OK(log_->delete_records(1));
  EXPECT_ERROR(ErrorCode::kIo, log_->apply_retention());
  EXPECT_EQ(segment_count(), 2U);
  machine_.faults().clear();
  ASSERT_OK(log_->apply_retention());
  EXPECT_EQ(segment_count(), 1U);
}

TEST_F(SavedProducers, RetentionNeedsNoSaveIfASnapshotHasThem) {
  ASSERT_FALSE(send(1));
  roll();
  fail_writes("*sidecar*", EIO);
  delete_below(1);
  EXPECT_EQ(segment_count(), 1U);
}

TEST_F(SavedProducers, RetentionFreesAFullDisk) {
  leave_producer_unsaved();
  fail_writes("*sidecar*", ENOSPC);
  delete_below(1);
  EXPECT_EQ(segment_count(), 1U);
  EXPECT_TRUE(send(1));
}

TEST_F(SavedProducers, RetentionAndAKillDoNotRenewAnIdleOne) {
  ASSERT_FALSE(send(1));
  restart();
  pass_hours(20);
  put();
  roll();
  put();
  delete_below(2);
  pass_hours(10);
  start();
  EXPECT_EQ(log_->expire_producers().value(), 1U);
}

TEST_F(SavedProducers, AfterTheSaveOfRetentionACrashExpiresAndRenewsNone) {
  ASSERT_FALSE(send(1));
  restart();
  ASSERT_FALSE(send(2));
  roll();
  ASSERT_FALSE(send(3));
  pass_hours(1);
  delete_below(2);
  pass_hours(48);
  start();
  for (const ProducerId id : {1, 2})  // they are due to expire, and their batches are deleted
    EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, reuse(*log_, id));
  EXPECT_TRUE(send(3));
  EXPECT_EQ(log_->expire_producers().value(), 3U);
}

TEST_F(SavedProducers, ASaveCoversAnAppendThatIsNotAcknowledgedYet) {
  machine_.options().commit = CommitStrategy::kPerLog;
  restart();
  ASSERT_FALSE(send(2));
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kWrite, .file = "*.log", .delay_ms = 1000}));
  options_.unsynced_bytes_max *= 2;  // the change saves the sidecar
  log_->append(batch_of(1, 0, now()), {}, [](const Result<AppendResult>&) {});
  ASSERT_OK(log_->set_options(options_));
  pass_hours(48);
  start();
  EXPECT_EQ(log_->recovery_report().bytes_scanned, 0);
  EXPECT_TRUE(send(1));
  EXPECT_TRUE(send(2));
}

TEST_F(SavedProducers, ABackupHasThoseThatOnlyTheSidecarShows) {
  leave_producer_unsaved();
  delete_below(1);
  ASSERT_OK(log_->checkpoint_to("/backup"));
  start("/backup");
  EXPECT_TRUE(send(1));
}

TEST_F(SavedProducers, ADeletionAboveTheBatchesKeepsThemWhereverItCrashes) {
  append_producer_and_wide_batch();
  ASSERT_OK(log_->truncate(2));
  expect_producer_in_every_crash_state([this] {
    delete_below(2);
    start();
  });
}

TEST_F(SavedProducers, ConcurrentDeletionsAboveTheBatchesDoNotWriteTheSnapshotAtOnce) {
  const test::TempDirectory directory;
  const std::shared_ptr<Store> store = Store::open({.data_dirs = {directory.string()}}).value();
  log_ = store->open_log({"t", 0}, options_).value();
  for (ProducerId id = 0; id < 10; ++id) {
    ASSERT_FALSE(send(*log_, id, 0, kLongAgo));
    ASSERT_OK(log_->append(batch({}, kLongAgo, 3)));
    const Offset end = log_->offsets().log_end - 1;
    ASSERT_OK(log_->truncate(end));
    std::array<std::promise<Status>, 2> deleted;
    for (std::promise<Status>& one : deleted)
      log_->delete_records(end,
                           [&one](const Result<Offset>& start) { one.set_value(start.status()); });
    for (std::promise<Status>& one : deleted)
      EXPECT_OK(one.get_future().get());
  }
  EXPECT_OK(store->close());
  log_ = nullptr;
}

TEST_F(SavedProducers, ADeletionAboveTheBatchesFlushesPastATruncationThatWaitsForIt) {
  append_producer_and_wide_batch();
  int finished = 0;
  const auto count = [&finished](const auto& result) { finished += result.ok() ? 1 : 0; };
  log_->truncate(2, count);
  log_->append(batch({}, now()), {}, count);
  log_->delete_records(2, count);
  log_->truncate(3, count);
  machine_.run_until_idle();
  ASSERT_EQ(finished, 4);
  EXPECT_EQ(log_->offsets().log_start, 2);
  EXPECT_TRUE(send(1));
}

TEST_F(SavedProducers, ADeletionAboveTheBatchesKeepsThemWithoutTheSidecar) {
  append_producer_and_wide_batch();
  ASSERT_OK(log_->truncate(2));
  delete_below(2);
  restart_without("sidecar");
  EXPECT_TRUE(send(1));
}

TEST_F(SavedProducers, TheCloseOfALogWithoutBatchesLeavesASnapshotOfThem) {
  leave_producer_unsaved();
  delete_below(1);
  ASSERT_OK(log_->truncate(1));
  restart_without("sidecar");
  EXPECT_TRUE(send(1));
}

TEST_F(SavedProducers, ALogThatRestartsEmptyRefusesTheSequenceOfOneThatExpiredSince) {
  append_producer_and_wide_batch();
  ASSERT_OK(log_->truncate(2));
  delete_below(2);
  pass_hours(25);
  ASSERT_EQ(log_->expire_producers().value(), 1U);
  machine_.for_each_crash_state([this] { start(); },
                                [this](SimMachine& crashed) {
                                  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence,
                                               reuse(*open_on(crashed), 1));
                                });
}

TEST_F(SavedProducers, ATruncationToALogStartInsideABatchKeepsThemWhereverItCrashes) {
  append_producer_and_wide_batch();
  delete_below(2);
  expect_producer_in_every_crash_state([this] { ASSERT_OK(log_->truncate(2)); });
  EXPECT_TRUE(send(1));
}

TEST_F(SavedProducers, SuchATruncationKeepsThoseThatOnlyTheSidecarShows) {
  leave_producer_unsaved();
  delete_below(1);
  put(3);
  delete_below(3);
  machine_.for_each_crash_state(
      [this] { ASSERT_OK(log_->truncate(3)); },
      [this](SimMachine& crashed) { EXPECT_TRUE(send(*open_on(crashed), 1, 0, now())); });
}

TEST_F(SavedProducers, AnInterruptedTruncationKeepsTheTimesThatOnlyTheSidecarShows) {
  leave_producer_unsaved();
  delete_below(1);
  put(3);
  delete_below(3);
  pass_hours(48);
  int restored = 0;
  const auto check = [&](SimMachine& crashed) {
    const bool is_renamed = crashed.paths_with("/oncelog.sidecar").empty();
    const std::shared_ptr<Log> log = open_on(crashed);
    if (!is_renamed || log->offsets().log_end != 5) return;
    ++restored;
    EXPECT_EQ(log->expire_producers().value(), 1U);
  };
  machine_.for_each_crash_state([this] { ASSERT_OK(log_->truncate_fully(3)); }, check);
  EXPECT_GT(restored, 0);
}

TEST_F(SavedProducers, AnInterruptedTruncationDoesNotKeepTheEffectOfARemovedMarker) {
  put_in_transaction();
  roll();
  put(3);
  roll();
  abort();
  restart();
  delete_below(2);
  int without_marker = 0;
  const auto check = [&](SimMachine& crashed) {
    const std::shared_ptr<Log> log = open_on(crashed);
    if (log->offsets().log_end != 4) return;
    ++without_marker;
    const LogState state = log->state().value();
    for (const ProducerInfo& producer : state.producers)
      EXPECT_EQ(producer.coordinator_epoch, kNoCoordinatorEpoch);
  };
  machine_.for_each_crash_state([this] { ASSERT_OK(log_->truncate_fully(0)); }, check);
  EXPECT_GT(without_marker, 0);
}

TEST_F(SavedProducers, SuchATruncationKeepsThemInMemoryOnAFullDisk) {
  append_producer_and_wide_batch();
  delete_below(2);
  fail_writes("*snapshot*", ENOSPC);
  ASSERT_OK(log_->truncate(2));
  EXPECT_TRUE(send(1));
}

TEST_F(SavedProducers, AFullTruncationDropsThemWhereverItCrashes) {
  append_producer_and_wide_batch();
  restart();
  int restarted = 0;
  machine_.for_each_crash_state([this] { ASSERT_OK(log_->truncate_fully(100)); },
                                [&](SimMachine& crashed) {
                                  const std::shared_ptr<Log> log = open_on(crashed);
                                  const bool has_restarted = log->offsets().log_start == 100;
                                  restarted += has_restarted ? 1 : 0;
                                  EXPECT_EQ(send(*log, 1, 0, now()), !has_restarted);
                                });
  EXPECT_GT(restarted, 0);
}

TEST_F(SavedProducers, AfterATruncationOfALongSecondUseTheFirstOnesSequenceIsRefused) {
  ASSERT_FALSE(send(1));
  roll();
  pass_hours(25);
  ASSERT_EQ(log_->expire_producers().value(), 1U);
  for (Sequence sequence = 0; sequence < 8; ++sequence)
    ASSERT_FALSE(send(1, sequence));
  restart();  // moves the sidecar's checkpoint past the truncation
  ASSERT_OK(log_->truncate(1));
  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, reuse(*log_, 1));
}

TEST_F(SavedProducers, ATruncationOfManyBatchesKeepsAProducerWithOldTimestamps) {
  for (Sequence sequence = 0; sequence < 9; ++sequence)
    ASSERT_FALSE(send(*log_, 1, sequence, kLongAgo));
  ASSERT_OK(log_->truncate(1));
  EXPECT_TRUE(send(*log_, 1, 0, kLongAgo));
}

TEST_F(SavedProducers, ACopyWithoutASidecarGivesThemTheCurrentTime) {
  ASSERT_FALSE(send(*log_, 1, 0, kLongAgo));
  ASSERT_OK(machine_.store().close());
  remove_files("sidecar");
  pass_hours(30);
  ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/copy"));
  pass_hours(23);
  start("/copy");
  EXPECT_EQ(log_->expire_producers().value(), 0U);
  pass_hours(1);
  EXPECT_EQ(log_->expire_producers().value(), 1U);
}

TEST_F(SavedProducers, AMoveDoesNotBackdateBatchesThatAreOnlyInTheJournal) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  put();
  ASSERT_OK(machine_.store().close());
  pass_hours(20);
  const auto start_with_two_directories = [this] {
    ASSERT_OK(machine_.start({"/a", "/b"}));
    log_ = machine_.store().open_log({"t", 0}, options_).value();
  };
  start_with_two_directories();
  ASSERT_FALSE(send(*log_, 1, 0, kLongAgo));
  ASSERT_OK(machine_.store().move_log({"t", 0}, "/b"));
  ASSERT_OK(machine_.store().close());
  remove_files("sidecar");
  pass_hours(5);
  start_with_two_directories();
  EXPECT_TRUE(send(*log_, 1, 0, kLongAgo));
}

}  // namespace
}  // namespace oncelog::testing
