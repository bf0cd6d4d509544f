// Crash states whose harm shows only after a second crash or a second recovery.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

using Disks = std::vector<std::shared_ptr<SimDisk>>;

/// What a kill before each rename, unlink and sync of `action` would leave.
Disks kills_during(SimStore& store, const std::function<void()>& action) {
  Disks disks;
  store.io().on_operation([&](const SimOperation& operation) {
    using Kind = SimOperationKind;
    if (operation.kind == Kind::kRename || operation.kind == Kind::kUnlink ||
        operation.kind == Kind::kSync || operation.kind == Kind::kSyncDirectory ||
        operation.kind == Kind::kSyncFileSystem) {
      disks.push_back(store.disk().clone());
    }
  });
  action();
  store.io().on_operation(nullptr);
  EXPECT_FALSE(disks.empty());
  return disks;
}

void append_and_roll(Log& log, const BatchSpec& spec) {
  must_append(log, make_batch(spec));
  ASSERT_TRUE(log.roll().ok());
}

Buffer record_with_key(const std::string& key) {
  RecordBatchBuilder builder;
  builder.add({.timestamp_ms = kNow, .key = key, .value = "v"});
  return std::move(builder).finish();
}

TEST(RepeatedRecovery, MakesAnInterruptedTruncationDurableBeforeServingIt) {
  SimStore store;
  store.open();
  const auto log = store.open_log();
  append_and_roll(*log, {});
  append_and_roll(*log, {});

  const Disks disks = kills_during(store, [&] { ASSERT_TRUE(log->truncate(1).ok()); });

  ASSERT_FALSE(disks.empty());
  for (const auto& disk : disks) {
    SimStore next(disk);
    next.open();
    auto recovered = next.open_log();
    const Offsets served = read_offsets(*recovered, Isolation::kLogEnd);
    next.power_cut(PowerCut::kNoneKept, 1);
    next.open();
    EXPECT_EQ(read_offsets(*next.open_log(), Isolation::kLogEnd), served);
  }
}

TEST(RepeatedRecovery, StartsNoSegmentThatARevivedOneCouldOverlap) {
  SimStore store(std::make_shared<SimDisk>(MetadataMode::kStrict));
  const auto log = store.open_log();
  for (int i = 0; i < 3; ++i)
    must_append(*log, make_batch({}));

  const Disks killed = kills_during(store, [&] { ASSERT_TRUE(log->truncate_fully(1).ok()); });

  for (const auto& disk : killed) {
    SimStore next(disk);
    for (const auto& recovering : kills_during(next, [&] { next.open_log(); })) {
      for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        const std::shared_ptr<SimDisk> crashed = recovering->clone();
        crashed->power_cut(PowerCut::kSubset, seed);
        SimStore last(crashed);
        const auto opened = last.store().open_log({"t", 0}, {});
        ASSERT_TRUE(opened.ok()) << to_string(opened.error());
      }
    }
  }
}

// Without a sidecar, as in Kafka's directories, the gap would pass for compaction.
TEST(RepeatedRecovery, RevivesNoSegmentAfterTheTornWriteThatItFollowed) {
  SimStore writer;
  const auto log = writer.open_log();
  must_append(*log, make_batch({}));
  append_and_roll(*log, {});
  must_append(*log, make_batch({}));
  const auto torn = std::make_shared<SimDisk>(MetadataMode::kStrict);
  for (const Offset base : {0, 2}) {
    std::vector<std::byte> bytes = writer.disk().read_file(writer.file(base, ".log")).value();
    if (base == 0) bytes.resize(bytes.size() / 2 + 5);
    ASSERT_TRUE(torn->write_file(writer.file(base, ".log"), bytes).ok());
  }

  for (const bool batched : {false, true}) {
    const auto recover = [batched](SimStore& store) {
      if (batched) {
        store.store().open_logs([](const TopicPartition&) { return LogOptions{}; });
      } else {
        store.open_log();
      }
    };
    SimStore first(torn->clone());
    for (const auto& killed : kills_during(first, [&] { recover(first); })) {
      SimStore second(killed);
      for (const auto& recovering : kills_during(second, [&] { recover(second); })) {
        for (std::uint64_t seed = 1; seed <= 4; ++seed) {
          const std::shared_ptr<SimDisk> crashed = recovering->clone();
          crashed->power_cut(PowerCut::kSubset, seed);
          SimStore last(crashed);
          ASSERT_EQ(read_offsets(*last.open_log(), Isolation::kReadUncommitted), Offsets{0});
        }
      }
    }
  }
}

TEST(RepeatedRecovery, RepeatsATruncationWhoseSyncFailed) {
  SimStore store;
  store.open();
  auto log = store.open_log();
  append_and_roll(*log, {});
  append_and_roll(*log, {});
  ASSERT_TRUE(store.faults().add({.on = FaultPoint::kFsync, .file = "*1.log"}).ok());
  ASSERT_FALSE(log->truncate(1).ok());
  ASSERT_EQ(store.kill_and_reopen(log)->offsets().log_end, 1);

  store.power_cut(PowerCut::kNoneKept, 1);
  store.open();

  EXPECT_EQ(store.open_log()->offsets().log_end, 1);
}

