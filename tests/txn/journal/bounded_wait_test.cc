// No append waits for ever for other logs, and no record depends on the journal for long.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/journal/journal_format.h"
#include "tests/txn/journal/journal_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

class BoundedWait : public ::testing::Test {
 protected:
  BoundedWait() {
    machine_.options().commit = CommitStrategy::kPerLog;
    machine_.log_options().zero_ahead_commits = kUnlimited;
  }
  /// Keeps an append in flight in every log but the first, until the first has acknowledged one of
  /// `large` bytes. Returns the appends by which the second log has overtaken it, at most 20.
  std::int64_t overtaking_appends(std::size_t small, std::size_t large) {
    for (const int ms : {2, 3, 4, 5}) {
      EXPECT_OK(machine_.faults().add(
          {.on = FaultPoint::kFsync, .times = -1, .one_in = 6 - ms, .delay_ms = ms}));
    }
    std::vector<AsyncAppends> appends(machine_.logs().size());
    const auto overtaken = [&] { return std::ssize(appends[1].acknowledged()); };
    constexpr std::int64_t kWarmUp = 4;
    while (appends[0].acknowledged().empty() && overtaken() < kWarmUp + 20) {
      for (std::size_t i = 1; i < appends.size(); ++i) {
        if (appends[i].pending() == 0) appends[i].start(machine_.log(i), small);
      }
      if (overtaken() >= kWarmUp && appends[0].pending() == 0)
        appends[0].start(machine_.log(), large);
      machine_.clock().advance_ns(100'000);
      machine_.store().poll();
    }
    return overtaken() - kWarmUp;
  }
  void start_with_linked_logs() {
    machine_.start(3);
    ASSERT_OK(machine_.store().close());
    ASSERT_OK(machine_.disk().split_file_system("data/t-1"));
    ASSERT_OK(machine_.disk().split_file_system("data/t-2"));
    machine_.start(3);
  }
  /// Appends to t-1 and t-2, whose syncs take an hour.
  void stall_two_logs(int appends) {
    for (const char* const file : {"data/t-1/*.log", "data/t-2/*.log"}) {
      ASSERT_OK(machine_.faults().add(
          {.on = FaultPoint::kFsync, .file = file, .times = -1, .delay_ms = 3'600'000}));
    }
    for (int i = 0; i < appends; ++i) {
      stalled_.start(machine_.log(i % 2 == 0 ? 1 : 2), 200'000);
      machine_.settle();
    }
  }
  void expect_acknowledgement_within(std::int64_t ms) {
    AsyncAppends healthy;
    healthy.start(machine_.log(), 8'000);
    machine_.settle();
    machine_.pass_ms(ms);
    EXPECT_EQ(healthy.acknowledged(), numbers_below(1));
    EXPECT_TRUE(stalled_.acknowledged().empty());
  }

  JournalMachine machine_;
  AsyncAppends stalled_;
};

TEST_F(BoundedWait, SmallGroupsDoNotKeepTheDiskBusyForALargerOne) {
  machine_.start(300);

  EXPECT_LE(overtaking_appends(3'900, 8'000), 6);
}

TEST_F(BoundedWait, SmallGroupsDoNotTakeAllRoomInTheJournal) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  machine_.options().journal_bytes_max = 128 << 10;
  machine_.start(20);

  EXPECT_LE(overtaking_appends(1'000, 24'000), 6);
}

TEST_F(BoundedWait, SmallAppendsDoNotTakeAllOfTheStoresQueue) {
  machine_.options().queue_memory_bytes = 20'000;
  machine_.start(11);

  EXPECT_LE(overtaking_appends(1'000, 8'000), 6);
}

TEST_F(BoundedWait, ALogsQueueAdmitsALargeAppendWheneverItAdmitsASmallOne) {
  machine_.log_options().queue_bytes_max = 4'096;
  machine_.start();
  AsyncAppends appends;

  for (const std::size_t bytes : {100U, 8'000U, 100U})
    appends.start(machine_.log(), bytes);
  machine_.settle();

  EXPECT_EQ(appends.acknowledged(), numbers_below(2));
}

TEST_F(BoundedWait, TheQueueForValidationAdmitsALargeAppendToo) {
  machine_.log_options().queue_bytes_max = 4'096;
  machine_.log_options().compression = Codec::kZstd;  // so that a worker validates them
  machine_.start();
  std::vector<std::size_t> stored;

  for (const std::size_t bytes : {100U, 8'000U, 200U}) {
    machine_.log().append(make_batch({.value = std::string(bytes, 'x')}),
                          {.validate_in_background = true},
                          [&stored, bytes](const Result<AppendResult>& result) {
                            if (result.ok()) stored.push_back(bytes);
                          });
  }
  machine_.settle();

  EXPECT_EQ(stored, (std::vector<std::size_t>{100, 8'000}));
}

TEST_F(BoundedWait, StalledSyncsOfSomeFilesDelayAnotherLogBriefly) {
  machine_.options().background = true;
  machine_.start(3);
  stall_two_logs(2);

  expect_acknowledgement_within(600);
}

TEST_F(BoundedWait, LogsOnAnotherStalledDiskDelayNobody) {
  start_with_linked_logs();
  stall_two_logs(2);

  expect_acknowledgement_within(0);
}

TEST_F(BoundedWait, LogsOnAnotherStalledDiskLeaveRoomInTheStoresQueue) {
  machine_.options().queue_memory_bytes = 1 << 20;
  start_with_linked_logs();
  stall_two_logs(10);

  expect_acknowledgement_within(0);
}

/// Each log has one record, and a trickle of appends to the first keeps the journal from idling.
class QuietJournal : public ::testing::TestWithParam<int> {
 protected:
  void SetUp() override {
    machine_.options().background = true;
    machine_.options().journal_bytes_max = 0;
    machine_.start(GetParam());
    append_to_all(machine_.store(), machine_.logs());
  }
  void trickle(int seconds) {
    for (int tick = 0; tick < seconds * 20; ++tick) {
      if (tick % 15 == 0) append_records(machine_.log(), 1);
      machine_.clock().advance_ms(50);
      machine_.store().poll();
    }
  }

  JournalMachine machine_;
};
INSTANTIATE_TEST_SUITE_P(Logs, QuietJournal, ::testing::Values(1, 20));

TEST_P(QuietJournal, IsNotNeededForARecordAfterThreeMinutes) {
  trickle(180);
  machine_.lose_power();
  std::vector<std::byte> journal = machine_.disk().read_file("data/oncelog.journal").value();
  journal.at(kJournalDataBegin + 100) ^= std::byte{1};
  ASSERT_OK(machine_.disk().write_file("data/oncelog.journal", journal));

  ASSERT_NO_FATAL_FAILURE(machine_.start(GetParam()));

  EXPECT_FALSE(machine_.has_path(".corrupt"));
  for (const std::shared_ptr<Log>& log : machine_.logs())
    EXPECT_EQ(log->offsets().log_end, log->name().partition == 0 ? 241 : 1);
}

TEST_P(QuietJournal, ShrinksAfterABurst) {
  const auto file_bytes = [&] {
    return SimIo(machine_.disk().clone()).files().stat("data/oncelog.journal")->size;
  };
  const int limit = std::min(GetParam(), 8) * (12 << 20);
  append_records(machine_.log(), 300, 200'000);
  ASSERT_GT(file_bytes(), limit);

  trickle(600);

  EXPECT_LE(file_bytes(), limit);
}

TEST(OldTails, AreWrittenAtAnEvenPace) {
  JournalMachine machine;
  machine.options().background = true;
  machine.options().journal_bytes_max = 0;
  machine.start(40);
  std::int64_t most_writes = 0;

  for (int step = 0; step < 200; ++step) {
    machine.forget_operations();
    append_to_all(machine.store(), machine.logs());
    machine.pass_ms(750);
    most_writes = std::max(most_writes, machine.count(SimOperationKind::kWrite, ".log"));
  }

  EXPECT_LE(most_writes, 2);
  for (const std::shared_ptr<Log>& log : machine.logs())
    EXPECT_GT(log->file_end(), 0);
}

}  // namespace
}  // namespace oncelog::testing
