// The guard directory, which keeps Kafka from starting while the segments are incomplete.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

constexpr const char* kGuardPath = "data/run_oncelog_recover_first/";

bool has_frame(const SimDisk& disk) {
  const auto journal = disk.read_file("data/oncelog.journal");
  return journal.ok() && std::any_of(journal->begin() + 8192, journal->end(),
                                     [](std::byte byte) { return byte != std::byte{0}; });
}

void expect_guard_or_complete_segment(JournalMachine& crashed, std::int64_t acknowledged) {
  if (acknowledged == 0 || crashed.has_path(kGuardPath)) return;
  EXPECT_GE(crashed.segment_bytes(), acknowledged * std::ssize(record_batch(0)));
}

TEST(JournalGuard, IsDurableBeforeTheFirstFrame) {
  JournalMachine machine;
  const auto append_one = [&] {
    machine.start();
    append_records(machine.log(), 1);
  };
  int with_frame = 0;

  machine.for_each_crash(machine.record(append_one, [] { return 0; }),
                         [&](JournalMachine& crashed, std::int64_t) {
                           if (!has_frame(crashed.disk())) return;
                           ++with_frame;
                           EXPECT_TRUE(crashed.has_path(kGuardPath));
                         });

  EXPECT_GE(with_frame, 3);
}

TEST(JournalGuard, IsRemovedByCloseOnlyAfterTheSegmentsAreSynced) {
  JournalMachine machine;
  machine.start();
  append_records(machine.log(), 3);

  const auto moments =
      machine.record([&] { EXPECT_OK(machine.store().close()); }, [] { return 3; });

  machine.for_each_crash(moments, expect_guard_or_complete_segment);
  machine.lose_power();
  EXPECT_FALSE(machine.has_path(kGuardPath));
}

TEST(JournalGuard, IsRemovedByReplayOnlyAfterTheSegmentsAreSynced) {
  JournalMachine machine;
  machine.start();
  append_records(machine.log(), 3);
  machine.kill();
  ASSERT_EQ(machine.segment_bytes(), 0);
  machine.options().commit = CommitStrategy::kPerLog;

  const auto moments = machine.record([&] { machine.start(0); }, [] { return 3; });

  machine.for_each_crash(moments, expect_guard_or_complete_segment);
  machine.lose_power();
  EXPECT_FALSE(machine.has_path(kGuardPath));
}

TEST(JournalGuard, IsRemovedWithAFailedJournalOnlyAfterTheSegmentsAreSynced) {
  JournalMachine machine;
  machine.start();
  append_records(machine.log(), 3);
  ASSERT_OK(machine.faults().add({.on = FaultPoint::kFsync, .file = "oncelog.journal"}));
  const auto fail_journal = [&] {
    append_records(machine.log(), 1);
    machine.settle();
  };

  const auto moments =
      machine.record(fail_journal, [&] { return machine.log().offsets().durable_end; });

  machine.for_each_crash(moments, expect_guard_or_complete_segment);
  EXPECT_FALSE(machine.has_path(kGuardPath));
}

TEST(JournalGuard, ExistsForEachShardUntilAnyStoreHasReplayedIt) {
  JournalMachine machine;
  machine.options().shards_per_directory = 2;
  machine.start(2);
  append_records(machine.log(1), 1);
  machine.lose_power();
  EXPECT_TRUE(machine.has_path(kGuardPath));
  EXPECT_TRUE(machine.has_path("run_oncelog_recover_first.shard.1/"));

  machine.options().shards_per_directory = 1;
  machine.start(2);

  EXPECT_FALSE(machine.has_path("run_oncelog_recover_first.shard.1/"));
  EXPECT_EQ(numbers_in(machine.log(1)), Numbers{0});
}

TEST(JournalGuard, NeverOutlivesItsJournalInACrash) {
  JournalMachine machine;
  const auto start_and_close = [&] {
    machine.start();
    append_records(machine.log(), 1);
    EXPECT_OK(machine.store().close());
  };
  int with_guard = 0;

  machine.for_each_crash(machine.record(start_and_close, [] { return 0; }),
                         [&](JournalMachine& crashed, std::int64_t) {
                           if (!crashed.has_path(kGuardPath)) return;
                           ++with_guard;
                           EXPECT_TRUE(crashed.disk().read_file("data/oncelog.journal").ok());
                         });

  EXPECT_GE(with_guard, 3);
}

}  // namespace
}  // namespace oncelog::testing
