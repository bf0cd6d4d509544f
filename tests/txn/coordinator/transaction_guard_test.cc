// The directory that stops Kafka from a writable open until a clean close or a recovery.
#include <cerrno>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"
#include "oncelog/producer.h"
#include "oncelog/transaction_log.h"
#include "oncelog/transaction_recovery.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {
namespace {

class TransactionGuard : public ::testing::Test {
 protected:
  /// The second data directory, if any, has only t-1.
  void start_job(std::vector<std::string> data_dirs, const ProducerOptions& options) {
    data_dirs_ = std::move(data_dirs);
    machine_.options().commit = CommitStrategy::kSharedJournal;
    machine_.options().reserve_bytes = 0;
    machine_.options().journal_bytes_max = 64 << 10;
    ASSERT_OK(machine_.start(data_dirs_));
    backend_.store = machine_.shared_store();
    ASSERT_OK(backend_.store->create_logs({{.name = {"t", 1}, .data_dirs = {data_dirs_.back()}}})
                  .front()
                  .log);
    backend_.coordinator = TransactionCoordinator::open(backend_.store).value();
    producer_ = Producer::open(backend_, options).value();
    ASSERT_OK(producer_->begin());
    ASSERT_OK(producer_->send({"t", 1}, {.value = "v"}));
  }

  /// Kills a job whose batch is in t-1, while __transaction_state does not list that partition.
  void interrupt_job(std::vector<std::string> data_dirs = {"/a"}) {
    start_job(std::move(data_dirs), {.transactional_id = "job"});
    ASSERT_OK(producer_->commit());
    machine_.run_until_idle();
    std::shared_ptr<SimDisk> unlisted;
    const auto write = [&] {
      ASSERT_OK(producer_->begin());
      ASSERT_OK(producer_->send({"t", 1}, {.value = std::string(270'000, 'v')}));
      ASSERT_OK(producer_->flush());
    };
    machine_.for_each_crash_state(write, [&](SimMachine& state) {
      if (unlisted == nullptr && has_unlisted_transaction(state)) unlisted = state.disk().clone();
    });
    ASSERT_NE(unlisted, nullptr);
    kill(unlisted);
  }

  void kill(std::shared_ptr<SimDisk> disk = nullptr) {
    machine_.disk().kill(1);
    producer_.reset();
    backend_ = {};
    crashed_ = std::make_unique<SimMachine>(disk ? disk : machine_.disk().clone());
    crashed_->options().reserve_bytes = 0;
    crashed_->options().maintenance = true;
  }

  bool has_unlisted_transaction(SimMachine& machine) const {
    SimMachine copy(machine.disk().clone());
    copy.options().reserve_bytes = 0;
    EXPECT_OK(copy.start(data_dirs_));
    const auto stored = read_transaction_log(copy.io().files(), data_dirs_).value();
    const LogState state = copy.store().open_log({"t", 1}).value()->state().value();
    for (const ProducerInfo& open : state.producers) {
      if (open.txn_first_offset == kNoOffset) continue;
      const OpenTxnStatus status = stored.status_of({"t", 1}, open.producer_id, open.epoch);
      return status == OpenTxnStatus::kHanging || status == OpenTxnStatus::kUnknown;
    }
    return false;
  }

  void expect_kafka_is_safe_during(const std::function<void()>& action) {
    crashed_->for_each_crash_state(action, [this](SimMachine& state) {
      if (!state.paths_with("run_oncelog_recover_first").empty()) return;
      EXPECT_FALSE(has_unlisted_transaction(state));
    });
  }

  void run_tool(const std::vector<std::string>& data_dirs) {
    ASSERT_OK(crashed_->start(data_dirs));
    ASSERT_OK(crashed_->store().close());
  }

  TransactionRecoveryReport recover(const std::vector<std::string>& data_dirs) {
    EXPECT_OK(crashed_->start(data_dirs));
    TransactionRecovery recovery(crashed_->shared_store());
    for (const OpenOutcome& opened : crashed_->store().open_logs(nullptr)) {
      if (opened.log.ok()) recovery.inspect(**opened.log);
    }
    TransactionRecoveryReport report = recovery.finish().value();
    EXPECT_OK(crashed_->store().close());
    return report;
  }

  std::size_t guards() const { return crashed_->paths_with("recover_first.transactions/").size(); }

  SimMachine machine_;
  Backend backend_;
  std::unique_ptr<Producer> producer_;
  std::vector<std::string> data_dirs_;
  std::unique_ptr<SimMachine> crashed_;
};

TEST_F(TransactionGuard, IsDurableBeforeTheJournalsGuardIsRemoved) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job());

  expect_kafka_is_safe_during([&] { run_tool({"/a"}); });

  EXPECT_EQ(guards(), 1U);
  EXPECT_TRUE(crashed_->paths_with("oncelog.journal").empty());
}

// A failed journal is kept for a failed log, but its replay syncs no later record.
TEST_F(TransactionGuard, IsNotOmittedForADecisionThatAPowerLossCanUndo) {
  start_job({"/a"}, {.transactional_id = "job"});
  ASSERT_OK(producer_->commit());
  producer_.reset();
  ASSERT_OK(backend_.coordinator->close());
  ASSERT_OK(backend_.store->close());
  backend_ = {};
  ASSERT_OK(machine_.start(data_dirs_));
  backend_.store = machine_.shared_store();
  const std::shared_ptr<Log> other = backend_.store->open_log({"t", 2}).value();
  const auto append = [&other] {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = 1, .value = "v"});
    return other->append(std::move(builder).finish());
  };
  ASSERT_OK(append());
  for (const char* const file : {"oncelog.journal", "*/t-2/*.log"})
    ASSERT_OK(machine_.faults().add({.on = FaultPoint::kWrite, .file = file, .times = -1}));
  ASSERT_FALSE(append().ok());
  ASSERT_OK(backend_.store->open_log({"t", 1}));
  backend_.coordinator = TransactionCoordinator::open(backend_.store).value();
  producer_ = Producer::open(backend_, {.transactional_id = "job"}).value();
  const auto write = [&] {
    ASSERT_OK(producer_->begin());
    ASSERT_OK(producer_->send({"t", 1}, {.value = std::string(270'000, 'v')}));
    ASSERT_OK(producer_->abort());
  };
  int unguarded = 0;

  machine_.for_each_crash_state(write, [&](SimMachine& state) {
    state.options().reserve_bytes = 0;
    state.options().maintenance = true;
    ASSERT_FALSE(state.paths_with("run_oncelog_recover_first").empty());
    ASSERT_OK(state.start(data_dirs_));
    for (const OpenOutcome& opened : state.store().open_logs(nullptr))
      ASSERT_OK(opened.log);
    ASSERT_OK(state.store().close());
    state.lose_power();
    if (!state.paths_with("run_oncelog_recover_first").empty()) return;
    ++unguarded;
    EXPECT_FALSE(has_unlisted_transaction(state));
  });

  EXPECT_GT(unguarded, 0);
}

TEST_F(TransactionGuard, IsRemovedOnlyAfterARecoveryOfAllDataDirectories) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job({"/a", "/b"}));
  recover({"/b"});
  EXPECT_FALSE(recover({"/a"}).obstacles.empty());
  EXPECT_EQ(guards(), 2U);

  expect_kafka_is_safe_during([&] { EXPECT_EQ(recover({"/a", "/b"}).ended.size(), 1U); });

  crashed_->lose_power();
  EXPECT_EQ(guards(), 0U);
}

TEST_F(TransactionGuard, IsKeptByACleanCloseThatHasNotEndedTheTransaction) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job());
  ASSERT_OK(crashed_->start({"/a"}));
  for (const OpenOutcome& opened : crashed_->store().open_logs(nullptr))
    ASSERT_OK(opened.log);

