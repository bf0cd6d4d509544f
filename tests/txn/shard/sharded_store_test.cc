// Stores with several shards, in the simulator.
#include <algorithm>
#include <cerrno>
#include <set>

#include <gtest/gtest.h>

#include "oncelog/partition_directory.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/txn/shard/sharded_machine.h"

namespace oncelog::testing {
namespace {

TEST(ShardedStore, RejectsAShardCountOutOfRange) {
  for (const std::size_t shards : {0U, 65U}) {
    ShardedMachine machine;
    machine.boot(shards);

    const auto store = Store::open(machine.options);

    ASSERT_FALSE(store.ok());
    EXPECT_TRUE(store.error().message.starts_with("shards_per_directory must be"));
    EXPECT_TRUE(machine.disk->paths().empty());
  }
}

TEST(ShardedStore, SpreadsLogsEvenlyAndSumsTheMetrics) {
  ShardedMachine machine;
  machine.options.data_dirs = {"a", "b"};
  machine.open(2);
  machine.create(8);

  append_to_all(*machine.store, machine.logs);

  std::multiset<const Shard*> shards;
  for (int partition = 0; partition < 8; ++partition)
    shards.insert(machine.shard_of(partition));
  for (const Shard* const shard : shards)
    EXPECT_EQ(shards.count(shard), 2U);
  EXPECT_EQ(machine.store->metrics().appends, 8U);
  EXPECT_EQ(machine.journals().size(), 4U);
  EXPECT_TRUE(machine.store->close().ok());
  EXPECT_TRUE(machine.journals().empty());
}

TEST(ShardedStore, TheSeedDeterminesTheInterleaving) {
  const auto order_of = [](std::uint64_t seed) {
    ShardedMachine machine(seed);
    machine.open(3);
    machine.create(3);
    append_to_all(*machine.store, machine.logs);
    std::vector<int> order;
    for (const std::shared_ptr<Log>& log : machine.logs)  // these calls do no I/O
      log->set_high_watermark(0, [&](const auto&) { order.push_back(log->name().partition); });
    machine.settle();
    return order;
  };
  std::set<std::vector<int>> orders;

  for (std::uint64_t seed = 1; seed <= 40; ++seed)
    orders.insert(order_of(seed));

  EXPECT_EQ(orders.size(), 6U);
  EXPECT_EQ(order_of(7), order_of(7));
}

TEST(ShardedStore, ReplaysAllJournalsWithAnyShardCount) {
  ShardedMachine machine;
  machine.open(3);
  machine.create(4);
  std::size_t records = 0;
  for (const std::size_t shards : {1U, 4U, 2U, 2U}) {
    append_to_all(*machine.store, machine.logs);
    machine.cut_power();
    const auto segment = machine.disk->read_file("a/t-1/00000000000000000000.log");
    ASSERT_EQ(segment->size(), records * make_batch({}).size()) << "only the journal has the batch";

    machine.open(shards);

    machine.expect_records(4, ++records);
    machine.settle();
    EXPECT_EQ(machine.journals().size(), shards);
  }
}

TEST(ShardedStore, SurvivesACrashAtEveryStepOfAReplay) {
  ShardedMachine first;
  first.open(3);
  first.create(3);
  append_to_all(*first.store, first.logs);
  first.cut_power();
  bool crashed = true;
  for (std::uint64_t step = 0; crashed; ++step) {
    ShardedMachine machine(step);
    machine.disk = first.disk->clone();
    machine.boot(2);
    machine.io->crash_at(step);
    if (const auto store = Store::open(machine.options); store.ok()) {
      machine.store = *store;
      machine.settle();
    }
    crashed = machine.io->dead();
    machine.cut_power(PowerCut::kSubset);

    machine.open(1);

    machine.expect_records(3, 1);
  }
}

TEST(ShardedStore, OfflineToolsSeeTheJournalOfAnyShard) {
  ShardedMachine machine;
  machine.open(2);
  machine.create(2);
  machine.cut_power();
  ASSERT_TRUE(machine.disk->remove_file("a/oncelog.journal").ok());
  machine.boot(1);

  EXPECT_TRUE(list_partitions(machine.io->files(), "a")->has_journal);
}

TEST(ShardedStore, AReopenedLogIsRestoredFromItsOwnJournal) {
  ShardedMachine machine;
  machine.open(3);
  machine.create(2);
  append_to_all(*machine.store, machine.logs);
  ASSERT_TRUE(machine.faults->add({.on = FaultPoint::kFsync, .file = "*.log"}).ok());
  ASSERT_FALSE(machine.logs.at(1)->close().ok());

  machine.logs.at(1) = machine.store->open_log({"t", 1}, {}).value();
  append_to_all(*machine.store, machine.logs);
  machine.cut_power();
  machine.open(1);

  machine.expect_records(2, 2);
}

TEST(ShardedStore, AShardThatMissedAFullDiskResumesItsLogs) {
  ShardedMachine machine;
  machine.options.commit = CommitStrategy::kPerLog;
  machine.options.background = true;
  machine.options.reserve_bytes = 64 << 10;
  machine.open(2);
  machine.create(2);
  machine.pass_ms(5'000);
  const FaultRule full{.on = FaultPoint::kChange, .times = -1, .sys_errno = ENOSPC};
  ASSERT_TRUE(machine.faults->add(full).ok());
  ASSERT_FALSE(machine.logs.at(1)->append(make_batch({})).ok());
  machine.settle();
  machine.faults->clear();

  for (int tick = 0; tick < 100; ++tick) {  // only the shard that watches the directory runs
    machine.io->clock().advance_ms(50);
    machine.shard_of(0)->run_round(0);
  }
  ASSERT_EQ(machine.store->data_dirs().front().state, DataDirSummary::State::kUsable);
  machine.pass_ms(100);

  EXPECT_TRUE(machine.store->close().ok());
}

TEST(ShardedStore, AppendsKeepTheirOrderWhileALogChangesShards) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ShardedMachine machine(seed);
    machine.options.data_dirs = {"a", "b"};
    machine.open(1);
    machine.create(2);
    Offset sent = 0;
    Offset acknowledged = 0;
    bool is_moving = true;
    Shard& control = StoreCore::of(*machine.store)->shard();
    const std::function<void()> send = [&] {  // once in each round of the control shard
      machine.logs.at(0)->append(make_batch({}), {}, [&, expected = sent++](const auto& result) {
        EXPECT_EQ(result.value().first_offset, expected);
        EXPECT_EQ(acknowledged++, expected);
      });
      if (is_moving && sent < 200) control.post(send);
    };
    control.post(send);

    ASSERT_TRUE(machine.store->move_log({"t", 0}, "b").ok());

    is_moving = false;
    machine.settle();
    EXPECT_EQ(acknowledged, sent);
    EXPECT_EQ(machine.shard_of(0), machine.shard_of(1));
    machine.cut_power();
    machine.open(2);
    EXPECT_EQ(machine.logs.at(0)->offsets().log_end, sent);
  }
}

TEST(ShardedStore, AVerificationGuardSurvivesAMove) {
  ShardedMachine machine;
  machine.options.data_dirs = {"a", "b"};
  machine.open(1);
  const auto log = machine.store->open_log({"t", 0}, {.txn_verification = true}).value();
  const VerificationToken guard = log->start_verification(7, 0, 0, 2).value();
  const BatchSpec batch{.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true};

  ASSERT_TRUE(machine.store->move_log({"t", 0}, "b").ok());

  EXPECT_FALSE(log->append(make_batch(batch)).ok());
  EXPECT_EQ(must_append(*log, make_batch(batch), {.guard = guard}), 0);
}

TEST(ShardedStore, PipelinedCoordinatorCallsKeepTheirOrder) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    ShardedMachine machine(seed);
    machine.open(3);
    machine.create(3);
    const auto coordinator = TransactionCoordinator::open(machine.store, {.partitions = 1}).value();
    const TransactionalProducer producer{
        "id", coordinator->init_producer({.transactional_id = "id"}).value()};

    coordinator->add_partitions(producer, {{"t", 0}, {"t", 1}}, nullptr);
    coordinator->begin_write(producer, {"t", 2}, 0, nullptr);
    ASSERT_TRUE(coordinator->end(producer, {.commit = true, .until_complete = true}).ok());

    for (const std::shared_ptr<Log>& log : machine.logs)
      EXPECT_EQ(log->offsets().log_end, 1) << "the marker";
  }
}

}  // namespace
}  // namespace oncelog::testing
