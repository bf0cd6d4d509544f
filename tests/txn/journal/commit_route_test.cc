// The route that the commit pipeline chooses for a group, and the rounds in which it gathers them.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

constexpr int kRoutedLogs = 8;

class CommitRoute : public ::testing::Test {
 protected:
  CommitRoute() { machine_.options().journal_bytes_max = 16 << 20; }

  /// One append to each log, in the same round.
  void append_to_all(std::size_t bytes) {
    for (std::size_t i = 0; i < appends_.size(); ++i)
      appends_[i].start(machine_.log(i), bytes);
  }
  std::int64_t acknowledged() const {
    std::int64_t count = 0;
    for (const AsyncAppends& appends : appends_)
      count += std::ssize(appends.acknowledged());
    return count;
  }
  std::int64_t segment_syncs() const { return machine_.count(SimOperationKind::kSync, ".log"); }
  std::int64_t journal_syncs() const { return machine_.count(SimOperationKind::kSync, ".journal"); }

  JournalMachine machine_;
  std::vector<AsyncAppends> appends_{kRoutedLogs};
};

TEST_F(CommitRoute, BulkGroupsAreWrittenOnce) {
  machine_.start(kRoutedLogs);

  append_to_all(64'000);
  machine_.settle();

  EXPECT_EQ(acknowledged(), kRoutedLogs);
  EXPECT_EQ(machine_.bypassing_writes(), kRoutedLogs);
  EXPECT_EQ(segment_syncs(), kRoutedLogs);
  EXPECT_EQ(journal_syncs(), 0);
}

TEST_F(CommitRoute, TheSameGroupKeepsTheJournalsSingleFlushOnAnIdleDisk) {
  machine_.start(kRoutedLogs);

  append_records(machine_.log(), 1, 64'000);

  EXPECT_EQ(journal_syncs(), 1);
  EXPECT_EQ(machine_.count(SimOperationKind::kWrite, ".log"), 0);
}

TEST_F(CommitRoute, SmallGroupsShareAFrameInABulkRound) {
  machine_.start(kRoutedLogs);

  for (std::size_t i = 0; i < appends_.size(); ++i)
    appends_[i].start(machine_.log(i), i < 4 ? 128'000 : 1'000);
  machine_.settle();

  EXPECT_EQ(acknowledged(), kRoutedLogs);
  EXPECT_EQ(segment_syncs(), 4);
  EXPECT_EQ(journal_syncs(), 1);
}

TEST_F(CommitRoute, GroupsGrowWhileABulkRoundIsOnTheDisk) {
  machine_.options().commit = CommitStrategy::kPerLog;
  machine_.count_flushes();  // keeps the syncs in flight for a while
  for (const std::size_t bytes : {100U, 64'000U}) {
    machine_.start(kRoutedLogs + 1);
    Log& log = machine_.log(kRoutedLogs);
    const Offset end = log.offsets().log_end;
    const std::int64_t before = acknowledged();
    append_to_all(bytes);
    AsyncAppends late;
    for (int i = 0; i < 3; ++i) {
      machine_.store().poll();
      late.start(log, 16'000);
    }

    ASSERT_EQ(acknowledged(), before);
    EXPECT_EQ(log.offsets().log_end > end, bytes == 100U) << bytes;
    machine_.settle();
    EXPECT_EQ(late.acknowledged(), numbers_below(3));
  }
}

TEST_F(CommitRoute, BulkGroupsGetNoZeroFillButALoneCommitDoes) {
  machine_.options().commit = CommitStrategy::kPerLog;
  machine_.log_options().zero_ahead_commits = 1;
  machine_.start(kRoutedLogs);

  for (int round = 0; round < 3; ++round) {
    append_to_all(64'000);
    machine_.settle();
  }
  EXPECT_LT(machine_.segment_bytes(), 3 * 65'000);

  append_records(machine_.log(), 1, 64'000);
  EXPECT_GT(machine_.segment_bytes(), 5 * 65'000);
}

TEST_F(CommitRoute, NoCrashLosesAnAcknowledgedAppendWhileTheRoutesAlternate) {
  machine_.start(kRoutedLogs);

  const auto moments = machine_.record(
      [&] {
        for (const std::size_t bytes : {100U, 60'000U, 100U}) {
          append_to_all(bytes);
          machine_.settle();
        }
      },
      [&] { return std::ssize(appends_.front().acknowledged()); });

  ASSERT_EQ(machine_.bypassing_writes(), kRoutedLogs);
  machine_.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t acknowledged) {
    ASSERT_NO_FATAL_FAILURE(crashed.start(1));
    const Numbers numbers = numbers_in(crashed.log());
    EXPECT_GE(std::ssize(numbers), acknowledged);
    EXPECT_EQ(numbers, numbers_below(std::ssize(numbers)));
  });
}

TEST_F(CommitRoute, ADecisionNeverOutlivesADirectGroupOfItsTransaction) {
  machine_.start(2);
  const auto producer = Producer::open(machine_.open_backend(), {.transactional_id = "tx"});
  ASSERT_OK(producer);
  ASSERT_OK((*producer)->begin());

  const auto moments = machine_.record(
      [&] {
        ASSERT_OK((*producer)->send({"t", 0}, {.value = "0" + std::string(300'000, ' ')}));
        ASSERT_OK((*producer)->send({"t", 1}, {.value = "0"}));
        ASSERT_OK((*producer)->commit());
      },
      [] { return 0; });

  ASSERT_GT(machine_.bypassing_writes(), 0);
  machine_.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t) {
    ASSERT_NO_FATAL_FAILURE(crashed.start(2));
    ASSERT_OK(Producer::open(crashed.open_backend(), {.transactional_id = "tx"}));
    EXPECT_EQ(numbers_in(crashed.log(0), Isolation::kReadCommitted),
              numbers_in(crashed.log(1), Isolation::kReadCommitted));
  });
}

std::int64_t warnings_after_commits(CommitStrategy commit, int logs) {
  JournalMachine machine;
  machine.options().commit = commit;
  machine.options().journal_bytes_max = 16 << 20;
  machine.log_options().zero_ahead_commits = kUnlimited;
  machine.start(logs);
  AsyncAppends appends;
  while (appends.started() < 30'000) {
    for (const std::shared_ptr<Log>& log : machine.logs())
      appends.start(*log);
    machine.settle();
  }
  return machine.events(StoreEvent::Kind::kWarning);
}

TEST(CommitStrategyWarning, IsGivenOnceIfManyBusyLogsSyncTheirOwnSegments) {
  EXPECT_EQ(warnings_after_commits(CommitStrategy::kPerLog, 128), 1);
  EXPECT_EQ(warnings_after_commits(CommitStrategy::kPerLog, 16), 0);
  EXPECT_EQ(warnings_after_commits(CommitStrategy::kSharedJournal, 128), 0);
}

}  // namespace
}  // namespace oncelog::testing
