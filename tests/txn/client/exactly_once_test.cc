// Offsets and records stay correct across compaction, mismatched options and unusual arguments.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"

#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

std::shared_ptr<Store> borrowed_store(SimStore& sim) {
  return {&sim.store(), [](Store*) {}};
}

void compact_past_delete_retention(ClientMachine& clients) {
  const auto log = clients.log_of("g");
  ASSERT_TRUE(log->roll().ok());
  for (int pass = 0; pass < 3; ++pass) {
    clients.machine().advance_ms(2 * log->options().delete_retention_ms);
    ASSERT_TRUE(log->expire_producers().ok());
    ASSERT_TRUE(log->compact().ok());
  }
}

TEST(CompactedOffsets, AnAbortedOffsetIsNotCommittedByTheNextTransaction) {
  ClientMachine clients;
  const auto producer = Producer::open(clients.backend(), {.transactional_id = "p"}).value();
  ASSERT_TRUE(producer->begin().ok());
  ASSERT_TRUE(producer->send_offsets("g", {{kA, 5}}).ok());
  ASSERT_TRUE(clients.offsets().commit("g", {{kB, 1}}).ok());
  ASSERT_TRUE(clients.offsets().offsets("g")->front().pending);
  ASSERT_TRUE(producer->abort().ok());
  compact_past_delete_retention(clients);

  EXPECT_TRUE(clients.offsets().stable_offsets("g").ok());
  ASSERT_TRUE(producer->begin().ok());
  ASSERT_TRUE(producer->send_offsets("g", {{kB, 2}}).ok());
  ASSERT_TRUE(producer->commit().ok());

  EXPECT_EQ(committed_offset(clients.offsets(), "g", kA), kNoOffset);
  EXPECT_EQ(committed_offset(clients.offsets(), "g", kB), 2);
}

TEST(CompactedOffsets, ADeletedOffsetStaysDeletedWithoutItsTombstone) {
  ClientMachine clients;
  ASSERT_TRUE(clients.offsets().commit("g", {{kA, 5}}).ok());
  ASSERT_TRUE(clients.offsets().commit("g", {{kB, 1}}).ok());
  ASSERT_TRUE(clients.offsets().remove("g", {kA}).ok());

  compact_past_delete_retention(clients);

  EXPECT_EQ(committed_offset(clients.offsets(), "g", kA), kNoOffset);
}

TEST(InternalPartitions, DefaultToTheStoredCountsInEitherOpeningOrder) {
  SimStore sim;
  for (const std::int32_t count : {3, kPartitionsFromDirectory}) {
    if (count == kPartitionsFromDirectory) sim.open();
    Backend backend{borrowed_store(sim)};
    backend.coordinator =
        TransactionCoordinator::open(backend.store, {.partitions = count}).value();
    backend.offsets = OffsetStore::open(backend.store, {.partitions = count}).value();
    const auto producer = Producer::open(backend, {.transactional_id = "p"}).value();

    ASSERT_TRUE(producer->begin().ok());
    ASSERT_TRUE(producer->send_offsets("d", {{kA, 7}}).ok());  // partition 1 of 3, but 0 of 50
    ASSERT_TRUE(producer->commit().ok());

    EXPECT_TRUE(backend.offsets->stable_offsets("d").ok());
    EXPECT_EQ(backend.store->logs().size(), 6U);
    ASSERT_TRUE(backend.coordinator->close().ok());
    ASSERT_TRUE(backend.store->close().ok());
  }
}

TEST(InternalPartitions, AnExplicitMismatchFailsBeforeOffsetsAreWritten) {
  for (const std::int32_t count : {2, 50}) {
    SimStore sim;
    Backend backend{borrowed_store(sim)};
    backend.offsets = OffsetStore::open(backend.store, {.partitions = 3}).value();
    backend.coordinator =
        TransactionCoordinator::open(backend.store, {.partitions = 1, .offsets_partitions = count})
            .value();
    const auto producer = Producer::open(backend, {.transactional_id = "p"}).value();
    ASSERT_TRUE(producer->begin().ok());

    EXPECT_EQ(code_of(producer->send_offsets("d", {{kA, 7}})), ErrorCode::kInvalidArgument);
    EXPECT_TRUE(backend.offsets->offsets("d")->empty());
  }
}

