// A transaction's batches that a log drops after a failed write, when the producer's own call
// reloads that log.
#include <cerrno>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/oncelog.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing::resent_batches {
namespace {

const TopicPartition kOrders{"orders", 0};

/// The producer makes no retries, and has an open transaction.
class ResentBatches : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.options().commit = CommitStrategy::kSharedJournal;
    ASSERT_OK(machine_.start({"/data"}));
    backend_.store = machine_.shared_store();
    log_ = machine_.store().open_log(kOrders).value();
    backend_.offsets = OffsetStore::open(backend_.store, {.partitions = 1}).value();
    backend_.coordinator = TransactionCoordinator::open(backend_.store, {.partitions = 1}).value();
    producer_ = Producer::open(backend_, {.transactional_id = "job",
                                          .batch_bytes = 1,
                                          .delivery_timeout_ms = 0,
                                          .two_phase = true})
                    .value();
    ASSERT_OK(producer_->begin());
  }

  /// The next writes of the journal and of the log's segment fail.
  void fail_writes() {
    ASSERT_OK(machine_.faults().add({.file = "oncelog.journal*"}));
    ASSERT_OK(machine_.faults().add({.file = "*/orders-0/*.log", .sys_errno = ENOSPC}));
  }
  /// Returns when the segment's write has failed, and before the log is reloaded.
  void await_failure() {
    for (int polls = 0; machine_.faults().hits_by_rule().at(1) == 0; ++polls) {
      ASSERT_LT(polls, 100'000) << "nothing was written";
      machine_.store().poll(1'000'000);
    }
  }
  void send_and_lose(const std::string& value) {
    fail_writes();
    ASSERT_OK(producer_->send(kOrders, {.value = value}));
    log_->flush([](const Status&) {});
    await_failure();
  }

  std::vector<std::string> commit_and_read() {
    const Result<PreparedToken> token = producer_->prepare();
    EXPECT_OK(token.ok() ? producer_->complete(*token) : token.status());
    FetchBuffer buffer;
    const FetchPage page = log_->fetch({.isolation = Isolation::kReadCommitted}, buffer).value();
    std::vector<Records> storage;
    std::vector<std::string> values;
    for (const VisibleRecord& visible :
         visible_records(page, 0, Isolation::kReadCommitted, storage).value()) {
      const auto bytes = *visible.record.value;
      values.emplace_back(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    }
    return values;
  }

  SimMachine machine_;
  Backend backend_;
  std::shared_ptr<Log> log_;
  std::unique_ptr<Producer> producer_;
};

TEST_F(ResentBatches, PrecedeTheNextSendIfTheFirstBatchWasLost) {
  send_and_lose("a");

  ASSERT_OK(producer_->send(kOrders, {.value = "b"}));

  EXPECT_EQ(commit_and_read(), (std::vector<std::string>{"a", "b"}));
}

TEST_F(ResentBatches, PrecedeTheNextSendIfALaterBatchWasLost) {
  ASSERT_OK(producer_->send(kOrders, {.value = "a"}));
  ASSERT_OK(producer_->flush());
  send_and_lose("b");

  ASSERT_OK(producer_->send(kOrders, {.value = "c"}));

  EXPECT_EQ(commit_and_read(), (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(ResentBatches, PrecedeThePreparation) {
  send_and_lose("a");

  EXPECT_EQ(commit_and_read(), std::vector<std::string>{"a"});
}

TEST_F(ResentBatches, OfAClientGetARetriableErrorIfTheyWereVerifiedDuringTheReload) {
  const ProducerIdentity client = backend_.coordinator->init_producer({"client"}).value();
  const auto produce = [&] {
    RecordBatchBuilder batch({.producer = client, .base_sequence = 0, .transactional = true});
    batch.add({.value = "a"});
    return backend_.coordinator->produce(*log_, std::move(batch).finish(), {12, "client"});
  };
  fail_writes();
  ASSERT_FALSE(produce().ok());

  EXPECT_EQ(produce().error().code, ErrorCode::kBusy);
  EXPECT_EQ(produce().value().first_offset, 0);
}

}  // namespace
}  // namespace oncelog::testing::resent_batches
