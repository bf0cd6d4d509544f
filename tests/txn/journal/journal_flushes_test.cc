// The flushes of appends and transactions that share a journal.
#include <algorithm>
#include <cstdint>
#include <memory>

#include <gtest/gtest.h>

#include "oncelog/producer.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

class TransactionFlushesWithJournal : public ::testing::Test {
 protected:
  void open() {
    machine_.options().journal_bytes_max = 1 << 20;  // no test uses half of it
    machine_.count_flushes();
    machine_.start(4);
    backend_ = machine_.open_backend();
  }
  std::unique_ptr<Producer> open_producer(bool defer_sync = true) {
    ProducerOptions options{.transactional_id = "tx", .defer_sync = defer_sync};
    if (!defer_sync) options.batch_bytes = 1;
    return Producer::open(backend_, options).value();
  }
  void expect_committed() {
    ++transactions_;
    for (const std::shared_ptr<Log>& log : machine_.logs()) {
      EXPECT_EQ(log->offsets().last_stable, log->offsets().log_end);
      EXPECT_EQ(std::ssize(read_offsets(*log, Isolation::kReadCommitted)), transactions_);
    }
  }
  std::int64_t count_transaction(Producer& producer, bool with_offsets = false) {
    return machine_.flushes([&] {
      ASSERT_OK(producer.begin());
      for (int i = 0; i < 4; ++i)
        ASSERT_OK(producer.send({"t", i}, {.value = "v"}));
      if (with_offsets) {
        ASSERT_OK(producer.send_offsets("g", {{{"t", 0}, transactions_}}));
      }
      ASSERT_OK(producer.commit());
      expect_committed();
    });
  }
  /// One Produce request for all partitions, and EndTxn.
  void commit_as_broker(TransactionalProducer& who) {
    std::vector<VerificationToken> guards;
    for (const std::shared_ptr<Log>& log : machine_.logs())
      guards.push_back(backend_.coordinator->begin_write(who, log->name(), 0).value());
    std::size_t appended = 0;
    for (std::size_t i = 0; i < guards.size(); ++i) {
      machine_.log(i).append(make_batch({.producer_id = who.identity.id,
                                         .epoch = who.identity.epoch,
                                         .sequence = 0,
                                         .transactional = true}),
                             {.guard = guards[i]}, [&](const Result<AppendResult>& result) {
                               EXPECT_TRUE(result.ok() && result->durable);
                               ++appended;
                             });
    }
    while (appended < guards.size())
      machine_.store().poll();
    who.identity = backend_.coordinator->end(who, {.until_complete = true}).value().next;
    expect_committed();
  }

  JournalMachine machine_;
  Backend backend_;
  std::int64_t transactions_ = 0;
};

TEST_F(TransactionFlushesWithJournal, AreOneForFourPartitionsWithOrWithoutOffsets) {
  open();
  const auto producer = open_producer();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(count_transaction(*producer), 1);
    EXPECT_EQ(count_transaction(*producer, true), 1);
    EXPECT_EQ(backend_.offsets->stable_offsets("g").value().at(0).offset, transactions_ - 1);
  }
}

TEST_F(TransactionFlushesWithJournal, AreTwoWithTheCallsOfABroker) {
  open();
  TransactionalProducer who{
      "tx", backend_.coordinator->init_producer({.transactional_id = "tx"}).value()};
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(machine_.flushes([&] { commit_as_broker(who); }), 2);
}

TEST_F(TransactionFlushesWithJournal, AreTwoPerPartitionAndOneToCommitWithoutDeferral) {
  open();
  const auto producer = open_producer(false);
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(count_transaction(*producer), 9);
}

TEST_F(TransactionFlushesWithJournal, AreThreeIfALogBypassesTheJournal) {
  open();
  LogOptions written;
  written.durability = Durability::kWritten;
  ASSERT_OK(machine_.log(2).set_options(written));
  const auto producer = open_producer();
  machine_.settle();
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(count_transaction(*producer), 3) << "batches; decision; markers";
}

TEST_F(TransactionFlushesWithJournal, KeepTheirOrderAcrossShards) {
  machine_.options().shards_per_directory = 2;
  open();
  const auto producer = open_producer();
  for (int i = 0; i < 3; ++i)
    EXPECT_GE(count_transaction(*producer), 3) << "batches; decision; markers";
}