  ASSERT_OK(crashed_->store().close());

  EXPECT_EQ(guards(), 1U);
}

TEST_F(TransactionGuard, IsKeptIfAllRecordsOfTheOpenTransactionsLogAreDeleted) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job());
  ASSERT_OK(crashed_->start({"/a"}));
  for (const OpenOutcome& opened : crashed_->store().open_logs(nullptr))
    ASSERT_OK(opened.log);
  const std::shared_ptr<Log> log = crashed_->store().find_log({"t", 1}).value();
  ASSERT_OK(log->delete_records(log->offsets().log_end));

  ASSERT_OK(crashed_->store().close());

  ASSERT_TRUE(has_unlisted_transaction(*crashed_));
  EXPECT_EQ(guards(), 1U);
}

TEST_F(TransactionGuard, IsKeptByARecoveryThatCannotSeeTheTransaction) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job());
  run_tool({"/a"});
  ASSERT_OK(crashed_->start({"/a"}));

  EXPECT_FALSE(TransactionRecovery(crashed_->shared_store()).finish()->obstacles.empty());

  EXPECT_EQ(guards(), 1U);
}

TEST_F(TransactionGuard, IsRemovedByACleanCloseOnceTheTransactionIsDurablyListed) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job());
  run_tool({"/a"});
  crashed_->options().maintenance = false;
  ASSERT_OK(crashed_->start({"/a"}));
  ASSERT_OK(crashed_->store().open_log({"t", 1}));

  expect_kafka_is_safe_during([&] {
    ASSERT_OK(TransactionCoordinator::open(crashed_->shared_store()).value()->close());
    ASSERT_OK(crashed_->store().close());
  });

  EXPECT_EQ(guards(), 0U);
}