TEST(InternalPartitions, AnInterruptedCreationDoesNotShrinkTheTopic) {
  SimStore sim;
  // The 50 partitions appear in as many operations, so a step of 40 cannot miss them all.
  for (std::uint64_t operations = 100; sim.store().logs().empty(); operations += 40) {
    sim.io().crash_at(sim.io().operation_count() + operations);
    ASSERT_FALSE(OffsetStore::open(borrowed_store(sim), {.partitions = 50}).ok());
    sim.kill();
    sim.open();
  }
  ASSERT_LT(sim.store().logs().size(), 50U);

  ASSERT_TRUE(OffsetStore::open(borrowed_store(sim)).ok());

  EXPECT_EQ(sim.store().logs().size(), 50U);
}

TEST(VisibleRecords, NeverPassesOffUncommittedRecordsAsCommitted) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  for (const bool commit : {false, true}) {
    ASSERT_TRUE(producer.send("a", commit ? "committed" : "aborted").ok());
    ASSERT_TRUE(producer.end(commit).ok());
  }
  FetchBuffer buffer;
  std::vector<Records> storage;
  const auto decode = [&](const FetchRequest& request) {
    return visible_records(machine.log("a").fetch(request, buffer).value(), 0,
                           Isolation::kReadCommitted, storage);
  };

  EXPECT_EQ(code_of(decode({}).status()), ErrorCode::kInvalidArgument);
  const auto decided = decode({.verdicts = true}).value();
  ASSERT_EQ(decided.size(), 1U);
  EXPECT_EQ(value_text(decided[0].record.value), "committed");
  ASSERT_TRUE(producer.send("a", "open").ok());
  EXPECT_EQ(code_of(decode({.verdicts = true}).status()), ErrorCode::kInvalidArgument);
}

TEST(VisibleRecords, BoundsTheMemoryOfAHighlyCompressedPage) {
  Machine machine;
  for (int i = 0; i < 4; ++i)
    must_append(machine.log("a"),
                make_batch({.value = std::string(1 << 20, 'x'), .codec = Codec::kZstd}));
  FetchBuffer buffer;
  std::vector<Records> storage;
  const FetchPage page = machine.log("a").fetch({}, buffer).value();

  const auto records =
      visible_records(page, 0, Isolation::kReadUncommitted, storage, {.page_bytes_max = 1 << 20});

  EXPECT_EQ(code_of(records.status()), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(storage.size(), 2U);
}

TEST(CoordinatorBatches, NeedNoSequenceAndSurviveRestarts) {
  for (const Restart how : kRestarts) {
    SimStore sim;
    auto log = sim.open_log();
    const BatchSpec spec{.producer_id = 1, .epoch = 0, .count = 2, .transactional = true};
    EXPECT_EQ(must_append(*log, make_batch(spec), as_coordinator()), 0);

    restart(sim, log, how);

    EXPECT_EQ(must_append(*log, make_batch(spec), as_coordinator()), 2);
    EXPECT_EQ(log->offsets().last_stable, 0);
    must_append(*log, make_marker(1, 0, ControlType::kCommit), as_coordinator());
    EXPECT_EQ(read_offsets(*log, Isolation::kReadCommitted), (Offsets{0, 1, 2, 3}));
  }
}

TEST(ClientArguments, NullComponentsAreErrors) {
  EXPECT_EQ(code_of(OffsetStore::open(nullptr).status()), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(TransactionCoordinator::open(nullptr).status()), ErrorCode::kInvalidArgument);
  ClientMachine clients;
  ProducerOptions options;
  options.reopen = [](const Error&) -> Result<Backend> { return Backend{}; };
  const auto producer = Producer::open(clients.backend(), options).value();
  clients.machine().close_log("a");

  EXPECT_EQ(code_of(producer->send(kA, {.value = "v"})), ErrorCode::kInvalidArgument);
}

TEST(ClientArguments, APartitionListedTwiceIsConsumedOnce) {
  ClientMachine clients;
  must_append(clients.machine().log("a"), make_batch({}));

  const auto consumer = Consumer::open(clients.backend(), {kA, kB, kA}).value();

  EXPECT_EQ(consumer->poll()->size(), 1U);
  EXPECT_EQ(consumer->positions().size(), 2U);
}

}  // namespace
}  // namespace oncelog::testing
