// TransactionRecovery after a crash at each step of a transaction, and at each of its own steps.
#include "oncelog/transaction_recovery.h"

#include <set>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"
#include "oncelog/transaction_log.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {
namespace {

class InterruptedJob : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  static constexpr std::size_t kDirectBytes = 270'000;  // such a batch bypasses the journal

  void SetUp() override {
    machine_.options().commit = GetParam();
    machine_.options().reserve_bytes = 0;
    machine_.options().journal_bytes_max = 64 << 10;
    ASSERT_OK(machine_.start({"/d"}));
    backend_.store = machine_.shared_store();
    ASSERT_OK(backend_.store->open_log({"t", 0}));
    ASSERT_OK(backend_.store->open_log({"t", 1}));
    backend_.coordinator = TransactionCoordinator::open(backend_.store).value();
    open_producer({.transactional_id = "job", .linger_ms = 1000});
    send(1);
    ASSERT_OK(producer_->commit());
  }

  void open_producer(const ProducerOptions& options) {
    producer_ = Producer::open(backend_, options).value();
  }

  void send(std::size_t bytes) {
    ASSERT_OK(producer_->begin());
    ASSERT_OK(producer_->send({"t", 0}, {.value = std::string(bytes, 'v')}));
    ASSERT_OK(producer_->send({"t", 1}, {.value = "v"}));
  }

  void kill() {
    machine_.disk().kill(1);
    producer_.reset();
    backend_ = {};
  }

  static std::unique_ptr<TransactionRecovery> restart(SimMachine& machine) {
    machine.options().commit = CommitStrategy::kPerLog;
    machine.options().maintenance = true;
    EXPECT_OK(machine.start({"/d"}));
    auto recovery = std::make_unique<TransactionRecovery>(machine.shared_store());
    for (const OpenOutcome& opened : machine.store().open_logs(nullptr))
      recovery->inspect(*opened.log.value());
    return recovery;
  }

  static std::size_t open_count(SimMachine& machine, std::int32_t partition) {
    return machine.store().find_log({"t", partition}).value()->state().value().open_txns.size();
  }

  /// Returns the number of committed transactions, on which the partitions must agree.
  static std::size_t recover(SimMachine& machine) {
    EXPECT_EQ(restart(machine)->finish().value().obstacles, std::vector<std::string>());
    std::set<std::size_t> counts;
    for (const std::int32_t partition : {0, 1}) {
      EXPECT_EQ(open_count(machine, partition), 0U);
      const auto consumer =
          Consumer::open({machine.shared_store()}, {{"t", partition}}, {}).value();
      counts.insert(consumer->poll().value().size());
    }
    EXPECT_EQ(counts.size(), 1U);
    return *counts.begin();
  }

  /// Crashes at each step of a second transaction, and in the first recovery with each outcome.
  void sweep(std::size_t bytes) {
    std::set<bool> outcomes;
    const auto commit = [&] {
      send(bytes);
      ASSERT_OK(producer_->commit());
    };
    machine_.for_each_crash_state(commit, [&](SimMachine& crashed) {
      SimMachine again(crashed.disk().clone());
      again.options().reserve_bytes = 0;
      const std::size_t count = recover(crashed);
      EXPECT_GE(count, 1U);
      if (outcomes.contains(count == 2)) return;
      const auto recovery = restart(again);
      if (open_count(again, 0) == 0) return;
      outcomes.insert(count == 2);
      const auto finish = [&] {
        EXPECT_EQ(recovery->finish().value().ended.at(0).committed, count == 2);
      };
      again.for_each_crash_state(finish,
                                 [&](SimMachine& twice) { EXPECT_EQ(recover(twice), count); });
    });
    EXPECT_TRUE(outcomes.contains(false));
    EXPECT_TRUE(outcomes.contains(true) || GetParam() == CommitStrategy::kSharedJournal);
    kill();
    machine_.lose_power();
    EXPECT_EQ(recover(machine_), 2U) << "the commit was acknowledged";
  }

  /// Removes the last batches of a log without a recorded loss, as `repair --cut` does.
  void truncate(const TopicPartition& name, Offset end) {
    restart(machine_);
    ASSERT_OK(machine_.store().find_log(name).value()->close());
    ASSERT_OK(machine_.store().open_log(name).value()->truncate(end));
    ASSERT_OK(machine_.store().close());
  }