TEST_F(TransactionGuard, IsKeptByACoordinatorThatLacksTheTransactionsLog) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job({"/a", "/b"}));
  run_tool({"/a"});
  crashed_->options().maintenance = false;
  for (const std::vector<std::string>& data_dirs : {data_dirs_, {"/a"}}) {
    ASSERT_OK(crashed_->start(data_dirs));

    ASSERT_OK(TransactionCoordinator::open(crashed_->shared_store()).value()->close());
    ASSERT_OK(crashed_->store().close());

    EXPECT_EQ(guards(), 2U);
  }
}

TEST_F(TransactionGuard, KeepsTheJournalIfItCannotBeCreated) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job());
  ASSERT_OK(crashed_->faults().add({.on = FaultPoint::kCreate, .file = "*.transactions"}));

  EXPECT_FALSE(crashed_->start({"/a"}).ok());

  EXPECT_FALSE(crashed_->paths_with("run_oncelog_recover_first/").empty());
}

TEST_F(TransactionGuard, IsPartOfACopyBeforeAndAfterTheReplay) {
  ASSERT_NO_FATAL_FAILURE(interrupt_job());
  SimIo io(crashed_->disk().clone());
  ASSERT_OK(back_up_data_directory(io, "/a", "/copy"));
  EXPECT_OK(io.files().stat("/copy/run_oncelog_recover_first.transactions"));

  ASSERT_OK(crashed_->start({"/a"}));
  ASSERT_OK(crashed_->store().back_up("/copy"));
  EXPECT_EQ(guards(), 2U);
}

TEST_F(TransactionGuard, IsRemovedByARecoveryIfTheLastTransactionHasEnded) {
  start_job({"/a"}, {.transactional_id = "job"});
  ASSERT_OK(producer_->commit());
  kill();
  run_tool({"/a"});
  EXPECT_EQ(guards(), 1U) << "the tool has recovered no log";
  recover(data_dirs_);
  EXPECT_EQ(guards(), 0U);
}

TEST_F(TransactionGuard, IsRemovedByARecoveryDespiteAPreparedTransaction) {
  start_job({"/a", "/b"}, {.transactional_id = "job", .two_phase = true});
  ASSERT_OK(producer_->prepare());
  kill();
  recover(data_dirs_);
  EXPECT_EQ(guards(), 0U);
}

TEST_F(TransactionGuard, IsRemovedByARecoveryDespiteAClientOfABroker) {
  start_job({"/a", "/b"}, {.transactional_id = "job", .defer_sync = false});
  const ProducerIdentity client = backend_.coordinator->init_producer({"client", 60'000}).value();
  RecordBatchBuilder batch({.producer = client, .base_sequence = 0, .transactional = true});
  batch.add({.value = "v"});
  ASSERT_OK(backend_.coordinator->produce(*backend_.store->find_log({"t", 1}).value(),
                                          std::move(batch).finish(), {12, "client"}));
  kill();
  recover(data_dirs_);
  EXPECT_EQ(guards(), 0U);
}

TEST_F(TransactionGuard, IsDurableBeforeAnyWriteWithoutAJournal) {
  machine_.options().reserve_bytes = 0;
  ASSERT_OK(machine_.start({"/a"}));
  const auto write = [&] {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = 1, .value = "v"});
    ASSERT_OK(machine_.store().open_log({"t", 0}).value()->append(std::move(builder).finish()));
  };
  machine_.for_each_crash_state(
      write, [](SimMachine& state) { EXPECT_EQ(state.paths_with(".transactions/").size(), 1U); });
  ASSERT_OK(machine_.store().close());
  machine_.lose_power();
  EXPECT_TRUE(machine_.paths_with(".transactions/").empty());
}

TEST_F(TransactionGuard, IsPostponedByAFullDisk) {
  machine_.options().reserve_bytes = 0;
  ASSERT_OK(machine_.faults().add(
      {.on = FaultPoint::kCreate, .file = "*.transactions", .sys_errno = ENOSPC}));
  ASSERT_OK(machine_.start({"/a"}));
  EXPECT_TRUE(machine_.paths_with(".transactions/").empty());
  ASSERT_OK(machine_.store().checkpoint());
  EXPECT_EQ(machine_.paths_with(".transactions/").size(), 1U);
}

TEST_F(TransactionGuard, IsNotPartOfTheBackupOfAStoreWithoutSuchATransaction) {
  start_job({"/a"}, {.transactional_id = "job"});
  ASSERT_OK(producer_->commit());
  ASSERT_OK(backend_.store->back_up("/copy"));
  EXPECT_EQ(machine_.paths_with(".transactions/").size(), 1U);
}

}  // namespace
}  // namespace oncelog::testing
