// The rule for producer expiry, at open and in a running log.
#include <cerrno>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"
#include "oncelog/log.h"
#include "oncelog/partition_copy.h"

#include "index/sidecar_file.h"
#include "tests/support/sim_machine.h"

namespace oncelog::testing {
namespace {

Buffer two_records() {
  RecordBatchBuilder builder;
  builder.add({.value = "first"});
  builder.add({.value = "second"});
  return std::move(builder).finish();
}

class ProducerExpiry : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  static constexpr TimestampMs kOld = 5;
  static constexpr const char* kSidecarPath = "/a/t-0/oncelog.sidecar";

  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    machine_.options().commit = GetParam();
    machine_.options().producer_expiry_interval_ms = 0;
    start();
  }
  void start() {
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, {.retention_ms = -1}).value();
    for (std::int32_t partition = 0; std::shared_ptr<Log> & other : others_)
      other = machine_.store().open_log({"other", partition++}).value();
  }
  void restart_after_hours(std::int64_t hours) {
    ASSERT_OK(machine_.store().close());
    pass_hours(hours);
    start();
  }
  void pass_hours(std::int64_t hours) { machine_.io().clock().advance_ms(hours * 3'600'000); }
  TimestampMs now() { return machine_.io().clock().wall_ms(); }
  /// Sends the producer's first batch, and returns whether that was taken for a retry.
  bool is_duplicate(ProducerId id, TimestampMs timestamp, bool transactional = false) {
    RecordBatchBuilder builder(
        {.producer = {id, 0}, .base_sequence = 0, .transactional = transactional});
    builder.add({.timestamp_ms = timestamp, .value = "v"});
    return log_->append(std::move(builder).finish()).value().duplicate;
  }
  Result<AppendResult> send(ProducerId id, Sequence sequence) {
    RecordBatchBuilder builder({.producer = {id, 0}, .base_sequence = sequence});
    builder.add({.timestamp_ms = now(), .value = "v"});
    return log_->append(std::move(builder).finish());
  }
  /// Producer 1 expires, while producer 2 keeps the segment recent.
  void expire_first_producer() {
    ASSERT_OK(send(1, 0));
    pass_hours(25);
    ASSERT_OK(send(2, 0));
    ASSERT_EQ(log_->expire_producers().value(), 1U);
  }
  /// The log is never idle for long enough to save its sidecar for that reason.
  void stay_busy_for_minutes(std::int64_t minutes) {
    for (const TimestampMs end = now() + minutes * 60'000; now() < end;) {
      ASSERT_OK(send(9, busy_sequence_++));
      machine_.io().clock().advance_ms(5000);
      machine_.run_until_idle();
    }
  }
  /// Loses power at each step of `truncate`, which gets the log start offset. That offset is inside
  /// the first batch. Producer 1 has expired. Producers 2 and 3 are active with old timestamps,
  /// and only producer 2 is in the sidecar.
  void expect_no_revival(const std::function<Status(Offset)>& truncate) {
    int states_without_sidecar = 0;
    bool is_complete = false;
    for (std::uint64_t steps = 0; !is_complete; ++steps) {
      ASSERT_OK(log_->truncate_fully(10));
      ASSERT_OK(log_->append(two_records()));
      ASSERT_OK(log_->delete_records(11));
      ASSERT_OK(send(1, 0));
      pass_hours(25);
      ASSERT_FALSE(is_duplicate(2, kOld));
      ASSERT_EQ(log_->expire_producers().value(), 1U);
      ASSERT_FALSE(is_duplicate(3, kOld));
      for (const std::shared_ptr<Log>& other : others_)
        ASSERT_OK(other->append(two_records()));
      machine_.io().crash_at(machine_.io().operation_count() + steps);
      is_complete = truncate(11).ok();
      machine_.lose_power();
      const bool had_sidecar = has_sidecar();
      start();

      const bool has_all_batches = log_->offsets().log_end == 15;
      if (has_all_batches && !had_sidecar) ++states_without_sidecar;
      ASSERT_FALSE(is_duplicate(1, now())) << steps;
      ASSERT_EQ(is_duplicate(2, kOld), has_all_batches) << steps;
      ASSERT_EQ(is_duplicate(3, kOld), has_all_batches) << steps;
    }
    EXPECT_GT(states_without_sidecar, 0);
  }
  /// Leaves the files as a kill does after the first step of a full truncation.
  void kill_with_renamed_sidecar() {
    machine_.kill();
    machine_.rename(kSidecarPath, "/a/t-0/oncelog.tmp.oncelog.sidecar");
  }
  void open_backup() {
    ASSERT_OK(machine_.start({"/backup"}));
    log_ = machine_.store().open_log({"t", 0}).value();
  }
  bool has_sidecar() { return machine_.disk().read_file(kSidecarPath).ok(); }
  std::size_t producer_count() { return log_->state().value().producers.size(); }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
  std::vector<std::shared_ptr<Log>> others_;  // `start` opens as many
  Sequence busy_sequence_ = 0;
};

