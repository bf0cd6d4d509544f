// Transactions whose batches, offsets, decision and markers share a frame are atomic, even if that
// frame fails and the logs have to sync their own segments.
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/producer.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

constexpr int kTxnLogs = 2;

/// Transaction `number` writes that number to each log, and commits the next one as an offset.
void send_transaction(Producer& producer, std::int64_t number) {
  ASSERT_OK(producer.begin());
  const std::string value = std::to_string(number);
  for (int i = 0; i < kTxnLogs; ++i)
    ASSERT_OK(producer.send({"t", i}, {.value = value}));
  ASSERT_OK(producer.send_offsets("g", {{{"in", 0}, number + 1}}));
}

/// Ends any open transaction, and returns how many are committed. All logs must agree on that.
std::int64_t count_commits(JournalMachine& machine) {
  const Backend backend = machine.open_backend();
  const auto successor = Producer::open(backend, {.transactional_id = "tx"});
  EXPECT_OK(successor);
  if (!successor.ok()) return -1;
  const auto offsets = backend.offsets->stable_offsets("g");
  EXPECT_OK(offsets);
  const std::int64_t commits = offsets.ok() && !offsets->empty() ? offsets->front().offset : 0;
  for (const std::shared_ptr<Log>& log : machine.logs()) {
    EXPECT_EQ(numbers_in(*log, Isolation::kReadCommitted), numbers_below(commits))
        << to_string(log->name());
    EXPECT_EQ(log->offsets().last_stable, log->offsets().log_end) << to_string(log->name());
  }
  return commits;
}

void expect_atomic(JournalMachine& crashed, std::int64_t acknowledged) {
  ASSERT_NO_FATAL_FAILURE(crashed.start(kTxnLogs));
  EXPECT_GE(count_commits(crashed), acknowledged);
}

/// A producer that has committed one transaction, and has sent another.
struct OpenTransaction {
  explicit OpenTransaction(bool reopens = false, std::size_t shards = 1) {
    machine.options().shards_per_directory = shards;
    machine.log_options().zero_ahead_commits = kUnlimited;
    machine.start(kTxnLogs);
    backend = machine.open_backend();
    ProducerOptions options{
        .transactional_id = "tx", .batch_bytes = 1, .delivery_timeout_ms = 1'000};
    if (reopens) options.reopen = [this](const Error&) -> Result<Backend> { return reopen(); };
    producer = Producer::open(backend, options).value();
    send_transaction(*producer, 0);
    EXPECT_OK(producer->commit());
    send_transaction(*producer, 1);
  }
  void close_coordinator() const {
    static_cast<void>(backend.coordinator->close());  // its log may have failed
  }
  Backend reopen() {
    close_coordinator();
    if (restarts) {
      machine.start(kTxnLogs);
    } else {
      machine.reopen_logs();
    }
    return backend = machine.open_backend();
  }
  void commit() {
    if (producer->commit().ok()) commits = 2;
    machine.settle();
  }
  std::vector<JournalMachine::Moment> record(const std::function<void()>& action) {
    return machine.record(action, [this] { return commits; });
  }

  JournalMachine machine;
  Backend backend;
  std::unique_ptr<Producer> producer;
  std::int64_t commits = 1;  ///< acknowledged
  bool restarts = false;     ///< `reopen` starts a new process
};

TEST(OneFrameCommit, IsAtomicInEveryCrashState) {
  for (const std::size_t shards : {1U, 2U}) {
    OpenTransaction txn(false, shards);
    const auto moments = txn.record([&] {
      txn.commit();
      EXPECT_OK(txn.machine.store().close());
    });
    EXPECT_EQ(txn.commits, 2);
    txn.machine.for_each_crash(moments, expect_atomic);
  }
}

TEST(OneFrameCommit, IsRefusedIfALogHasLostABatch) {
  OpenTransaction txn;
  ASSERT_OK(txn.producer->send({"t", 1}, {.value = "1"}));
  ASSERT_OK(txn.machine.log(1).flush());
  ASSERT_OK(txn.machine.log(1).truncate(txn.machine.log(1).offsets().log_end - 1));

  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, txn.producer->commit());

