// Stores with several shards, in the simulator.
#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "oncelog/partition_directory.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/txn/store/many_logs.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

struct ShardedMachine {
  explicit ShardedMachine(std::uint64_t first_seed = 1) : seed(first_seed) {}

  void boot(std::size_t shards) {
    io = std::make_shared<SimIo>(disk, SimOptions{.seed = seed++});
    options.io = std::make_shared<FaultIo>(io, faults);
    options.shards_per_directory = shards;
  }
  void open(std::size_t shards) {
    boot(shards);
    store = Store::open(options).value();
    logs = must_open(store->open_logs(nullptr));
  }
  void settle() const {
    for (int i = 0; i < 100; ++i)
      store->poll();
  }
  void create(int count) {
    logs = must_open(store->create_logs(new_logs(count)));
    settle();
  }
  void cut_power(PowerCut mode = PowerCut::kNoneKept) {
    disk->power_cut(mode, seed);
    logs.clear();
    store.reset();
  }
  std::vector<std::string> journals() const {
    std::vector<std::string> paths = disk->paths();
    std::erase_if(paths, [](const std::string& path) {
      return path.find("/oncelog.journal") == std::string::npos;
    });
    return paths;
  }
  const Shard* shard_of(int partition) const {
    return &StoreCore::of(*store)->find({"t", partition}).open->shard();
  }
  void expect_records(std::size_t log_count, std::size_t records) const {
    ASSERT_EQ(logs.size(), log_count);
    for (const std::shared_ptr<Log>& log : logs)
      EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted).size(), records);
  }

  std::uint64_t seed;
  std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>();
  std::shared_ptr<FaultPlan> faults = std::make_shared<FaultPlan>();
  StoreOptions options{.data_dirs = {"a"},
                       .driver = Driver::kCaller,
                       .background = false,
                       .commit = CommitStrategy::kSharedJournal,
                       .journal_bytes_max = 256 << 10,
                       .journal_logs_min = 1};
  std::shared_ptr<SimIo> io;
  std::shared_ptr<Store> store;
  ManyLogs logs;
};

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

TEST(ShardedStore, ALogRecreatedWithItsTopicIdDoesNotGetTheDeletedRecords) {
  for (const bool restarts : {false, true}) {
    ShardedMachine machine;
    machine.open(2);
    machine.create(2);
    append_to_all(*machine.store, machine.logs);
    machine.store->delete_logs(names_in(*machine.store));
    if (restarts) {
      machine.cut_power();
      machine.open(1);
    }

    must_open(machine.store->create_logs(new_logs(2)));
    machine.cut_power();
    machine.open(1);

    machine.expect_records(2, 0);
  }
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