TEST_P(ProducerExpiry, AProgramThatRunsEveryTwoDaysCanReuseItsId) {
  for (int run = 0; run < 3; ++run) {
    EXPECT_FALSE(is_duplicate(1, now()));
    restart_after_hours(48);
  }
}

TEST_P(ProducerExpiry, AnOldTimestampAloneExpiresNothing) {
  machine_.options().background = true;
  machine_.options().producer_expiry_interval_ms = 600'000;
  restart_after_hours(0);
  ASSERT_FALSE(is_duplicate(1, kOld));
  pass_hours(23);
  EXPECT_EQ(log_->expire_producers().value(), 0U);
  restart_after_hours(0);
  EXPECT_TRUE(is_duplicate(1, kOld));
  EXPECT_EQ(log_->state().value().producers.at(0).last_timestamp, kOld);
  pass_hours(1);
  EXPECT_EQ(log_->expire_producers().value(), 1U);
}

TEST_P(ProducerExpiry, AFutureTimestampOrAnOpenTransactionKeepsAProducer) {
  ASSERT_FALSE(is_duplicate(1, now() + 1'800'000));
  ASSERT_FALSE(is_duplicate(2, kOld, true));
  restart_after_hours(24);
  EXPECT_EQ(producer_count(), 2U);
}

TEST_P(ProducerExpiry, AMarkerCountsAsAnAppendWhateverItsTimestamp) {
  ASSERT_FALSE(is_duplicate(1, kOld, true));
  pass_hours(30);
  ASSERT_OK(log_->append(make_end_txn_marker({1, 0}, {ControlType::kCommit, 0}, kOld),
                         {.origin = AppendOrigin::kCoordinator}));
  restart_after_hours(23);
  EXPECT_EQ(producer_count(), 1U);
  restart_after_hours(1);
  EXPECT_EQ(producer_count(), 0U);
}

TEST_P(ProducerExpiry, OtherProducersDoNotRenewAnIdleOne) {
  ASSERT_FALSE(is_duplicate(1, kOld));
  restart_after_hours(20);
  ASSERT_FALSE(is_duplicate(2, kOld));
  restart_after_hours(5);
  EXPECT_FALSE(is_duplicate(1, kOld));
  EXPECT_TRUE(is_duplicate(2, kOld));
}

TEST_P(ProducerExpiry, AnOpenSparesOnlyTheProducersThatItReplays) {
  ASSERT_FALSE(is_duplicate(1, now()));
  restart_after_hours(0);
  const TimestampMs sent = now();
  ASSERT_FALSE(is_duplicate(2, sent));
  machine_.kill();
  pass_hours(48);
  start();
  EXPECT_EQ(producer_count(), 1U);
  EXPECT_TRUE(is_duplicate(2, sent));
  EXPECT_EQ(log_->expire_producers().value(), 1U) << "the recovery has renewed it";
}

TEST_P(ProducerExpiry, AToolThatRecoversTheLogLeavesTimeForTheRetry) {
  ASSERT_FALSE(is_duplicate(1, kOld));
  machine_.kill();
  pass_hours(48);
  machine_.options().maintenance = true;
  start();
  machine_.options().maintenance = false;
  restart_after_hours(23);
  EXPECT_TRUE(is_duplicate(1, kOld));
}

TEST_P(ProducerExpiry, ATruncationNeitherRenewsNorRevivesAProducer) {
  ASSERT_FALSE(is_duplicate(1, kOld));
  pass_hours(20);
  ASSERT_FALSE(is_duplicate(2, kOld));
  pass_hours(20);
  ASSERT_FALSE(is_duplicate(3, kOld));
  ASSERT_EQ(log_->expire_producers().value(), 1U);
  ASSERT_OK(log_->truncate(2));
  EXPECT_EQ(producer_count(), 1U);
  pass_hours(4);
  EXPECT_EQ(log_->expire_producers().value(), 1U);
}