  ASSERT_OK(txn.producer->abort());
  ASSERT_NO_FATAL_FAILURE(txn.machine.start(kTxnLogs));
  EXPECT_EQ(count_commits(txn.machine), 1);
}

TEST(UnwrittenFrame, DelaysNeitherTheClosingNorTheDestructionOfTheStore) {
  for (const bool closes : {false, true}) {
    OpenTransaction txn;
    if (closes) {
      EXPECT_OK(txn.machine.store().close());
    }
    txn.producer.reset();
    txn.backend = {};
    txn.machine.drop_store();

    ASSERT_NO_FATAL_FAILURE(txn.machine.start(kTxnLogs));
    EXPECT_EQ(count_commits(txn.machine), 1);
  }
}

TEST(UnwrittenFrame, DelaysNoOperationOnItsLogs) {
  const std::vector<std::function<Status(JournalMachine&)>> operations{
      [](JournalMachine& machine) { return machine.log().roll().status(); },
      [](JournalMachine& machine) { return machine.log().truncate(2); },
      [](JournalMachine& machine) { return machine.log().delete_records(1).status(); },
      [](JournalMachine& machine) { return machine.log().checkpoint_to("backup").status(); },
      [](JournalMachine& machine) { return machine.log().close(); },
      [](JournalMachine& machine) {
        return machine.store().delete_log({"t", 0});
      },
      [](JournalMachine& machine) { return machine.store().checkpoint(); }};
  for (const auto& operation : operations) {
    OpenTransaction txn;
    ASSERT_EQ(txn.machine.log().offsets().durable_end, 2) << "the third batch is only staged";

    EXPECT_OK(operation(txn.machine));
  }
}

struct SegmentFault {
  const char* name;
  FaultPoint on;
  const char* file;  ///< null: no fault
  std::int64_t nth;
};

// NOLINTNEXTLINE(readability-identifier-naming): googletest looks for this name
void PrintTo(const SegmentFault& fault, std::ostream* out) {
  *out << fault.name;
}

class FailedFrame : public ::testing::TestWithParam<std::tuple<FaultPoint, SegmentFault>> {
 protected:
  static void inject(JournalMachine& machine) {
    const SegmentFault& segment = std::get<1>(GetParam());
    ASSERT_OK(machine.faults().add({.on = std::get<0>(GetParam()), .file = "oncelog.journal"}));
    if (segment.file == nullptr) return;
    ASSERT_OK(machine.faults().add({.on = segment.on, .file = segment.file, .nth = segment.nth}));
  }
  static std::int64_t faults() { return std::get<1>(GetParam()).file == nullptr ? 1 : 2; }
};

TEST_P(FailedFrame, LeavesAllOrNothingForASuccessor) {
  OpenTransaction txn;
  inject(txn.machine);

  const auto moments = txn.record([&] {
    txn.commit();
    EXPECT_EQ(txn.machine.faults().hits(), faults());
    EXPECT_TRUE(txn.commits == 2 || faults() == 2) << "the journal's failure alone is harmless";
    txn.machine.faults().clear();
    txn.close_coordinator();
    ASSERT_NO_FATAL_FAILURE(txn.machine.reopen_logs());
    const std::int64_t found = count_commits(txn.machine);
    EXPECT_GE(found, txn.commits);
    txn.commits = found;
  });

  txn.machine.for_each_crash(moments, expect_atomic);
  txn.machine.for_each_crash({moments.back()}, [](JournalMachine& crashed, std::int64_t commits) {
    ASSERT_NO_FATAL_FAILURE(crashed.start(kTxnLogs));
    EXPECT_EQ(count_commits(crashed), commits) << "an aborted transaction must stay aborted";
  });
}

TEST_P(FailedFrame, IsCommittedOnceByAProducerThatReopensTheLogs) {
  OpenTransaction txn(true);
  inject(txn.machine);

  const auto moments = txn.record([&] {
    ASSERT_OK(txn.producer->commit());
    txn.commits = 2;
  });

  txn.machine.for_each_crash(moments, expect_atomic);
}

