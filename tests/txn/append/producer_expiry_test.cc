// Rule B of recovery/analysis/producer_recovery.h, in a running log and at an open.
#include <cstdint>

#include <gtest/gtest.h>

#include "index/sidecar_file.h"
#include "tests/txn/append/expiring_log.h"

namespace oncelog::testing {
namespace {

class ProducerExpiry : public ExpiringLog {
 protected:
  void run_timers_for_seconds(std::int64_t seconds) {
    for (const TimestampMs end = now() + seconds * 1000; now() < end;)
      machine_.store().poll(100'000'000);
  }
  void start_for_maintenance() {
    machine_.options().maintenance = true;
    start();
    machine_.options().maintenance = false;
  }
};

// ---- in a running log

TEST_P(ProducerExpiry, HappensOnceTheLastAppendIsOldEnough) {
  const TimestampMs before = now();
  ASSERT_OK(send(1));
  const TimestampMs after = now();
  machine_.io().clock().set_wall_ms(before + 24 * kHourMs - 1);
  EXPECT_EQ(log_->expire_producers().value(), 0U);
  machine_.io().clock().set_wall_ms(after + 24 * kHourMs);
  EXPECT_EQ(log_->expire_producers().value(), 1U);
  EXPECT_FALSE(is_duplicate(1));
}

TEST_P(ProducerExpiry, RunsPeriodicallyByTheClock) {
  machine_.options().background = true;
  machine_.options().producer_expiry_interval_ms = 10'000;
  restart_after_hours(0);
  ASSERT_OK(send(1));
  pass_hours(23);
  run_timers_for_seconds(30);
  EXPECT_EQ(producers(), Ids{1});
  pass_hours(1);
  run_timers_for_seconds(30);
  EXPECT_EQ(producers(), Ids{});
}

TEST_P(ProducerExpiry, AnAppendRenewsOnlyItsProducer) {
  ASSERT_OK(send(1));
  ASSERT_OK(send(2));
  pass_hours(20);
  ASSERT_OK(send(2, 1));
  EXPECT_EQ(hours_left(), (Hours{{1, 4}, {2, 24}}));
}

TEST_P(ProducerExpiry, AFutureTimestampOrAnOpenTransactionKeepsAProducer) {
  ASSERT_OK(send(1, 0, now() + kHourMs / 2));
  ASSERT_OK(begin_transaction(2));
  restart_after_hours(24);
  EXPECT_EQ(producers(), (Ids{1, 2}));
}

TEST_P(ProducerExpiry, AMarkerCountsAsAnAppendWhateverItsTimestamp) {
  ASSERT_OK(begin_transaction(1));
  pass_hours(30);
  ASSERT_OK(end_transaction({1, 0}));
  restart_after_hours(23);
  EXPECT_EQ(producers(), Ids{1});
  restart_after_hours(1);
  EXPECT_EQ(producers(), Ids{});
}

// ---- after a clean close

TEST_P(ProducerExpiry, AnOpenAfterTheCloseOfTheStoreUsesTheClock) {
  append_three_producers();
  restart_after_hours(15);
  EXPECT_EQ(hours_left(), (Hours{{3, 9}}));
}

TEST_P(ProducerExpiry, AnOpenAfterTheCloseOfTheLogUsesTheClock) {
  append_three_producers();
  ASSERT_OK(log_->close());
  pass_hours(15);
  open_log();
  EXPECT_EQ(hours_left(), (Hours{{3, 9}}));
}

TEST_P(ProducerExpiry, AProgramThatRunsEveryTwoDaysCanReuseItsId) {
  for (int run = 0; run < 3; ++run) {
    EXPECT_FALSE(is_duplicate(1));
    restart_after_hours(48);
  }
}

// ---- after a crash

TEST_P(ProducerExpiry, ACrashAndALongDowntimeExpireNobody) {
  ASSERT_OK(send(1));
  restart_after_hours(1);
  ASSERT_OK(send(2));
  machine_.lose_power();
  pass_hours(1000);
  start();
  EXPECT_TRUE(is_duplicate(1));
  EXPECT_TRUE(is_duplicate(2));
}

TEST_P(ProducerExpiry, ACrashExpiresNobodyIfTheSidecarCoversTheBatch) {
  ASSERT_OK(send(1));
  save_and_kill();
  for (int crash = 0; crash < 2; ++crash) {
    pass_hours(1000);
    start();
    ASSERT_EQ(log_->recovery_report().batches_scanned, 0);
    EXPECT_TRUE(is_duplicate(1));
  }
  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, reuse(1));
  EXPECT_EQ(hours_left(), (Hours{{1, 0}}));
}

TEST_P(ProducerExpiry, AnOpenAfterACrashUsesTheNewestStoredTime) {
  append_three_producers();
  save_and_kill();
  pass_hours(1000);
  start();
  EXPECT_EQ(hours_left(), (Hours{{2, 0}, {3, 0}}));
}

TEST_P(ProducerExpiry, AnOpenAfterACrashUsesTheClockIfThatIsEarlier) {
  const TimestampMs first_ms = now();
  append_three_producers();
  save_and_kill();
  machine_.io().clock().set_wall_ms(first_ms + 23 * kHourMs);
  start();
  EXPECT_EQ(producers(), (Ids{1, 2, 3}));
  machine_.io().clock().set_wall_ms(first_ms + 25 * kHourMs);
  start();
  EXPECT_EQ(producers(), (Ids{2, 3}));
}

TEST_P(ProducerExpiry, AReplayedBatchRenewsOnlyItsProducer) {
  ASSERT_OK(send(1));
  ASSERT_OK(send(2));
  restart_after_hours(0);
  ASSERT_OK(send(2, 1));
  ASSERT_OK(send(3));
  machine_.kill();
  pass_hours(20);
  start();
  EXPECT_EQ(hours_left(), (Hours{{1, 4}, {2, 24}, {3, 24}}));
}

TEST_P(ProducerExpiry, AReplayedMarkerRenewsItsProducer) {
  ASSERT_OK(send(1));
  ASSERT_OK(send(2));
  ASSERT_OK(begin_transaction(3));
  restart_after_hours(0);
  for (const ProducerId id : {2, 3, 4})  // after a batch, in a transaction, and without a batch
    ASSERT_OK(end_transaction({id, 1}));
  machine_.kill();
  pass_hours(20);
  start();
  EXPECT_EQ(hours_left(), (Hours{{1, 4}, {2, 24}, {3, 24}, {4, 24}}));
}

TEST_P(ProducerExpiry, ASecondCrashDoesNotRenewAProducerAgain) {
  ASSERT_OK(send(1));
  start();
  machine_.lose_power();
  pass_hours(20);
  start();
  EXPECT_EQ(hours_left(), (Hours{{1, 4}}));
}

TEST_P(ProducerExpiry, AProgramThatIsAlwaysKilledForgetsItsOldProducers) {
  ASSERT_OK(send(1));
  for (ProducerId id = 2; id < 8; ++id) {
    machine_.kill();
    pass_hours(25);
    start();
    // The last run's producer is replayed, and that of the run before has the newest stored time.
    EXPECT_EQ(producers(), id == 2 ? Ids{1} : (Ids{id - 2, id - 1}));
    ASSERT_OK(send(id));
  }
}

TEST_P(ProducerExpiry, ACrashCanBringBackAProducerWhoseReusedSequenceIsThenRefused) {
  ASSERT_OK(send(1));
  restart_after_hours(0);
  pass_hours(25);
  ASSERT_EQ(log_->expire_producers().value(), 1U);
  machine_.lose_power();
  start();
  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, reuse(1));
  EXPECT_EQ(log_->expire_producers().value(), 1U);
  EXPECT_EQ(reuse(1).value().first_offset, 1);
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

TEST_P(ProducerExpiry, AfterACrashARetryIsComparedWithTheLaterUseOfItsId) {
  for (const Sequence sequence : {0, 1})
    ASSERT_OK(send(1, sequence));
  pass_hours(25);
  ASSERT_EQ(log_->expire_producers().value(), 1U);
  ASSERT_OK(reuse(1));
  start();
  EXPECT_EQ(reuse(1).value().first_offset, 2);
  EXPECT_EQ(send(1, 1).value().first_offset, 3);
}

TEST_P(ProducerExpiry, AWrappedSequenceIsNotANewStart) {
  ASSERT_OK(send(1, INT32_MAX));
  ASSERT_OK(send(1, 0));
  start();
  EXPECT_TRUE(send(1, INT32_MAX).value().duplicate);
}

// ---- without a time

TEST_P(ProducerExpiry, AProducerFromASnapshotGetsTheCurrentTimeOnce) {
  ASSERT_OK(send(1));
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.disk().remove_file(kSidecarPath));
  pass_hours(1000);
  start();
  restart_after_hours(20);
  EXPECT_EQ(hours_left(), (Hours{{1, 4}}));
}

