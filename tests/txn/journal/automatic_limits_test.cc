// The memory for tails, the journal's size and the reserve follow the busy logs.
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include <gtest/gtest.h>

#include "storage/journal/journal_limits.h"
#include "storage/journal/tail_scheduler.h"
#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kOneMiB = 1 << 20;
constexpr std::int64_t kLargeDisk = kOneMiB << 20;

TEST(TailScheduler, StopsSplittingWritebacksBeforeTheMemoryIsShort) {
  std::deque<JournalLog> logs;
  TailScheduler tails;
  tails.set_limits(256 * kOneMiB, 256 * kOneMiB);
  for (std::uint32_t number = 0; number < 1000; ++number)
    tails.on_added(logs.emplace_back(JournalLogName{}, number), 1, 100'000);
  tails.set_arena_bytes(192 * kOneMiB);

  tails.on_frame(kOneMiB, 256 * kOneMiB);
  EXPECT_EQ(tails.piece_bytes_min(), 0);

  tails.on_frame(8 * kOneMiB, 256 * kOneMiB);
  tails.set_arena_bytes(201 * kOneMiB);
  EXPECT_EQ(tails.piece_bytes_min(), DeviceCost().large_bytes());
  EXPECT_FALSE(tails.is_urgent());
}

TEST(JournalLimitRules, FollowTheBusyLogsWithinMemoryAndDisk) {
  const JournalLimitRules rules{.configured = {}, .memory_bytes_max = 1000 * kOneMiB};
  const auto expect = [&](const JournalDemand& demand, std::int64_t file, std::int64_t memory) {
    EXPECT_EQ(rules.limits_for(demand).file_bytes / kOneMiB, file) << demand.busy_logs;
    EXPECT_EQ(rules.limits_for(demand).memory_bytes / kOneMiB, memory) << demand.busy_logs;
  };

  expect({1, kOneMiB, 0, kLargeDisk}, 8, 32);
  expect({20, kOneMiB, 0, kLargeDisk}, 64, 32);
  expect({1000, 5 * kOneMiB, 0, kLargeDisk, {150'000'000, 8'000'000}}, 1200, 800);
  expect({8, 500 * kOneMiB, 0, kLargeDisk}, 256, 32);
  expect({1024, 500 * kOneMiB, 0, kLargeDisk}, 768, 256);
  expect({10'000, 500 * kOneMiB, 0, kLargeDisk}, 3000, 1000);
  expect({10'001, 500 * kOneMiB, 0, 600 * kOneMiB}, 3000, 400);
  expect({10'002, kOneMiB, 0, kLargeDisk}, 256, 170);
  expect({10'003, kOneMiB, 900 * kOneMiB, kLargeDisk}, 900, 600);
  expect({9, kOneMiB, 900 * kOneMiB, kLargeDisk}, 256, 32);
}

TEST(JournalLimitRules, KeepConfiguredValues) {
  const JournalDemand busy{10'000, 500 * kOneMiB, 0, kLargeDisk};
  const JournalLimitRules both{{64 * kOneMiB, 8 * kOneMiB}, kOneMiB, 1000 * kOneMiB};
  EXPECT_EQ(both.limits_for(busy).file_bytes, 64 * kOneMiB);
  EXPECT_EQ(both.limits_for(busy).memory_bytes, 8 * kOneMiB);

  const JournalLimitRules small_file{{kOneMiB, 0}};
  EXPECT_EQ(small_file.limits_for(busy).memory_bytes, kOneMiB);
}

/// 256 logs whose tails take 50 MB, which is more than a store starts with.
class ManyBusyLogs : public ::testing::Test {
 protected:
  static constexpr int kBatches = 10;

  void SetUp() override {
    machine_.options().background = true;
    machine_.options().journal_bytes_max = 0;
    machine_.options().reserve_bytes = kOneMiB;
    machine_.disk().set_capacity(2048 * kOneMiB);
    machine_.start(256);
    machine_.pass_ms(5'000);
    idle_reserve_bytes_ = reserve_bytes();
    for (int batch = 0; batch < kBatches; ++batch) {
      for (const std::shared_ptr<Log>& log : machine_.logs())
        log->append(record_batch(batch, 20'000), {}, [](const auto& result) { EXPECT_OK(result); });
      machine_.pass_ms(100);
    }
  }
  std::int64_t reserve_bytes() { return machine_.store().data_dirs().front().reserve_bytes; }
  std::int64_t batches_in_memory() {
    std::int64_t count = 0;
    for (const std::shared_ptr<Log>& log : machine_.logs())
      count += log->offsets().log_end - log->file_end();
    return count;
  }
  void fill_disk() { machine_.disk().set_capacity(machine_.disk().used_bytes()); }
  void expect_all_batches() {
    for (const std::shared_ptr<Log>& log : machine_.logs())
      ASSERT_EQ(numbers_in(*log), numbers_below(kBatches)) << to_string(log->name());
  }

  JournalMachine machine_;
  std::int64_t idle_reserve_bytes_ = 0;
};

TEST_F(ManyBusyLogs, GetMoreMemoryAndAnAllocatedReserveWhichShrinksAgain) {
  EXPECT_GT(batches_in_memory() * 20'000, 20 * kOneMiB) << "tails fill half their memory at most";
  EXPECT_GT(reserve_bytes(), idle_reserve_bytes_ * 3 / 2);
  EXPECT_GT(machine_.count(SimOperationKind::kAllocate, ".reserve.1"), 0);

  machine_.pass_ms(60'000);

  EXPECT_EQ(batches_in_memory(), 0);
  EXPECT_LE(reserve_bytes(), idle_reserve_bytes_ + kOneMiB / 4);
}

TEST_F(ManyBusyLogs, FitOnADiskThatAnotherProgramHasFilled) {
  fill_disk();

  machine_.pass_ms(3'000);

  EXPECT_EQ(batches_in_memory(), 0);
  expect_all_batches();
}

TEST_F(ManyBusyLogs, AreRestoredOnAFullDiskAfterAPowerLoss) {
  machine_.lose_power();
  fill_disk();

  ASSERT_NO_FATAL_FAILURE(machine_.start(256));

  expect_all_batches();
}

}  // namespace
}  // namespace oncelog::testing