INSTANTIATE_TEST_SUITE_P(
    Faults, FailedFrame,
    ::testing::Combine(
        ::testing::Values(FaultPoint::kWrite, FaultPoint::kFsync),
        ::testing::Values(
            SegmentFault{"Alone", FaultPoint::kWrite, nullptr, 1},
            SegmentFault{"BatchWrite", FaultPoint::kWrite, "*t-1/*.log", 1},
            SegmentFault{"BatchSync", FaultPoint::kFsync, "*t-1/*.log", 1},
            SegmentFault{"OffsetsSync", FaultPoint::kFsync, "*__consumer_offsets-0/*.log", 1},
            SegmentFault{"ListSync", FaultPoint::kFsync, "*__transaction_state-0/*.log", 1},
            SegmentFault{"SecondStateSync", FaultPoint::kFsync, "*__transaction_state-0/*.log", 2},
            SegmentFault{"SecondLogSync", FaultPoint::kFsync, "*t-1/*.log", 2})),
    [](const auto& test) {
      return std::string(to_string(std::get<0>(test.param))) + std::get<1>(test.param).name;
    });

TEST(DeferredOffsets, ArePendingAtOnce) {
  OpenTransaction txn;

  EXPECT_ERROR(ErrorCode::kUnstableOffsetCommit, txn.backend.offsets->stable_offsets("g"));
  const GroupOffset seen = txn.backend.offsets->offsets("g").value().at(0);
  EXPECT_TRUE(seen.pending);
  EXPECT_EQ(seen.offset, 1);

  ASSERT_OK(txn.producer->abort());
  EXPECT_EQ(txn.backend.offsets->stable_offsets("g").value().at(0).offset, 1);
}

TEST(DeferredOffsets, AreDurableAfterAFlush) {
  OpenTransaction txn;

  ASSERT_OK(txn.producer->flush());

  txn.machine.for_each_crash(
      {{txn.machine.disk().clone()}}, [](JournalMachine& crashed, std::int64_t) {
        ASSERT_NO_FATAL_FAILURE(crashed.start(kTxnLogs));
        EXPECT_TRUE(crashed.open_backend().offsets->offsets("g").value().at(0).pending);
      });
  ASSERT_OK(txn.producer->commit());
  EXPECT_EQ(txn.backend.offsets->stable_offsets("g").value().at(0).offset, 2);
}

TEST(DeferredOffsets, AreResentInOrderAfterARestart) {
  OpenTransaction txn(true);
  ASSERT_OK(txn.producer->send_offsets("g", {{{"in", 0}, 7}}));
  ASSERT_OK(txn.producer->send_offsets("g", {{{"in", 0}, 2}}));
  txn.restarts = true;
  txn.machine.disk().power_cut(PowerCut::kNoneKept, 1);

  ASSERT_OK(txn.producer->commit());

  txn.machine.lose_power();
  ASSERT_NO_FATAL_FAILURE(txn.machine.start(kTxnLogs));
  EXPECT_EQ(count_commits(txn.machine), 2);
}

TEST(CommitOfRaisedLog, WaitsForTheBatchesThatWereOnlyWritten) {
  for (const CommitStrategy commit : {CommitStrategy::kPerLog, CommitStrategy::kSharedJournal}) {
    JournalMachine machine;
    machine.options().commit = commit;
    machine.log_options().durability = Durability::kWritten;
    machine.start();
    const auto coordinator = machine.open_backend().coordinator;
    const TransactionalProducer producer{"tx", coordinator->init_producer({"tx"}).value()};
    RecordBatchBuilder builder(
        {.producer = producer.identity, .base_sequence = 0, .transactional = true});
    builder.add({.timestamp_ms = kNow, .value = "0"});
    ASSERT_OK(
        machine.log().append(std::move(builder).finish(),
                             {.guard = coordinator->begin_write(producer, {"t", 0}, 0).value()}));
    ASSERT_OK(
        machine.faults().add({.on = FaultPoint::kFsync, .file = "*/t-0/*.log", .delay_ms = 200}));
    machine.log_options().durability = Durability::kDurable;
    ASSERT_OK(machine.log().set_options(machine.log_options()));
    ASSERT_EQ(machine.log().offsets().durable_end, 0);

    ASSERT_OK(coordinator->end(producer));

    EXPECT_GE(machine.log().offsets().durable_end, 1);
  }
}

}  // namespace
}  // namespace oncelog::testing
