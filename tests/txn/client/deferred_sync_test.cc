// The sequential flushes of a transaction, and the limits of deferring them.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/txn/client/clients_support.h"
#include "tests/txn/flush_counter.h"

namespace oncelog::testing {
namespace {

class TransactionFlushes : public ::testing::Test {
 protected:
  void SetUp() override {
    backend_.store =
        Store::open(
            {.data_dirs = {"data"}, .io = io_, .driver = Driver::kCaller, .background = false})
            .value();
    for (const TopicPartition& name : names_)
      logs_.push_back(backend_.store->open_log(name, {}).value());
    backend_.offsets = OffsetStore::open(backend_.store, {.partitions = 1}).value();
    backend_.coordinator = TransactionCoordinator::open(backend_.store, {.partitions = 1}).value();
  }

  std::int64_t count_transaction(Producer& producer, int records, bool with_offsets) {
    return io_->count([&] {
      ASSERT_TRUE(producer.begin().ok());
      for (int i = 0; i < records; ++i)
        ASSERT_TRUE(producer.send({"t", i % 4}, {.value = "v"}).ok());
      if (with_offsets) {
        ASSERT_TRUE(producer.send_offsets("g", {{kA, 1}}).ok());
      }
      ASSERT_TRUE(producer.commit().ok());
      for (const std::shared_ptr<Log>& log : logs_)
        EXPECT_EQ(log->offsets().last_stable, log->offsets().log_end);
    });
  }

  const std::vector<TopicPartition> names_{{"t", 0}, {"t", 1}, {"t", 2}, {"t", 3}};
  const std::shared_ptr<FlushCounter> io_ = std::make_shared<FlushCounter>(
      std::make_shared<SimIo>(std::make_shared<SimDisk>(), SimOptions{}));
  Backend backend_;
  std::vector<std::shared_ptr<Log>> logs_;
};

TEST_F(TransactionFlushes, AreThreeForFourPartitionsAndFourWithOffsets) {
  const auto producer = Producer::open(backend_, {.transactional_id = "tx"}).value();
  for (const int records : {4, 4, 40}) {
    EXPECT_EQ(count_transaction(*producer, records, false), 3);
    EXPECT_EQ(count_transaction(*producer, records, true), 4);
  }
}

TEST_F(TransactionFlushes, AreTwoPerPartitionAndTwoToCommitWithoutDeferral) {
  const auto producer =
      Producer::open(backend_, {.transactional_id = "tx", .batch_bytes = 1, .defer_sync = false})
          .value();
  EXPECT_EQ(count_transaction(*producer, 4, false), 10);
}

TEST_F(TransactionFlushes, AreFourWithTheCallsOfABroker) {
  TransactionCoordinator& coordinator = *backend_.coordinator;
  TransactionalProducer who{"tx", coordinator.init_producer({.transactional_id = "tx"}).value()};
  const auto transaction = [&] {
    ASSERT_TRUE(coordinator.add_partitions(who, names_).ok());
    std::size_t appended = 0;
    for (const std::shared_ptr<Log>& log : logs_) {
      log->append(make_batch({.producer_id = who.identity.id,
                              .epoch = who.identity.epoch,
                              .sequence = 0,
                              .transactional = true}),
                  {.guard = coordinator.begin_write(who, log->name(), 0).value()},
                  [&](const Result<AppendResult>& result) {
                    EXPECT_TRUE(result.ok());
                    ++appended;
                  });
    }
    while (appended < logs_.size())
      backend_.store->poll();
    who.identity = coordinator.end(who, {.until_complete = true}).value().next;
  };
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(io_->count(transaction), 4);
}

TEST(DeferredSync, EndsWithACallbackAFlushOrTheMemoryLimit) {
  ClientMachine clients;
  const Log& log = clients.machine().log("a");
  const auto producer =
      Producer::open(clients.backend(), {.transactional_id = "tx", .batch_bytes = 1}).value();
  ASSERT_TRUE(producer->begin().ok());

  ASSERT_TRUE(producer->send(kA, {.value = "v"}, [](const Result<Offset>&) {}).ok());
  EXPECT_EQ(log.offsets().durable_end, 1);

  ASSERT_TRUE(producer->send(kA, {.value = "v"}).ok());
  ASSERT_TRUE(producer->flush().ok());
  EXPECT_EQ(log.offsets().durable_end, 2);

  ASSERT_TRUE(producer->send(kA, {.value = "v"}).ok());
  const std::string large(900'000, 'x');
  for (int i = 0; i < 10; ++i)  // up to 4 MiB of them can still be on their way
    ASSERT_TRUE(producer->send(kB, {.value = large}).ok());
  EXPECT_EQ(log.offsets().durable_end, 3);
}

TEST(DeferredSync, RecordsThatALogLostPreventTheCommit) {
  ClientMachine clients;
  const auto producer =
      Producer::open(clients.backend(), {.transactional_id = "tx", .batch_bytes = 1}).value();
  ASSERT_TRUE(producer->begin().ok());
  for (const TopicPartition& name : {kB, kA, kA})
    ASSERT_TRUE(producer->send(name, {.value = "v"}).ok());
  ASSERT_TRUE(clients.machine().log("a").flush().ok());
  ASSERT_TRUE(clients.machine().log("a").truncate(1).ok());

  EXPECT_EQ(code_of(producer->commit()), ErrorCode::kOutOfOrderSequence);
  ASSERT_TRUE(producer->abort().ok());
  EXPECT_EQ(clients.machine().values("b"), Values{});
}

TEST(DeferredSync, EachRecordIsStoredOnceWhicheverSyncFails) {
  std::int64_t hits = 1;
  for (std::int64_t nth = 1; hits > 0; ++nth) {
    SCOPED_TRACE(nth);
    ClientMachine clients;
    ProducerOptions options{.transactional_id = "tx", .batch_bytes = 1};
    options.reopen = [&](const Error&) -> Result<Backend> {
      clients.machine().sim().disk().power_cut(PowerCut::kNoneKept, 1);
      clients.kill_and_reopen();
      return clients.backend();
    };
    const auto producer = Producer::open(clients.backend(), options).value();
    FaultPlan& faults = clients.machine().sim().faults();
    ASSERT_TRUE(faults.add({.on = FaultPoint::kFsync, .nth = nth}).ok());

    ASSERT_TRUE(producer->begin().ok());
    for (const TopicPartition& name : {kA, kB, kA})
      ASSERT_TRUE(producer->send(name, {.value = "v"}).ok());
    ASSERT_TRUE(producer->commit().ok());

    EXPECT_EQ(clients.machine().values("a"), Values(2, "v"));
    EXPECT_EQ(clients.machine().values("b"), Values{"v"});
    hits = faults.hits();
  }
}

}  // namespace
}  // namespace oncelog::testing