TEST_P(ProducerExpiry, ACrashAtAnyStepOfATruncationRevivesNoProducer) {
  ASSERT_OK(send(3, 0));
  bool is_complete = false;
  for (std::uint64_t steps = 0; !is_complete; steps += 2) {
    ASSERT_OK(log_->truncate(1));
    ASSERT_OK(send(4, 0));
    if (steps % 4 == 0) {
      ASSERT_OK(log_->roll());
    }
    ASSERT_OK(send(1, 0));
    pass_hours(25);
    ASSERT_FALSE(is_duplicate(2, kOld));
    ASSERT_OK(log_->expire_producers());
    machine_.io().crash_at(machine_.io().operation_count() + steps);
    is_complete = log_->truncate(1).ok() && steps % 4 == 0;
    machine_.lose_power();
    start();

    const bool has_all_batches = log_->offsets().log_end == 4;
    EXPECT_EQ(producer_count(), has_all_batches ? 1U : 0U) << steps;
    EXPECT_FALSE(is_duplicate(1, kOld)) << steps;
    machine_.lose_power();
    start();
    ASSERT_TRUE(is_duplicate(1, kOld)) << steps;
  }
}

TEST_P(ProducerExpiry, ACrashInAFullTruncationRevivesNoProducer) {
  expect_no_revival([this](Offset log_start) { return log_->truncate_fully(log_start); });
}

TEST_P(ProducerExpiry, ACrashInTruncationsThatShareTheirFlushesRevivesNoProducer) {
  const auto truncate = [this](Offset log_start) {
    // The first and the last logs can miss the shared flushes.
    std::vector<std::shared_ptr<Log>> logs = others_;
    logs.insert(logs.begin() + std::ssize(logs) / 2, log_);
    for (const std::shared_ptr<Log>& log : logs)
      log->truncate_fully(log_start, [](const Status&) {});
    machine_.run_until_idle();
    return log_->truncate_fully(log_start);
  };
  others_.resize(16);
  restart_after_hours(0);
  expect_no_revival(truncate);
}

TEST_P(ProducerExpiry, ACrashInATruncationToTheLogStartRevivesNoProducer) {
  expect_no_revival([this](Offset log_start) { return log_->truncate(log_start); });
}

TEST_P(ProducerExpiry, ACrashInATruncationBelowTheLogStartRevivesNoProducer) {
  expect_no_revival([this](Offset log_start) { return log_->truncate(log_start - 1); });
}

TEST_P(ProducerExpiry, ACrashInTheRecoveryOfATruncationRevivesNoProducer) {
  expire_first_producer();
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
      crashed.io().clock().advance_ms(now() - crashed.io().clock().wall_ms());
      if (loses_power) crashed.lose_power(PowerCut::kSubset, step);
      ASSERT_OK(crashed.start({"/a"}));
      const LogState state = crashed.store().open_log({"t", 0}).value()->state().value();
      ASSERT_EQ(state.producers.size(), 1U) << step;
      ASSERT_EQ(state.producers.front().producer_id, 2) << step;
    }
  }
}

TEST_P(ProducerExpiry, ACrashInATruncationKeepsTheFenceOfAMarkerAfterTheSidecar) {
  ASSERT_FALSE(is_duplicate(1, kOld));
  ASSERT_OK(log_->append(make_end_txn_marker({2, 5}, {ControlType::kAbort, 0}, kOld),
                         {.origin = AppendOrigin::kCoordinator}));
  pass_hours(25);
  ASSERT_EQ(log_->expire_producers().value(), 2U);
  for (const ProducerId id : {1, 3}) {  // with and without a data batch in the log
    ASSERT_OK(log_->append(make_end_txn_marker({id, 5}, {ControlType::kAbort, 0}, kOld),
                           {.origin = AppendOrigin::kCoordinator}));
  }
  kill_with_renamed_sidecar();
  start();

  EXPECT_ERROR(ErrorCode::kInvalidProducerEpoch, send(1, 0));
  EXPECT_ERROR(ErrorCode::kInvalidProducerEpoch, send(3, 0));
  EXPECT_OK(send(2, 0));
}

TEST_P(ProducerExpiry, ARenamedSidecarIsReplacedWithoutRoomForASecondCopy) {
  expire_first_producer();
  kill_with_renamed_sidecar();
  ASSERT_OK(machine_.faults().add(
      {.file = "*oncelog.tmp.oncelog.tmp.*", .times = -1, .sys_errno = ENOSPC}));
  start();
  EXPECT_TRUE(has_sidecar());
  EXPECT_TRUE(machine_.paths_with("oncelog.tmp.").empty());
  EXPECT_EQ(producer_count(), 1U);
}

