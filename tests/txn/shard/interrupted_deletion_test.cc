// A deletion ends before its rename is synced, and a later power loss undoes the rename.
#include <algorithm>
#include <cerrno>
#include <functional>
#include <set>

#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"

#include "tests/txn/shard/sharded_machine.h"

namespace oncelog::testing {
namespace {

void journal_two_records(ShardedMachine& machine) {
  machine.disk = std::make_shared<SimDisk>(MetadataMode::kStrict);
  machine.open(1);
  machine.create(1);
  append_to_all(*machine.store, machine.logs);
  append_to_all(*machine.store, machine.logs);
}

/// Replaces the machine's disk by what a kill leaves between the rename of t-0 and its sync.
void kill_during_deletion(ShardedMachine& machine) {
  std::shared_ptr<SimDisk> killed;
  machine.io->on_operation([&](const SimOperation&) {
    const auto is_renamed = [](const std::string& path) { return path.ends_with("-delete/"); };
    if (!killed && std::ranges::any_of(machine.disk->paths(), is_renamed))
      killed = machine.disk->clone();
  });
  ASSERT_TRUE(machine.store->delete_log({"t", 0}).ok());
  machine.io->on_operation({});
  machine.cut_power();
  ASSERT_NE(killed, nullptr);
  machine.disk = killed;
  machine.boot(1);
}

/// The numbers of records that t-0 can have if power is lost during `action`.
std::set<std::size_t> records_after_power_loss(ShardedMachine& machine,
                                               const std::function<void()>& action) {
  std::vector<std::shared_ptr<SimDisk>> moments;
  machine.io->on_operation([&](const SimOperation&) { moments.push_back(machine.disk->clone()); });
  action();
  machine.io->on_operation({});
  std::set<std::size_t> counts;
  for (const std::shared_ptr<SimDisk>& moment : moments) {
    for (std::uint64_t seed = 1; seed <= 64; ++seed) {
      ShardedMachine next;
      next.disk = moment->clone();
      next.disk->power_cut(PowerCut::kSubset, seed);
      next.open(1);
      for (const std::shared_ptr<Log>& log : next.logs)
        counts.insert(read_offsets(*log, Isolation::kReadUncommitted).size());
    }
  }
  return counts;
}

TEST(InterruptedDeletion, ALogThatAPowerLossBringsBackHasItsJournaledRecords) {
  ShardedMachine machine;
  journal_two_records(machine);
  ASSERT_NO_FATAL_FAILURE(kill_during_deletion(machine));

  const auto start = [&] { machine.store = Store::open(machine.options).value(); };

  EXPECT_EQ(records_after_power_loss(machine, start), std::set<std::size_t>{2});
}

TEST(InterruptedDeletion, ALogThatAPowerLossBringsBackDoesNotGetTheCheckpointsOfACopy) {
  ShardedMachine machine;
  machine.disk = std::make_shared<SimDisk>(MetadataMode::kStrict);
  machine.options.commit = CommitStrategy::kPerLog;
  machine.open(1);
  machine.create(1);
  append_to_all(*machine.store, machine.logs);
  ASSERT_TRUE(machine.logs.at(0)->roll().ok());
  machine.settle();
  ASSERT_TRUE(machine.logs.at(0)->checkpoint_to("backup").ok());
  ASSERT_TRUE(machine.store->delete_log({"t", 0}).ok());
  machine.create(1);
  ASSERT_NO_FATAL_FAILURE(kill_during_deletion(machine));

  const auto restore = [&] {
    ASSERT_TRUE(copy_partition_directory(*machine.io, "backup/t-0", "a").ok());
  };

  EXPECT_EQ(records_after_power_loss(machine, restore), (std::set<std::size_t>{0, 1}));
}

TEST(InterruptedDeletion, ThatFailedToSyncIsDurableBeforeTheCleanShutdownMarker) {
  ShardedMachine machine;
  journal_two_records(machine);
  ASSERT_TRUE(
      machine.faults
          ->add({.on = FaultPoint::kFsyncDir, .file = "a", .times = -1, .sys_errno = EMFILE})
          .ok());
  ASSERT_FALSE(machine.store->delete_log({"t", 0}).ok());
  machine.faults->clear();

  const auto close = [&] { ASSERT_TRUE(machine.store->close().ok()); };

  EXPECT_EQ(records_after_power_loss(machine, close), std::set<std::size_t>{2});
}

}  // namespace
}  // namespace oncelog::testing
