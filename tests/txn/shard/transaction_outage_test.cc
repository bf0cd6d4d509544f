// A transaction stays atomic while one of its logs is unreachable, unsynced or being reloaded.
#include <cerrno>

#include <gtest/gtest.h>

#include "oncelog/producer.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/txn/shard/sharded_machine.h"

namespace oncelog::testing {
namespace {

const TopicPartition kNear{"t", 0};
const TopicPartition kFar{"t", 1};

class TransactionOutage : public ::testing::Test {
 protected:
  /// The transaction log and kNear are in the data directory "a", and kFar is in "b".
  void SetUp() override {
    machine_.options.data_dirs = {"a", "b"};
    machine_.options.commit = CommitStrategy::kPerLog;
    machine_.open(1);
    machine_.create(2);
    open_coordinator();
    ASSERT_TRUE(machine_.store->move_log({"__transaction_state", 0}, "a").ok());
    ASSERT_TRUE(machine_.store->move_log(kNear, "a").ok());
    ASSERT_TRUE(machine_.store->move_log(kFar, "b").ok());
  }
  void open_coordinator(const CoordinatorOptions& options = {.partitions = 1}) {
    coordinator_ = TransactionCoordinator::open(machine_.store, options).value();
  }
  /// Opens the store again, and none of its logs.
  void lose_power() {
    machine_.cut_power();
    producer_.reset();
    coordinator_.reset();
    machine_.boot(1);
    machine_.store = Store::open(machine_.options).value();
  }
  void send_to_both() {
    producer_ =
        Producer::open({machine_.store, coordinator_},
                       {.transactional_id = "tx", .batch_bytes = 1, .delivery_timeout_ms = 0})
            .value();
    ASSERT_TRUE(producer_->begin().ok());
    ASSERT_TRUE(producer_->send(kNear, {.value = "v"}).ok());
    ASSERT_TRUE(producer_->send(kFar, {.value = "v"}).ok());
  }
  void commit_without_the_far_marker() {
    send_to_both();
    ASSERT_TRUE(producer_->flush().ok());
    ASSERT_TRUE(machine_.logs.at(1)->close().ok());
    ASSERT_EQ(error_code(producer_->commit()), ErrorCode::kConcurrentTransactions);
  }
  TransactionalProducer write_to_both_unsynced() {
    const TransactionalProducer who{
        "tx", coordinator_->init_producer({.transactional_id = "tx"}).value()};
    for (const std::shared_ptr<Log>& one : machine_.logs) {
      EXPECT_TRUE(one->set_options({.durability = Durability::kWritten}).ok());
      must_append(*one,
                  make_batch({.producer_id = who.identity.id,
                              .epoch = who.identity.epoch,
                              .sequence = 0,
                              .transactional = true}),
                  {.guard = coordinator_->begin_write(who, one->name(), 0).value()});
    }
    return who;
  }
  /// Leaves kFar closed.
  void interrupt_transaction_and_fill_far_disk() {
    send_to_both();
    ASSERT_TRUE(
        machine_.logs.at(1)->flush().ok());  // the batch survives, the partition list does not
    lose_power();
    log(kNear);
    open_coordinator();
    successor_ = {"tx", coordinator_->init_producer({.transactional_id = "tx"}).value()};
    for (const FaultPoint point : {FaultPoint::kWrite, FaultPoint::kTruncate}) {
      // Recovery truncates the segment once.
      const std::int64_t nth = point == FaultPoint::kTruncate ? 2 : 1;
      ASSERT_TRUE(machine_.faults
                      ->add({.on = point,
                             .file = "b/t-1/*.log",
                             .nth = nth,
                             .times = -1,
                             .sys_errno = ENOSPC})
                      .ok());
    }
  }
  static ErrorCode error_code(const Status& status) {
    return status.ok() ? ErrorCode::kUnsupported : status.error().code;
  }
  TransactionState state() const { return coordinator_->describe("tx").value().state; }
  std::shared_ptr<Log> log(const TopicPartition& name) const {
    const auto found = machine_.store->find_log(name);
    return found.ok() ? *found : machine_.store->open_log(name, {}).value();
  }
  void expect_committed_after_restart() {
    lose_power();
    const ManyLogs logs{log(kNear), log(kFar)};
    open_coordinator();
    for (const std::shared_ptr<Log>& one : logs)
      EXPECT_EQ(read_offsets(*one, Isolation::kReadCommitted), Offsets{0}) << one->name().partition;
  }