TEST_P(ProducerExpiry, AReplayOfDeletedBatchesDoesNotRenewTheirProducer) {
  ASSERT_OK(send(1, 0));
  ASSERT_OK(log_->delete_records(1));
  machine_.lose_power();
  pass_hours(13);
  start();
  ASSERT_EQ(producer_count(), 1U);
  restart_after_hours(13);
  EXPECT_FALSE(is_duplicate(1, now()));
}

TEST_P(ProducerExpiry, ARollAtTheLogStartKeepsTheProducersOfDeletedSegments) {
  ASSERT_OK(send(1, 0));
  ASSERT_OK(log_->delete_records(1));
  machine_.kill();
  start();
  ASSERT_OK(log_->roll());
  machine_.run_until_idle();
  ASSERT_OK(log_->apply_retention());
  ASSERT_EQ(log_->state().value().segments.size(), 1U);
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.disk().remove_file(kSidecarPath));
  start();
  EXPECT_TRUE(is_duplicate(1, now()));
}

TEST_P(ProducerExpiry, AGapInsideASegmentDoesNotLoseItsProducers) {
  ASSERT_OK(log_->append(two_records()));
  ASSERT_OK(log_->truncate(1));
  ASSERT_OK(send(1, 0));
  ASSERT_OK(machine_.faults().add({.file = "*snapshot*", .times = -1, .sys_errno = EMFILE}));
  ASSERT_OK(log_->roll());
  machine_.kill();
  machine_.faults().clear();
  start();
  ASSERT_OK(log_->delete_records(2));
  ASSERT_OK(log_->apply_retention());
  ASSERT_EQ(log_->state().value().segments.size(), 1U);
  machine_.kill();
  start();
  EXPECT_TRUE(is_duplicate(1, now()));
}

TEST_P(ProducerExpiry, ASidecarOfAnEarlierReleaseIsDatedByItsFiles) {
  ASSERT_FALSE(is_duplicate(1, kOld));
  ASSERT_OK(machine_.store().close());
  const SidecarFile file =
      decode_sidecar_file(machine_.disk().read_file(kSidecarPath).value()).value();
  ASSERT_EQ(file.stored.times_bytes, 16);
  ASSERT_OK(machine_.disk().write_file(kSidecarPath, encode_sidecar_state(file.sidecar)));
  pass_hours(23);
  start();
  EXPECT_TRUE(is_duplicate(1, kOld));
  restart_after_hours(1);
  EXPECT_EQ(producer_count(), 0U);
}

TEST_P(ProducerExpiry, APowerLossRevivesNoProducer) {
  expire_first_producer();
  machine_.lose_power();
  start();
  EXPECT_FALSE(is_duplicate(1, now()));
}

TEST_P(ProducerExpiry, TheSaveOfAnExpiryStillSparesARecentAppend) {
  expire_first_producer();
  machine_.kill();
  pass_hours(48);
  start();
  EXPECT_TRUE(is_duplicate(2, now()));
}

