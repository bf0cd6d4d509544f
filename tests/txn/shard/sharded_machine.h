// A simulated machine whose store has a shared journal and any number of shards.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/store/many_logs.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {

struct ShardedMachine {
  explicit ShardedMachine(std::uint64_t first_seed = 1) : seed(first_seed) {}

  void boot(std::size_t shards) {
    io = std::make_shared<SimIo>(disk, SimOptions{.seed = seed++, .clock = nullptr});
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
  void pass_ms(std::int64_t ms) const {
    for (; ms > 0; ms -= 50) {
      io->clock().advance_ms(50);
      settle();
    }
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
    std::erase_if(paths,
                  [](const std::string& path) { return !path.contains("/oncelog.journal"); });
    return paths;
  }
  Shard* shard_of(int partition) const {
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
                       .journal_bytes_max = 256 << 10};
  std::shared_ptr<SimIo> io;
  std::shared_ptr<Store> store;
  ManyLogs logs;
};

}  // namespace oncelog::testing
