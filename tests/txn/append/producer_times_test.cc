// Rule B of recovery/analysis/producer_recovery.h, where a log's producers are rebuilt:
// truncations, reloads, moves and backups keep the known times, and expire nobody.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"

#include "tests/txn/append/expiring_log.h"

namespace oncelog::testing {
namespace {

class ProducerTimes : public ExpiringLog {
 protected:
  /// What `hours_left` returns after `append_three_producers`.
  static Hours unchanged() { return {{1, 0}, {2, 14}, {3, 24}}; }

  /// Producer 1 expires, and producer 2 has just appended.
  void expire_first_producer() {
    ASSERT_OK(send(1));
    pass_hours(25);
    ASSERT_OK(send(2));
    ASSERT_EQ(log_->expire_producers().value(), 1U);
  }
  void reload_after_failed_write() {
    ASSERT_OK(machine_.faults().add({.file = "*.log", .times = -1, .sys_errno = ENOSPC}));
    const std::string value(500'000, 'v');  // bypasses the journal
    ASSERT_FALSE(log_->append(batch({}, kOld, value)).ok());
    machine_.faults().clear();
    machine_.run_until_idle();
  }
  /// Loses power at each step of `truncate`, which gets the log start offset. That offset is inside
  /// the first batch. Producer 1 has expired, and producers 2 and 3 are active.
  void expect_right_answers_after_crashes(const std::function<Status(Offset)>& truncate) {
    int states_without_sidecar = 0;
    bool is_complete = false;
    for (std::uint64_t steps = 0; !is_complete; ++steps) {
      SCOPED_TRACE(steps);
      for (std::int32_t partition = 0; std::shared_ptr<Log> & other : others_)
        other = machine_.store().open_log({"other", partition++}).value();
      ASSERT_OK(log_->truncate_fully(10));
      ASSERT_OK(log_->append(two_records()));
      ASSERT_OK(log_->delete_records(11));
      expire_first_producer();
      ASSERT_OK(send(3));
      for (const std::shared_ptr<Log>& other : others_)
        ASSERT_OK(other->append(two_records()));
      machine_.io().crash_at(machine_.io().operation_count() + steps);
      is_complete = truncate(11).ok();
      machine_.lose_power();
      const bool had_sidecar = has_sidecar();
      start();

      const bool has_all_batches = log_->offsets().log_end == 15;
      if (has_all_batches && !had_sidecar) ++states_without_sidecar;
      if (has_all_batches) {
        EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, reuse(1));
      } else {
        ASSERT_FALSE(reuse(1).value().duplicate);
      }
      ASSERT_EQ(is_duplicate(2), has_all_batches);
      ASSERT_EQ(is_duplicate(3), has_all_batches);
    }
    EXPECT_GT(states_without_sidecar, 0);
  }
  /// Leaves the files as a kill does after the first step of a full truncation.
  void kill_with_renamed_sidecar() {
    machine_.kill();
    machine_.rename(kSidecarPath, "/a/t-0/oncelog.tmp.oncelog.sidecar");
  }
  bool has_sidecar() { return machine_.disk().read_file(kSidecarPath).ok(); }
  /// Opens the log of a crash state at the time `wall_ms`.
  static std::shared_ptr<Log> open_at(SimMachine& crashed, TimestampMs wall_ms) {
    crashed.io().clock().set_wall_ms(wall_ms);
    EXPECT_OK(crashed.start({"/a"}));
    return crashed.store().open_log({"t", 0}).value();
  }