  ShardedMachine machine_;
  std::shared_ptr<TransactionCoordinator> coordinator_;
  std::unique_ptr<Producer> producer_;
  TransactionalProducer successor_;
};

TEST_F(TransactionOutage, ACommitWaitsForALogInAnUnreadableDirectory) {
  commit_without_the_far_marker();
  ASSERT_TRUE(machine_.faults->add({.on = FaultPoint::kList, .file = "b", .times = -1}).ok());
  lose_power();
  log(kNear);

  open_coordinator();

  EXPECT_EQ(state(), TransactionState::kPrepareCommit);
  ASSERT_TRUE(coordinator_->close().ok());
  ASSERT_TRUE(log({"__transaction_state", 0})->flush().ok());
  machine_.faults->clear();
  expect_committed_after_restart();
}

TEST_F(TransactionOutage, ACommitWaitsForAPartitionThatIsDeclaredAbsent) {
  commit_without_the_far_marker();
  machine_.options.data_dirs = {"a"};
  lose_power();
  log(kNear);

  open_coordinator({.partitions = 1, .absent_partitions = {kFar}});

  EXPECT_EQ(state(), TransactionState::kPrepareCommit);
  machine_.options.data_dirs = {"a", "b"};
  expect_committed_after_restart();
}

TEST_F(TransactionOutage, ACommitDoesNotWaitForALogDeletedWhileADirectoryIsUnreadable) {
  ASSERT_TRUE(machine_.store->move_log(kFar, "a").ok());
  commit_without_the_far_marker();
  ASSERT_TRUE(machine_.faults->add({.on = FaultPoint::kList, .file = "b", .times = -1}).ok());
  lose_power();
  log(kNear);
  open_coordinator();

  ASSERT_TRUE(machine_.store->delete_log(kFar).ok());
  machine_.settle();

  EXPECT_EQ(state(), TransactionState::kCompleteCommit);
}

TEST_F(TransactionOutage, ACommitCanBeRepeatedAfterAnAbortThatCameTooLate) {
  commit_without_the_far_marker();
  EXPECT_FALSE(producer_->abort().ok());
  log(kFar);

  EXPECT_TRUE(producer_->commit().ok());

  expect_committed_after_restart();
}

TEST_F(TransactionOutage, ACommitSyncsTheBatchesOfAWrittenLogBeforeItsDecision) {
  const TransactionalProducer who = write_to_both_unsynced();
  const FaultRule no_marker{.on = FaultPoint::kWrite, .file = "b/t-1/*.log", .times = -1};
  ASSERT_TRUE(machine_.faults->add(no_marker).ok());

  ASSERT_TRUE(coordinator_->end(who, {.commit = true, .until_complete = true}).ok());

  ASSERT_GT(machine_.faults->hits(), 0);
  machine_.faults->clear();
  expect_committed_after_restart();
}

TEST_F(TransactionOutage, ACommitIsNotDecidedIfAWrittenLogCannotBeSynced) {
  const TransactionalProducer who = write_to_both_unsynced();
  ASSERT_TRUE(machine_.faults->add({.on = FaultPoint::kFsync, .file = "b/t-1/*.log"}).ok());

  const Status ended = coordinator_->end(who, {.commit = true}).status();

  EXPECT_EQ(error_code(ended), ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(state(), TransactionState::kOngoing);
  EXPECT_EQ(read_offsets(*log(kNear), Isolation::kReadCommitted), Offsets{});
}

TEST_F(TransactionOutage, TheCoordinatorResumesAfterAShortageInItsOwnLog) {
  ASSERT_TRUE(coordinator_->init_producer({.transactional_id = "tx"}).ok());
  const std::shared_ptr<Log> state_log = log({"__transaction_state", 0});
  LogOptions rolling = state_log->options();
  rolling.segment_bytes = 200;
  ASSERT_TRUE(state_log->set_options(rolling).ok());
  const FaultRule shortage{.on = FaultPoint::kCreate, .times = -1, .sys_errno = EMFILE};
  ASSERT_TRUE(machine_.faults->add(shortage).ok());
  EXPECT_EQ(error_code(coordinator_->init_producer({.transactional_id = "tx"}).status()),
            ErrorCode::kCoordinatorNotAvailable);

  machine_.faults->clear();
  machine_.pass_ms(1'000);

  EXPECT_TRUE(coordinator_->init_producer({.transactional_id = "tx"}).ok());
}

TEST_F(TransactionOutage, AnInterruptedTransactionIsAbortedAlthoughItsFirstMarkerFoundNoSpace) {
  interrupt_transaction_and_fill_far_disk();
  const std::shared_ptr<Log> far = log(kFar);
  machine_.settle();
  static_cast<void>(coordinator_->abort_timed_out());
  ASSERT_FALSE(far->flush().ok());

  machine_.faults->clear();
  ASSERT_TRUE(far->flush().ok());
  ASSERT_EQ(far->offsets().last_stable, 0);
  ASSERT_TRUE(coordinator_->abort_timed_out().ok());

  EXPECT_EQ(far->offsets().last_stable, 2);
  EXPECT_EQ(read_offsets(*far, Isolation::kReadCommitted), Offsets{});
}

// While the log is suspended, its producer state shows the abort marker that was never written.
TEST_F(TransactionOutage, ALaterCommitDoesNotCommitAnInterruptedTransactionOnAFullDisk) {
  interrupt_transaction_and_fill_far_disk();
  const std::shared_ptr<Log> far = log(kFar);
  machine_.settle();
  ASSERT_FALSE(far->flush().ok());
  ASSERT_TRUE(coordinator_->add_partitions(successor_, std::vector{kFar}).ok());

  machine_.faults->clear();
  ASSERT_TRUE(coordinator_->end(successor_, {.commit = true, .until_complete = true}).ok());

  EXPECT_EQ(far->offsets().last_stable, far->offsets().log_end);
  EXPECT_EQ(read_offsets(*far, Isolation::kReadCommitted), Offsets{});
}

}  // namespace
}  // namespace oncelog::testing