TEST(RepeatedRecovery, PrefersTheSidecarToAnOlderSnapshotAfterAGap) {
  SimStore store;
  store.open();
  auto log = store.open_log();
  append_and_roll(*log, {.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true});
  append_and_roll(*log, {});
  must_append(*log, make_marker(7, 1, ControlType::kAbort), as_coordinator());
  ASSERT_TRUE(log->delete_records(2).ok());
  store.reopen(log);
  store.kill();
  // Retention removed segments 0 and 1, and a power loss undid the first removal.
  ASSERT_TRUE(store.disk().remove_file(store.file(1, ".log")).ok());
  ASSERT_TRUE(store.disk().remove_file(store.file(3, ".snapshot")).ok());

  for (int recovery = 0; recovery < 2; ++recovery) {
    store.kill_and_reopen(log);
    EXPECT_EQ(log->offsets().last_stable, 3);
    EXPECT_EQ(log->state()->producers.at(0).epoch, 1);
  }
}

TEST(RepeatedRecovery, KeepsATransactionIndexThatPointsIntoAResurrectedSegment) {
  SimStore store;
  store.open();
  auto log = store.open_log();
  append_and_roll(*log, {.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true});
  append_and_roll(*log, {});
  must_append(*log,
              make_batch({.producer_id = 7, .epoch = 0, .sequence = 1, .transactional = true}));
  must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
  append_and_roll(*log, {});
  append_and_roll(*log, {});
  ASSERT_TRUE(log->delete_records(2).ok());
  store.kill();
  ASSERT_TRUE(store.disk().remove_file(store.file(1, ".log")).ok());
  ASSERT_TRUE(store.disk().remove_file(store.file(2, ".snapshot")).ok());
  ASSERT_TRUE(store.disk().remove_file("data/t-0/oncelog.sidecar").ok());
  const auto index = store.disk().read_file(store.file(2, ".txnindex"));
  ASSERT_TRUE(index.ok());

  for (int recovery = 0; recovery < 2; ++recovery) {
    store.kill_and_reopen(log);
    EXPECT_EQ(*store.disk().read_file(store.file(2, ".txnindex")), *index);
  }
}

TEST(RepeatedRecovery, TreatsAnEmptySegmentWithoutIndexesTheSameEachTime) {
  SimStore store;
  store.open();
  auto log = store.open_log();
  ASSERT_TRUE(log->truncate_fully(5).ok());
  must_append(*log, make_batch({}));
  store.kill();
  ASSERT_TRUE(store.disk().write_file(store.file(0, ".log"), {}).ok());
  store.kill_and_reopen(log);
  const std::vector<std::string> first = store.disk().paths();

  store.kill_and_reopen(log);

  EXPECT_EQ(store.disk().paths(), first);
}

TEST(RepeatedRecovery, DropsASnapshotThatOutlivedAFullTruncation) {
  SimStore store;
  auto log = store.open_log();
  must_append(*log, make_batch({.producer_id = 7, .epoch = 0, .sequence = 0}));
  store.reopen(log);
  const auto snapshot = *store.disk().read_file(store.file(1, ".snapshot"));
  const Disks disks = kills_during(store, [&] { ASSERT_TRUE(log->truncate_fully(20).ok()); });
  const auto emptied = std::ranges::find_if(
      disks, [&](const auto& disk) { return !disk->read_file(store.file(0, ".log")).ok(); });
  ASSERT_NE(emptied, disks.end());
  ASSERT_TRUE((*emptied)->write_file(store.file(1, ".snapshot"), snapshot).ok());

  SimStore next(*emptied);

  EXPECT_TRUE(next.open_log()->state()->producers.empty());
  EXPECT_FALSE(next.disk().read_file(store.file(1, ".snapshot")).ok());
}

/// Checks a log of the keys a, a, b, c, d, each of which was in a segment of its own but the first.
void expect_swap_is_atomic(const std::shared_ptr<SimDisk>& disk, const LogOptions& options) {
  SimStore store(disk);
  store.open();
  const auto log = store.open_log(options);
  ASSERT_NE(log, nullptr);
  const Offsets offsets = read_offsets(*log, Isolation::kLogEnd);
  ASSERT_TRUE(offsets == Offsets({0, 1, 2, 3, 4}) || offsets == Offsets({1, 2, 3, 4}));
  // The index belongs to the same version of the segment: an entry per batch but the first.
  const std::size_t batches =
      disk->read_file(store.file(0, ".log"))->size() / record_with_key("a").size();
  ASSERT_EQ(disk->read_file(store.file(0, ".index"))->size(), (batches - 1) * 8);
}

TEST(RepeatedRecovery, SurvivesPowerLossWhileResolvingAKilledCompaction) {
  LogOptions options;
  options.cleanup_compact = true;
  options.index_interval_bytes = 1;
  SimStore store;
  store.open();
  const auto log = store.open_log(options);
  must_append(*log, record_with_key("a"));
  for (const char* key : {"a", "b", "c", "d"}) {
    must_append(*log, record_with_key(key));
    ASSERT_TRUE(log->roll().ok());
  }

  std::uint64_t states = 0;
  for (const auto& killed : kills_during(store, [&] { ASSERT_TRUE(log->compact().ok()); })) {
    if (!killed->read_file(store.file(0, ".index.swap")).ok()) continue;
    SimStore next(killed);
    next.open();
    for (const auto& recovering : kills_during(next, [&] { next.open_log(options); })) {
      for (const PowerCut mode : {PowerCut::kAllKept, PowerCut::kSubset, PowerCut::kSubset}) {
        const auto disk = recovering->clone();
        disk->power_cut(mode, ++states);
        ASSERT_NO_FATAL_FAILURE(expect_swap_is_atomic(disk, options)) << "state " << states;
      }
    }
  }
  EXPECT_GT(states, 100U);
}

}  // namespace
}  // namespace oncelog::testing
