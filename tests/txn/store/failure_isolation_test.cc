// A failure takes only the affected directory, log or journal offline, and emits an event.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/txn/store/faulty_store.h"

namespace oncelog::testing {
namespace {

class FailureIsolation : public FaultyStore {
 protected:
  FailureIsolation() { options_.commit = CommitStrategy::kSharedJournal; }

  /// Leaves the logs "a" and "b" with five records each, which are durable only in the journal.
  void crash_with_two_logs() {
    start_with_empty_disk();
    pass_ms(50);
    log_with("a", 5);
    log_with("b", 5);
    lose_power();
  }
  /// Fails the log "a" with five records that only the running journal holds.
  void fail_log_a() {
    const std::shared_ptr<Log> log = log_with("a", 5);
    inject(FaultPoint::kFsync, "one/a-0/*.log");
    EXPECT_FALSE(log->close().ok());
    faults_->clear();
  }
  void expect_only_log_a_offline() {
    pass_ms(50);
    EXPECT_EQ(events(Kind::kFailed, "a"), 1);
    EXPECT_EQ(events(Kind::kJournalFailed), 1);
    faults_->clear();
    EXPECT_FALSE(store_->open_log({"a", 0}, {}).ok());
    for (const char* topic : {"b", "new"}) {
      const std::shared_ptr<Log> log = log_with(topic, 3);
      EXPECT_TRUE(log->truncate(1).ok());
      EXPECT_TRUE(log->close().ok());
      log_with(topic, 1);
    }
    lose_power();
    open();
    EXPECT_EQ(records_in("a"), 5U);
    EXPECT_EQ(records_in("b"), 2U);
    EXPECT_EQ(records_in("new"), 2U);
  }
};

TEST_F(FailureIsolation, AStoreOpensWhenOneDiskFailsAtAnyStepOfTheStartup) {
  options_.data_dirs = {"disk/one", "disk/two"};
  for (std::int64_t step = 1;; ++step) {
    SCOPED_TRACE(step);
    crash_with_two_logs();
    inject(FaultPoint::kAny, "disk/one*", EIO, step);

    ASSERT_NO_FATAL_FAILURE(open());

    if (faults_->hits_by_rule().at(0) == 0) {
      EXPECT_GT(step, 20);
      break;
    }
    faults_->clear();
    pass_ms(50);
    EXPECT_EQ(events(Kind::kDirectoryFailed), 1);
    EXPECT_FALSE(store_->open_log({"a", 0}, {}).ok());
    EXPECT_FALSE(store_->delete_log({"a", 0}).ok());
    log_with("b", 1);
    EXPECT_TRUE(store_->close().ok());
    lose_power();
    open();
    EXPECT_EQ(records_in("a"), 5U);
    EXPECT_EQ(records_in("b"), 6U);
  }
}

TEST_F(FailureIsolation, ACorruptJournalTakesOnlyItsDirectoryOffline) {
  options_.data_dirs = {"one", "two"};
  crash_with_two_logs();
  ASSERT_TRUE(disk_->write_file("one/oncelog.journal", std::vector<std::byte>(8192)).ok());

  open();

  EXPECT_EQ(store_->data_dirs().at(0).state, DataDirSummary::State::kFailed);
  EXPECT_EQ(store_->open_log({"a", 0}, {}).error().code, ErrorCode::kDamaged);
  EXPECT_EQ(records_in("b"), 5U);
  EXPECT_EQ(log_with("new")->directory(), "two/new-0");
}

TEST_F(FailureIsolation, AStoreDoesNotOpenWhenAllItsDisksFail) {
  options_.data_dirs = {"one", "two"};
  crash_with_two_logs();
  inject(FaultPoint::kFsyncDir, "*");

  EXPECT_EQ(try_open().error().sys_errno, EIO);
}

TEST_F(FailureIsolation, ASegmentThatCannotBeRestoredTakesOnlyItsLogOffline) {
  for (const FaultPoint point : {FaultPoint::kOpen, FaultPoint::kWrite, FaultPoint::kFsync}) {
    SCOPED_TRACE(to_string(point));
    crash_with_two_logs();
    inject(point, "one/a-0/*.log");

    ASSERT_NO_FATAL_FAILURE(open());

    expect_only_log_a_offline();
  }
}

TEST_F(FailureIsolation, ReducingTheJournalLosesNothingOnPowerLossAtAnyStep) {
  crash_with_two_logs();
  inject(FaultPoint::kFsync, "one/a-0/*.log");
  open();
  std::vector<std::shared_ptr<SimDisk>> states;
  io_->on_operation([&](const SimOperation&) { states.push_back(disk_->clone()); });
  pass_ms(50);
  io_->on_operation(nullptr);
  ASSERT_GT(states.size(), 10U);

  for (const std::shared_ptr<SimDisk>& state : states) {
    disk_ = state;
    lose_power(PowerCut::kSubset);
    open();
    EXPECT_EQ(records_in("a"), 5U);
    EXPECT_EQ(records_in("b"), 5U);
  }
}

TEST_F(FailureIsolation, TheReducedJournalKeepsSeveralFramesAndTheTruncationsInThem) {
  options_.journal_bytes_max = 4 << 20;
  open();
  pass_ms(50);
  log_with("b", 1);
  const std::shared_ptr<Log> log = log_with("a", 5);
  ASSERT_TRUE(log->truncate(2).ok());
  for (int i = 0; i < 100; ++i) {
    must_append(*log, make_batch({.value = std::string(12'000, 'v')}));
    io_->executor().run_pending();
  }
  lose_power();
  inject(FaultPoint::kWrite, "one/a-0/*.log");
  open();
  pass_ms(50);
  EXPECT_GT(disk_->read_file("one/oncelog.journal")->size(), 1'100'000U);
  EXPECT_LT(disk_->read_file("one/oncelog.journal")->size(), 1'300'000U);

  lose_power();
  open();

  EXPECT_EQ(records_in("a"), 102U);
}

TEST_F(FailureIsolation, ALogThatCannotBeRestoredCanBeDeletedAndCreatedAgain) {
  crash_with_two_logs();
  inject(FaultPoint::kFsync, "one/a-0/*.log");
  open();
  pass_ms(50);
  faults_->clear();

  ASSERT_TRUE(store_->delete_log({"a", 0}).ok());
  log_with("a", 1);

  lose_power();
  open();
  EXPECT_EQ(records_in("a"), 1U);
}

// The entries of the failed log pin the ring, which used to leave no room for void entries.
TEST_F(FailureIsolation, AFailedLogDoesNotPreventTheTruncationOfOthers) {
  options_.journal_bytes_max = 96 << 10;
  for (int run = 0; run < 8; ++run) {
    SCOPED_TRACE(run);
    start_with_empty_disk();
    pass_ms(50);
    const std::shared_ptr<Log> healthy = log_with("b", 2);
    fail_log_a();
    for (int i = 0; i < 30; ++i)
      must_append(*healthy, make_batch({}));
    if (run >= 4) inject(FaultPoint::kFsync, "one/oncelog.journal");

    for (Offset end = 10; end > 0; --end)
      ASSERT_TRUE(healthy->truncate(end).ok());

    faults_->clear();
    EXPECT_EQ(disk_->read_file("one/oncelog.journal")->size(), 3 * 4096U);
    if (run % 2 == 0) {
      log_with("a");
      pass_ms(200);
      EXPECT_EQ(has_file("one/oncelog.journal"), run < 4);
    }
    must_append(*healthy, make_batch({}));
    lose_power();
    open();
    EXPECT_EQ(records_in("a"), 5U);
    EXPECT_EQ(records_in("b"), 2U);
  }
}

TEST_F(FailureIsolation, AFailedJournalEmitsOneEventAndAppendsRemainDurable) {
  for (const bool is_created : {false, true}) {
    start_with_empty_disk();
    if (is_created) pass_ms(50);
    inject(FaultPoint::kFsync, "*oncelog.journal*");

    log_with("a", 5);
    pass_ms(500);

    EXPECT_EQ(events(Kind::kJournalFailed), 1);
    EXPECT_NE(store_->metrics_text()->find("{event=\"journal_failed\"} 1"), std::string::npos);
    lose_power();
    open();
    EXPECT_EQ(records_in("a"), 5U);
  }
}

}  // namespace
}  // namespace oncelog::testing