TEST(JournalFlushes, AreOneFor64LogsWhoseSegmentsAreNotWrittenYet) {
  JournalMachine machine;
  machine.options().journal_bytes_max = 1 << 20;  // limits the memory, and each tail takes 4 KiB
  machine.count_flushes();
  machine.start(64);
  append_to_all(machine.store(), machine.logs());
  machine.settle();

  EXPECT_EQ(machine.flushes([&] { append_to_all(machine.store(), machine.logs()); }), 1);

  EXPECT_EQ(machine.segment_bytes(), 0);
}

TEST(JournalFlushes, OneWriteAndOneSyncAreAllThat64AppendsWaitFor) {
  JournalMachine machine;
  machine.options().journal_bytes_max = 1 << 20;
  machine.start(64);

  append_to_all(machine.store(), machine.logs());

  EXPECT_EQ(machine.count(SimOperationKind::kWrite, "oncelog.journal"), 1);
  EXPECT_EQ(machine.count(SimOperationKind::kSync, "oncelog.journal"), 1);
  EXPECT_EQ(machine.operations().size(), 2U);
  machine.lose_power();
  machine.start(64);
  for (const std::shared_ptr<Log>& log : machine.logs())
    EXPECT_EQ(log->offsets().log_end, 1);
}

TEST(JournalFlushes, AreOneForAnAppendThatRolls) {
  JournalMachine machine;
  machine.log_options().segment_bytes = 4096;
  machine.count_flushes();
  machine.start();
  append_records(machine.log(), 1, 3000);
  machine.hold_background();

  EXPECT_EQ(machine.flushes([&] { append_records(machine.log(), 1, 3000); }), 1);

  EXPECT_EQ(machine.log().state()->segments.size(), 2U);
}

/// Sixteen logs, whose appends fill one of the ring's 62 blocks at a time.
class JournalLaps : public ::testing::Test {
 protected:
  static constexpr int kLogs = 16;
  static constexpr int kRingFrames = 62;

  void SetUp() override { machine_.start(kLogs); }
  void write_frames(int count) {
    for (int i = 0; i < count; ++i) {
      append_to_all(machine_.store(), machine_.logs());
      machine_.settle();
    }
    frames_ += count;
  }
  void expect_all_after_power_loss() {
    machine_.lose_power();
    machine_.start(kLogs);
    for (const std::shared_ptr<Log>& log : machine_.logs())
      EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted), numbers_below(frames_));
  }

  JournalMachine machine_;
  int frames_ = 0;
};

TEST_F(JournalLaps, EachHalfOfTheRingTakesOneSyncfsAndOneWritePerLog) {
  write_frames(kRingFrames / 2);
  EXPECT_EQ(machine_.count(SimOperationKind::kSyncFileSystem), 0);

  write_frames(3 * kRingFrames);

  EXPECT_EQ(machine_.count(SimOperationKind::kSyncFileSystem), 6);
  EXPECT_EQ(machine_.count(SimOperationKind::kWrite, ".log"), 6 * kLogs);
  EXPECT_EQ(machine_.count(SimOperationKind::kSync, ".log"), 0);
  expect_all_after_power_loss();
}

TEST_F(JournalLaps, SyncEachSegmentAfterAFailedSyncfs) {
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "data"}));
  write_frames(kRingFrames);
  ASSERT_EQ(machine_.faults().hits(), 1);
  machine_.forget_operations();

  write_frames(2 * kRingFrames);

  EXPECT_EQ(machine_.count(SimOperationKind::kSyncFileSystem), 0);
  EXPECT_GE(machine_.count(SimOperationKind::kSync, ".log"), 2 * kLogs);
  EXPECT_EQ(machine_.bypassing_writes(), 0);
  expect_all_after_power_loss();
}

TEST(JournalFlushes, TailsThatShareFramesAreWrittenOneAtATime) {
  JournalMachine machine;
  machine.options().journal_bytes_max = 16 << 20;
  machine.options().journal_memory_bytes = 1 << 20;
  machine.start(16);
  std::int64_t writes = 0;

  for (int frame = 0; frame < 512; ++frame) {  // of 4 KiB, so twice the memory
    append_to_all(machine.store(), machine.logs());
    machine.settle();
    const std::int64_t before =
        std::exchange(writes, machine.count(SimOperationKind::kWrite, ".log"));
    ASSERT_LE(writes - before, 1) << frame;
  }

  EXPECT_GE(writes, 2 * 16);
  EXPECT_LE(writes, 3 * 16);
}

}  // namespace
}  // namespace oncelog::testing