TEST_P(ProducerExpiry, AProducerWithoutATimeInTheSidecarGetsTheCurrentTimeOnce) {
  ASSERT_OK(send(1));
  ASSERT_OK(send(2));
  ASSERT_OK(machine_.store().close());
  Sidecar sidecar =
      decode_sidecar_file(machine_.disk().read_file(kSidecarPath).value()).value().sidecar;
  sidecar.producers.back().second.last_append_ms = kNoTimestamp;
  ASSERT_OK(machine_.disk().write_file(kSidecarPath, encode_sidecar(sidecar)));
  pass_hours(10);
  start();
  machine_.kill();
  pass_hours(10);
  start();
  EXPECT_EQ(hours_left(), (Hours{{1, 4}, {2, 14}}));
}

// ---- in a maintenance store

TEST_P(ProducerExpiry, AMaintenanceStoreKeepsTheProducersAndTimesOfACleanLog) {
  append_three_producers();
  ASSERT_OK(machine_.store().close());
  pass_hours(5);
  start_for_maintenance();
  EXPECT_EQ(producers(), (Ids{1, 2, 3}));
  restart_after_hours(0);
  EXPECT_EQ(hours_left(), (Hours{{2, 9}, {3, 19}}));
}

TEST_P(ProducerExpiry, AMaintenanceStoreRenewsEveryProducerOfAnUncleanLog) {
  append_three_producers();
  save_and_kill();
  pass_hours(1000);
  start_for_maintenance();
  restart_after_hours(20);
  EXPECT_EQ(hours_left(), (Hours{{1, 4}, {2, 4}, {3, 4}}));
}

