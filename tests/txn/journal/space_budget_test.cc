// The journal and the room for tails use free space only while records do not need it.
#include <cerrno>
#include <cstddef>
#include <cstdint>

#include <gtest/gtest.h>

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kMebibyte = 1 << 20;

void start_with_large_limits(JournalMachine& machine, std::int64_t disk_bytes,
                             bool background = true) {
  machine.options().background = background;
  machine.options().reserve_bytes = kMebibyte / 4;
  machine.options().journal_bytes_max = StoreOptions().journal_bytes_max;
  machine.options().journal_memory_bytes = 3 * kMebibyte;
  machine.disk().set_capacity(disk_bytes);
  machine.start();
  if (background) machine.pass_ms(3'000);
}

std::int64_t journal_file_bytes(JournalMachine& machine) {
  const auto stat = SimIo(machine.disk().clone()).files().stat("data/oncelog.journal");
  return stat.ok() ? stat->size : 0;
}

std::int64_t bytes_until_refused(CommitStrategy commit, bool background, std::size_t padding) {
  JournalMachine machine;
  machine.options().commit = commit;
  start_with_large_limits(machine, 16 * kMebibyte, background);
  std::int64_t count = 0;
  for (; machine.log().append(record_batch(count, padding)).ok(); ++count) {
    if (background && padding > 100'000) machine.pass_ms(100);
  }
  return count * static_cast<std::int64_t>(padding);
}

TEST(JournalSpace, ADiskHoldsAlmostAsManyRecordsAsWithoutAJournal) {
  for (const bool background : {true, false}) {
    EXPECT_GT(bytes_until_refused(CommitStrategy::kSharedJournal, background, 10'000),
              bytes_until_refused(CommitStrategy::kPerLog, background, 10'000) * 98 / 100)
        << background;
  }
}

TEST(JournalSpace, IsGivenToBatchesThatBypassTheJournal) {
  EXPECT_GT(bytes_until_refused(CommitStrategy::kSharedJournal, true, 300'000),
            bytes_until_refused(CommitStrategy::kPerLog, true, 300'000) * 97 / 100);
}

TEST(JournalSpace, IsGivenBackWhenAnotherProgramFillsTheDiskAndTakenAgainLater) {
  JournalMachine machine;
  start_with_large_limits(machine, -1);
  append_records(machine.log(), 10, 100'000);
  machine.pass_ms(3'000);
  ASSERT_EQ(journal_file_bytes(machine), 8 * kMebibyte);

  for (int second = 0; second < 10; ++second) {
    machine.disk().set_capacity(machine.disk().used_bytes());
    machine.pass_ms(1'000);
  }
  EXPECT_LE(journal_file_bytes(machine), 96 << 10);
  EXPECT_LE(machine.store().data_dirs().front().reserve_bytes, kMebibyte / 4);

  machine.disk().set_capacity(-1);
  machine.pass_ms(12'000);
  append_records(machine.log(), 10, 100'000);
  EXPECT_GE(journal_file_bytes(machine), 8 * kMebibyte);
  EXPECT_EQ(machine.store().data_dirs().front().reserve_bytes, 17 * kMebibyte / 4);
}

TEST(JournalSpace, ShrinkingUnderLoadIsNoLossWhereverItIsInterrupted) {
  JournalMachine machine;
  machine.options().background = true;
  machine.start();
  std::int64_t acknowledged = 30;
  append_records(machine.log(), 30);
  machine.disk().set_capacity(machine.disk().used_bytes() + (128 << 10));
  const auto append_slowly = [&] {
    while (acknowledged < 42) {
      append_records(machine.log(), 1);
      ++acknowledged;
      machine.pass_ms(150);
    }
  };

  const auto moments = machine.record(append_slowly, [&] { return acknowledged; });

  ASSERT_EQ(journal_file_bytes(machine), 64 << 10);
  machine.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t records) {
    ASSERT_NO_FATAL_FAILURE(crashed.start());
    EXPECT_FALSE(crashed.has_path(".corrupt"));
    EXPECT_GE(crashed.log().offsets().log_end, records);
  });
}

TEST(JournalSpace, IsGivenBackUnderAQuotaThatFreeSpaceDoesNotShow) {
  JournalMachine machine;
  start_with_large_limits(machine, -1);
  append_records(machine.log(), 5, 100'000);
  // The next frame passes half of the ring, so the file is extended.
  ASSERT_OK(machine.faults().add(
      {.on = FaultPoint::kAllocate, .file = "oncelog.journal", .sys_errno = EDQUOT}));

  append_records(machine.log(), 1, 100'000);
  machine.pass_ms(3'000);

  EXPECT_LE(journal_file_bytes(machine), kMebibyte);
  EXPECT_LT(machine.store().data_dirs().front().reserve_bytes, 4 * kMebibyte);
  EXPECT_EQ(machine.events(StoreEvent::Kind::kJournalFailed), 0);
}

TEST(JournalSpace, AJournalThatFoundNoSpaceResumes) {
  for (const bool at_startup : {true, false}) {
    JournalMachine machine;
    machine.options().background = true;
    if (!at_startup) machine.start();
    ASSERT_OK(machine.faults().add(
        {.on = FaultPoint::kWrite, .file = "*oncelog.journal", .times = -1, .sys_errno = ENOSPC}));
    if (at_startup) machine.start();
    append_records(machine.log(), 1);
    machine.pass_ms(5'000);
    ASSERT_EQ(journal_file_bytes(machine), 0);

    machine.faults().clear();
    machine.pass_ms(2'000);
    append_records(machine.log(), 1);

    EXPECT_EQ(machine.log().file_end(), 1);
    EXPECT_EQ(machine.events(StoreEvent::Kind::kJournalFailed), 1);
    machine.lose_power();
    machine.start();
    EXPECT_EQ(numbers_in(machine.log()), numbers_below(2));
  }
}

}  // namespace
}  // namespace oncelog::testing