  void expect_obstacle(const std::string& part) {
    const TransactionRecoveryReport report = restart(machine_)->finish().value();
    ASSERT_EQ(report.obstacles.size(), 1U);
    EXPECT_NE(report.obstacles[0].find(part), std::string::npos) << report.obstacles[0];
    EXPECT_EQ(open_count(machine_, 0), 1U);
  }

  SimMachine machine_;
  Backend backend_;
  std::unique_ptr<Producer> producer_;
};

TEST_P(InterruptedJob, EndsALargeTransactionAfterAnyCrash) {
  sweep(GetParam() == CommitStrategy::kSharedJournal ? kDirectBytes : 20'000);
}

TEST_P(InterruptedJob, EndsASmallTransactionWithoutAWorkingJournal) {
  ASSERT_OK(machine_.faults().add({.file = "oncelog.journal"}));
  sweep(1);
}

TEST_P(InterruptedJob, AbortsDurablyWithoutDeferredSyncsAndBeforeAPrepare) {
  open_producer({.transactional_id = "job", .defer_sync = false, .two_phase = true});
  send(1);
  ASSERT_OK(producer_->flush());
  kill();

  EXPECT_EQ(recover(machine_), 1U);

  machine_.lose_power();
  EXPECT_TRUE(restart(machine_)->finish().value().ended.empty());
  EXPECT_EQ(read_transaction_log(machine_.io().files(), {"/d"}).value().entries.at(0).state,
            TransactionState::kCompleteAbort);
}

TEST_P(InterruptedJob, KeepsPreparedTransactionsAndThoseOfOtherClients) {
  send(1);
  ASSERT_OK(producer_->flush());
  const auto interrupted = std::move(producer_);
  open_producer({.transactional_id = "prepared", .two_phase = true});
  send(1);
  ASSERT_OK(producer_->prepare());
  const ProducerIdentity client = backend_.coordinator->init_producer({"client", 1}).value();
  RecordBatchBuilder batch({.producer = client, .base_sequence = 0, .transactional = true});
  batch.add({.value = "v"});
  ASSERT_OK(backend_.coordinator->produce(*backend_.store->find_log({"t", 0}).value(),
                                          std::move(batch).finish(), {12, "client"}));
  kill();
  const auto recovery = restart(machine_);
  dynamic_cast<SimClock&>(machine_.io().clock()).advance_ms(1000);  // the client has timed out

  const TransactionRecoveryReport report = recovery->finish().value();

  ASSERT_EQ(report.ended.size(), 1U);
  EXPECT_EQ(report.ended[0].transactional_id, "job");
  EXPECT_EQ(open_count(machine_, 0), 2U);
  EXPECT_EQ(open_count(machine_, 1), 1U);
}

TEST_P(InterruptedJob, DoesNotAbortAnEarlierTransactionThatLostItsCommitMarker) {
  send(1);
  ASSERT_OK(producer_->flush());
  kill();
  truncate({"t", 0}, 1);

  expect_obstacle("epoch 0 in t-0 is not stored");
}

TEST_P(InterruptedJob, DoesNotAbortATransactionThatLostItsDecision) {
  kill();
  truncate({"t", 0}, 1);
  truncate({"__transaction_state", 0}, 2);  // keeps the block of producer ids and the Empty record

  expect_obstacle("lacks epoch 1 of transactional id job, which t-1 has");
}

TEST_P(InterruptedJob, ReportsAFailedWriteAndCanBeRepeated) {
  send(1);
  ASSERT_OK(producer_->flush());
  kill();
  for (const char* file : {"/d/t-1/*.log", "/d/__transaction_state-0/*.log"}) {
    SimMachine copy(machine_.disk().clone());
    copy.options().reserve_bytes = 0;
    const auto recovery = restart(copy);
    ASSERT_OK(copy.faults().add({.on = FaultPoint::kWrite, .file = file, .times = 100}));

    EXPECT_EQ(recovery->finish().error().code, ErrorCode::kIo);

    copy.faults().clear();
    EXPECT_EQ(recover(copy), 1U);
  }
}

TEST_P(InterruptedJob, RefusesAStoreWithACoordinator) {
  EXPECT_EQ(TransactionRecovery(backend_.store).finish().error().code, ErrorCode::kAlreadyExists);
}

INSTANTIATE_TEST_SUITE_P(Commit, InterruptedJob,
                         ::testing::Values(CommitStrategy::kPerLog, CommitStrategy::kSharedJournal),
                         [](const auto& run) { return run.index == 0 ? "PerLog" : "Journal"; });

}  // namespace
}  // namespace oncelog::testing