TEST_P(ProducerExpiry, AMaintenanceStoreLeavesTimeForTheRetryOfAReplayedBatch) {
  ASSERT_OK(send(1));
  machine_.kill();
  pass_hours(48);
  start_for_maintenance();
  restart_after_hours(23);
  EXPECT_TRUE(is_duplicate(1));
}

TEST_P(ProducerExpiry, AMaintenanceStoreThatReopensALogExpiresAndRenewsNobody) {
  append_three_producers();
  ASSERT_OK(machine_.store().close());
  start_for_maintenance();
  ASSERT_OK(log_->close());
  open_log();
  EXPECT_EQ(producers(), (Ids{1, 2, 3}));
  restart_after_hours(0);
  EXPECT_EQ(hours_left(), (Hours{{2, 14}, {3, 24}}));
}

TEST_P(ProducerExpiry, AMaintenanceStoreRunsNoPeriodicExpiry) {
  ASSERT_OK(send(1));
  ASSERT_OK(machine_.store().close());
  machine_.options().background = true;
  machine_.options().producer_expiry_interval_ms = 10'000;
  pass_hours(48);
  start_for_maintenance();
  run_timers_for_seconds(30);
  EXPECT_EQ(producers(), Ids{1});
}

INSTANTIATE_TEST_SUITE_P(Strategies, ProducerExpiry,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

}  // namespace
}  // namespace oncelog::testing