  std::vector<std::shared_ptr<Log>> others_;
};

// ---- truncations

TEST_P(ProducerTimes, ATruncationKeepsThem) {
  append_three_producers();
  ASSERT_OK(send(4));
  ASSERT_OK(log_->truncate(3));
  EXPECT_EQ(hours_left(), unchanged());
}

TEST_P(ProducerTimes, ATruncationStoresThem) {
  append_three_producers();
  ASSERT_OK(log_->truncate(2));
  machine_.lose_power();
  start();
  EXPECT_EQ(hours_left(), (Hours{{1, 0}, {2, 14}}));
}

TEST_P(ProducerTimes, ATruncationThatLeavesOnlyDeletedRecordsKeepsThem) {
  append_three_producers();
  ASSERT_OK(log_->append(two_records()));
  ASSERT_OK(log_->delete_records(4));
  ASSERT_OK(log_->truncate(4));
  EXPECT_EQ(hours_left(), unchanged());
}

TEST_P(ProducerTimes, ATruncationKeepsTheTimeOfARemovedBatch) {
  ASSERT_OK(send(1));
  pass_hours(20);
  ASSERT_OK(send(1, 1));
  pass_hours(10);
  ASSERT_OK(log_->truncate(1));
  EXPECT_EQ(hours_left(), (Hours{{1, 14}}));
}

TEST_P(ProducerTimes, ATruncationOfAnOpenTransactionGivesItsProducerTheCurrentTime) {
  ASSERT_OK(send(1));
  ASSERT_OK(log_->append(batch({.producer = {1, 0}, .base_sequence = 1, .transactional = true})));
  pass_hours(30);
  ASSERT_OK(log_->truncate(1));
  EXPECT_EQ(hours_left(), (Hours{{1, 24}}));
}

TEST_P(ProducerTimes, ATruncationRevivesNoProducer) {
  expire_first_producer();
  ASSERT_OK(send(3));
  ASSERT_OK(log_->truncate(2));
  EXPECT_EQ(producers(), Ids{2});
}

TEST_P(ProducerTimes, ARunningTruncationDoesNotUndoAnExpiry) {
  for (int polls = 0; polls < 12; ++polls) {
    ASSERT_FALSE(is_duplicate(1)) << polls;
    log_->truncate(send(100 + polls).value().first_offset, [](const Status&) {});
    for (int i = 0; i < polls; ++i)
      machine_.store().poll(0);
    pass_hours(25);
    ASSERT_OK(log_->expire_producers());
    machine_.run_until_idle();
  }
}

TEST_P(ProducerTimes, ATruncationOfAnIdsSecondUseDoesNotReviveTheFirst) {
  expire_first_producer();
  ASSERT_EQ(reuse(1).value().first_offset, 2);
  ASSERT_OK(log_->truncate(2));
  EXPECT_EQ(producers(), Ids{2});
  EXPECT_EQ(reuse(1).value().first_offset, 2);
}

TEST_P(ProducerTimes, ATruncationOfACoordinatorsBatchForgetsNoProducer) {
  ASSERT_OK(send(1, 0, now()));
  ASSERT_OK(log_->append(batch({.producer = {1, 0}, .base_sequence = 0}, now()),
                         {.origin = AppendOrigin::kCoordinator}));
  ASSERT_OK(log_->truncate(1));
  EXPECT_TRUE(is_duplicate(1));
}

// ---- crashes in a truncation

TEST_P(ProducerTimes, ACrashAtAnyStepOfATruncationExpiresNoProducerEarly) {
  ASSERT_OK(send(1));
  restart_after_hours(20);
  ASSERT_OK(send(2));
  ASSERT_OK(log_->roll());
  ASSERT_OK(send(3));
  const auto check = [this](SimMachine& crashed) {
    const std::shared_ptr<Log> log = open_at(crashed, now());
    const Offset end = log->offsets().log_end;
    const Hours hours = hours_left(crashed, *log);
    ASSERT_EQ(std::ssize(hours), end);  // each producer has one batch
    for (const auto& [id, left] : hours)
      EXPECT_GE(left, id == 1 ? 4 : 24) << id;
  };
  machine_.for_each_crash_state([this] { ASSERT_OK(log_->truncate(1)); }, check);
}

TEST_P(ProducerTimes, ACrashInAFullTruncationDropsNoRecordAndStoresNoRetry) {
  expect_right_answers_after_crashes([this](Offset start) { return log_->truncate_fully(start); });
}

TEST_P(ProducerTimes, ACrashInTruncationsThatShareTheirFlushesDropsNoRecordAndStoresNoRetry) {
  others_.resize(16);
  expect_right_answers_after_crashes([this](Offset start) {
    // The first and the last logs can miss the shared flushes.
    std::vector<std::shared_ptr<Log>> logs = others_;
    logs.insert(logs.begin() + std::ssize(logs) / 2, log_);
    for (const std::shared_ptr<Log>& log : logs)
      log->truncate_fully(start, [](const Status&) {});
    machine_.run_until_idle();
    return log_->truncate_fully(start);
  });
}

TEST_P(ProducerTimes, ACrashInATruncationToTheLogStartDropsNoRecordAndStoresNoRetry) {
  expect_right_answers_after_crashes([this](Offset start) { return log_->truncate(start); });
}

TEST_P(ProducerTimes, ACrashInATruncationBelowTheLogStartDropsNoRecordAndStoresNoRetry) {
  expect_right_answers_after_crashes([this](Offset start) { return log_->truncate(start - 1); });
}

TEST_P(ProducerTimes, ACrashInTheRecoveryOfATruncationForgetsNoProducer) {
  append_three_producers();
  kill_with_renamed_sidecar();
  std::vector<std::shared_ptr<SimDisk>> disks;
  machine_.on_operation([&](const SimOperation&) { disks.push_back(machine_.disk().clone()); });
  start();
  machine_.on_operation(nullptr);
  ASSERT_TRUE(has_sidecar());

  for (std::size_t step = 0; step < disks.size(); ++step) {
    for (const bool loses_power : {false, true}) {
      SimMachine crashed(disks[step]->clone());
      crashed.options() = machine_.options();
      if (loses_power) crashed.lose_power(PowerCut::kSubset, step);
      ASSERT_EQ(producers_of(*open_at(crashed, now() + 48 * kHourMs)), (Ids{1, 2, 3})) << step;
    }
  }
}

TEST_P(ProducerTimes, ACrashInATruncationKeepsTheFenceOfAMarkerAfterTheSidecar) {
  ASSERT_OK(send(1));
  restart_after_hours(25);
  for (const ProducerId id : {1, 2})  // with and without a data batch in the log
    ASSERT_OK(end_transaction({id, 5}));
  kill_with_renamed_sidecar();
  start();

  EXPECT_ERROR(ErrorCode::kInvalidProducerEpoch, send(1));
  EXPECT_ERROR(ErrorCode::kInvalidProducerEpoch, send(2));
}

TEST_P(ProducerTimes, ARenamedSidecarIsReplacedWithoutRoomForASecondCopy) {
  ASSERT_OK(send(1));
  kill_with_renamed_sidecar();
  ASSERT_OK(machine_.faults().add(
      {.file = "*oncelog.tmp.oncelog.tmp.*", .times = -1, .sys_errno = ENOSPC}));
  start();
  EXPECT_TRUE(has_sidecar());
  EXPECT_TRUE(machine_.paths_with("oncelog.tmp.").empty());
  EXPECT_EQ(producers(), Ids{1});
}

// ---- deleted segments

TEST_P(ProducerTimes, ARollAtTheLogStartKeepsTheProducersOfDeletedSegments) {
  ASSERT_OK(send(1));
  ASSERT_OK(log_->delete_records(1));
  start();
  ASSERT_OK(log_->roll());
  machine_.run_until_idle();
  ASSERT_OK(log_->apply_retention());
  ASSERT_EQ(log_->state().value().segments.size(), 1U);
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.disk().remove_file(kSidecarPath));
  start();
  EXPECT_TRUE(is_duplicate(1));
}

TEST_P(ProducerTimes, AGapInsideASegmentDoesNotLoseItsProducers) {
  ASSERT_OK(log_->append(two_records()));
  ASSERT_OK(log_->truncate(1));
  ASSERT_OK(send(1));
  ASSERT_OK(machine_.faults().add({.file = "*snapshot*", .times = -1, .sys_errno = EMFILE}));
  ASSERT_OK(log_->roll());
  machine_.kill();
  machine_.faults().clear();
  start();
  ASSERT_OK(log_->delete_records(2));
  ASSERT_OK(log_->apply_retention());
  ASSERT_EQ(log_->state().value().segments.size(), 1U);
  start();
  EXPECT_TRUE(is_duplicate(1));
}

// ---- reloads and moves

TEST_P(ProducerTimes, AReloadKeepsThoseThatTheSidecarLacks) {
  append_three_producers();
  reload_after_failed_write();
  EXPECT_EQ(hours_left(), unchanged());
}

TEST_P(ProducerTimes, AReloadKeepsThoseOfTheSidecar) {
  ASSERT_OK(send(1));
  restart_after_hours(20);
  ASSERT_OK(send(2));
  restart_after_hours(0);
  pass_hours(10);
  reload_after_failed_write();
  EXPECT_EQ(hours_left(), (Hours{{1, 0}, {2, 14}}));
}

TEST_P(ProducerTimes, AReloadRevivesNoProducer) {
  expire_first_producer();
  reload_after_failed_write();
  EXPECT_EQ(producers(), Ids{2});
}

TEST_P(ProducerTimes, AMoveKeepsThem) {
  ASSERT_OK(machine_.store().close());
  start({"/a", "/b"});
  append_three_producers();
  ASSERT_OK(machine_.store().move_log({"t", 0}, "/b"));
  ASSERT_EQ(log_->directory(), "/b/t-0");
  EXPECT_EQ(hours_left(), unchanged());
}

// ---- backups

TEST_P(ProducerTimes, ABackupOfTheStoreKeepsThemAndOpensAsAfterACrash) {
  append_three_producers();
  pass_hours(20);
  ASSERT_OK(machine_.store().back_up("/backup"));
  EXPECT_EQ(producers(), (Ids{1, 2, 3}));
  start({"/backup"});
  EXPECT_EQ(hours_left(), (Hours{{2, 0}, {3, 4}}));
}

TEST_P(ProducerTimes, ABackupOfTheLogKeepsThemAndOpensAsAfterACrash) {
  append_three_producers();
  pass_hours(20);
  ASSERT_OK(log_->checkpoint_to("/backup"));
  EXPECT_EQ(producers(), (Ids{1, 2, 3}));
  start({"/backup"});
  EXPECT_EQ(hours_left(), (Hours{{2, 0}, {3, 4}}));
}

TEST_P(ProducerTimes, ABackupRevivesNoProducer) {
  expire_first_producer();
  ASSERT_OK(log_->checkpoint_to("/backup"));
  machine_.options().maintenance = true;  // its open expires nobody
  start({"/backup"});
  EXPECT_EQ(producers(), Ids{2});
}

TEST_P(ProducerTimes, ACopyOfAClosedDirectoryKeepsThem) {
  ASSERT_OK(send(1));
  pass_hours(20);
  ASSERT_OK(send(2));
  ASSERT_OK(machine_.store().close());
  pass_hours(10);
  ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/backup"));
  start({"/backup"});
  EXPECT_EQ(hours_left(), (Hours{{1, 0}, {2, 14}}));
}

TEST_P(ProducerTimes, ACopyOfACrashedDirectoryLeavesTimeForARetry) {
  ASSERT_OK(send(1));
  restart_after_hours(0);
  ASSERT_OK(send(2));
  machine_.kill();
  pass_hours(48);
  ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/backup"));
  pass_hours(20);
  start({"/backup"});
  EXPECT_EQ(hours_left(), (Hours{{1, 4}, {2, 4}}));
}

INSTANTIATE_TEST_SUITE_P(Strategies, ProducerTimes,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

}  // namespace
}  // namespace oncelog::testing
