// A store with the default limits on a disk that is too small for its whole reserve.
#include <cstdint>

#include <gtest/gtest.h>

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

void start_on_disk_of(JournalMachine& machine, std::int64_t bytes, int logs) {
  machine.options().background = true;
  machine.options().reserve_bytes = StoreOptions().reserve_bytes;
  machine.options().journal_bytes_max = StoreOptions().journal_bytes_max;
  machine.disk().set_capacity(bytes);
  machine.start(logs);
}

/// Appends to the logs in turn until one refuses. Returns the number of acknowledged batches.
std::int64_t fill(JournalMachine& machine) {
  const std::int64_t logs = std::ssize(machine.logs());
  for (std::int64_t count = 0;; ++count) {
    Log& log = machine.log(static_cast<std::size_t>(count % logs));
    const auto appended = log.append(record_batch(count / logs, 20'000));
    if (appended.ok()) continue;
    EXPECT_EQ(appended.error().code, ErrorCode::kDiskFull);
    return count;
  }
}

void expect_to_reopen_when_full(std::int64_t disk_bytes, std::int64_t idle_ms, bool closes) {
  constexpr int kLogs = 8;
  SCOPED_TRACE(::testing::Message() << disk_bytes << " bytes, idle for " << idle_ms << " ms");
  JournalMachine machine;
  ASSERT_NO_FATAL_FAILURE(start_on_disk_of(machine, disk_bytes, kLogs));
  machine.pass_ms(idle_ms);
  const std::int64_t count = fill(machine);
  ASSERT_GT(count, 0);

  if (closes) {
    ASSERT_OK(machine.store().close());
  }
  ASSERT_NO_FATAL_FAILURE(machine.start(kLogs));

  for (int i = 0; i < kLogs; ++i) {
    EXPECT_EQ(numbers_in(machine.log(static_cast<std::size_t>(i))),
              numbers_below((count + kLogs - 1 - i) / kLogs));
  }
}

TEST(SmallDisk, ReopensAfterItFilledUp) {
  for (const std::int64_t bytes : {kMiB, 3 * kMiB / 2, 3 * kMiB, 8 * kMiB}) {
    for (const std::int64_t idle_ms : {0, 3'000}) {
      expect_to_reopen_when_full(bytes, idle_ms, false);
      expect_to_reopen_when_full(bytes, idle_ms, true);
    }
  }
}

TEST(SmallDisk, UsesTheJournalFromTheFirstAppend) {
  JournalMachine machine;
  ASSERT_NO_FATAL_FAILURE(start_on_disk_of(machine, 8 * kMiB, 1));

  append_records(machine.log(), 10, 3000);

  EXPECT_EQ(machine.log().file_end(), 0);
  EXPECT_EQ(machine.bypassing_writes(), 0);
}

TEST(SmallDisk, GetsTheWholeReserveWhenSpaceIsAdded) {
  JournalMachine machine;
  machine.options().background = true;
  machine.options().reserve_bytes = kMiB;
  machine.options().journal_bytes_max = 3 * kMiB;
  machine.disk().set_capacity(3 * kMiB);
  ASSERT_NO_FATAL_FAILURE(machine.start());
  machine.pass_ms(3'000);
  EXPECT_LT(machine.store().data_dirs().front().reserve_bytes, 3 * kMiB / 2);

  machine.disk().set_capacity(-1);
  machine.pass_ms(12'000);

  EXPECT_EQ(machine.store().data_dirs().front().reserve_bytes, 5 * kMiB);
}

}  // namespace
}  // namespace oncelog::testing
