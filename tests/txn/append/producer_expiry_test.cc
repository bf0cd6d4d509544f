// The rule for producer expiry, at open and in a running log.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"
#include "oncelog/log.h"

#include "index/sidecar_file.h"
#include "tests/support/sim_machine.h"

namespace oncelog::testing {
namespace {

class ProducerExpiry : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  static constexpr TimestampMs kOld = 5;
  static constexpr const char* kSidecarPath = "/a/t-0/oncelog.sidecar";

  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    machine_.options().commit = GetParam();
    start();
  }
  void start() {
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, {.retention_ms = -1}).value();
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
  std::size_t producer_count() { return log_->state().value().producers.size(); }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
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

INSTANTIATE_TEST_SUITE_P(Strategies, ProducerExpiry,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

}  // namespace
}  // namespace oncelog::testing