TEST_P(ProducerExpiry, AnIdleLogStopsSparingThatAppend) {
  machine_.options().background = true;
  restart_after_hours(0);
  expire_first_producer();
  for (const TimestampMs end = now() + 15'000; now() < end;)
    machine_.store().poll(100'000'000);
  machine_.kill();
  pass_hours(48);
  start();
  EXPECT_EQ(producer_count(), 0U);
}

TEST_P(ProducerExpiry, AKillOfABusyLogDoesNotRenewAnIdleProducer) {
  machine_.options().background = true;
  restart_after_hours(0);
  ASSERT_OK(log_->configure({{"producer.id.expiration.ms", "600000"}}));
  ASSERT_OK(send(1, 0));
  stay_busy_for_minutes(9);
  start();
  ASSERT_OK(log_->configure({{"producer.id.expiration.ms", "600000"}}));
  stay_busy_for_minutes(2);
  EXPECT_EQ(log_->expire_producers().value(), 1U);
}

TEST_P(ProducerExpiry, AReloadRevivesNoProducerEvenIfTheSaveHasFailed) {
  ASSERT_OK(machine_.faults().add({.file = "*sidecar*", .times = -1, .sys_errno = ENOSPC}));
  expire_first_producer();
  machine_.faults().clear();
  ASSERT_OK(machine_.faults().add({.file = "*.log", .times = -1, .sys_errno = ENOSPC}));
  RecordBatchBuilder large({.producer = {1, 0}, .base_sequence = 0});  // bypasses the journal
  const std::string value(500'000, 'v');
  large.add({.timestamp_ms = now(), .value = value});
  ASSERT_FALSE(log_->append(std::move(large).finish()).ok());
  machine_.faults().clear();
  machine_.run_until_idle();
  EXPECT_EQ(producer_count(), 1U);
}

TEST_P(ProducerExpiry, ASaveThatMeetsAFullDiskKeepsTheStoredTimes) {
  ASSERT_OK(send(1, 0));
  restart_after_hours(0);
  pass_hours(25);
  ASSERT_OK(send(2, 0));
  ASSERT_OK(machine_.faults().add({.file = "*sidecar*", .times = -1, .sys_errno = ENOSPC}));
  ASSERT_EQ(log_->expire_producers().value(), 1U);
  machine_.faults().clear();
  start();
  EXPECT_FALSE(is_duplicate(1, now()));
}

TEST_P(ProducerExpiry, ATruncationOfACoordinatorsBatchForgetsNoProducer) {
  ASSERT_OK(send(1, 0));
  RecordBatchBuilder again({.producer = {1, 0}, .base_sequence = 0});
  again.add({.timestamp_ms = now(), .value = "v"});
  ASSERT_OK(log_->append(std::move(again).finish(), {.origin = AppendOrigin::kCoordinator}));
  ASSERT_OK(log_->truncate(1));
  EXPECT_TRUE(is_duplicate(1, now()));
}

TEST_P(ProducerExpiry, ARunningTruncationDoesNotUndoAnExpiry) {
  for (int polls = 0; polls < 12; ++polls) {
    ASSERT_FALSE(is_duplicate(1, now())) << polls;
    log_->truncate(send(100 + polls, 0).value().first_offset, [](const Status&) {});
    for (int i = 0; i < polls; ++i)
      machine_.store().poll(0);
    pass_hours(25);
    ASSERT_OK(log_->expire_producers());
    machine_.run_until_idle();
  }
}

TEST_P(ProducerExpiry, ATruncationOfItsNewBatchesRevivesNoProducer) {
  expire_first_producer();
  ASSERT_FALSE(is_duplicate(1, now()));
  ASSERT_OK(log_->truncate(2));
  EXPECT_FALSE(is_duplicate(1, now()));
}

TEST_P(ProducerExpiry, ABackupOfTheStoreNeitherRevivesNorRenewsAProducer) {
  expire_first_producer();
  pass_hours(20);
  ASSERT_OK(machine_.store().back_up("/backup"));
  open_backup();
  EXPECT_EQ(producer_count(), 1U);
  pass_hours(4);
  EXPECT_EQ(log_->expire_producers().value(), 1U);
}

TEST_P(ProducerExpiry, ABackupOfTheLogRevivesNoProducer) {
  expire_first_producer();
  ASSERT_OK(log_->checkpoint_to("/backup"));
  open_backup();
  EXPECT_FALSE(is_duplicate(1, now()));
  EXPECT_TRUE(is_duplicate(2, now()));
}

TEST_P(ProducerExpiry, ACopyOfACrashedDirectoryKeepsOnlyTheProducersThatMayRetry) {
  expire_first_producer();
  ASSERT_OK(machine_.start({"/other"}));
  pass_hours(48);
  ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/backup"));
  open_backup();
  EXPECT_FALSE(is_duplicate(1, now()));
  EXPECT_TRUE(is_duplicate(2, now()));
}

TEST_P(ProducerExpiry, AReplayDoesNotMatchTheBatchesFromBeforeAnExpiry) {
  for (const Sequence sequence : {0, 1, 2, 3})
    ASSERT_OK(send(1, sequence));
  restart_after_hours(48);
  ASSERT_OK(send(1, 0));
  ASSERT_OK(send(1, 1));
  start();
  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, send(1, 3));
  EXPECT_EQ(send(1, 0).value().first_offset, 4);
}

TEST_P(ProducerExpiry, AWrappedSequenceIsNotANewStart) {
  ASSERT_OK(send(1, INT32_MAX));
  ASSERT_OK(send(1, 0));
  start();
  EXPECT_TRUE(send(1, INT32_MAX).value().duplicate);
}

INSTANTIATE_TEST_SUITE_P(Strategies, ProducerExpiry,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

}  // namespace
}  // namespace oncelog::testing
