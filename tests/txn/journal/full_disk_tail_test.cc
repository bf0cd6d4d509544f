// A disk that becomes full while acknowledged batches are only in the journal and in memory.
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

class FullDiskTail : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.options().background = true;
    machine_.options().reserve_bytes = 128 << 10;
    machine_.options().journal_bytes_max = 96 << 10;  // too small to shrink
    machine_.log_options().segment_bytes = 32 << 10;
    machine_.start();
    machine_.pass_ms(5'000);
    ASSERT_EQ(directory().reserve_bytes, (128 + 128) << 10);
  }
  DataDirSummary directory() { return machine_.store().data_dirs().front(); }
  /// Acknowledges `kRecords` batches that are not written, and fills the disk. Another program
  /// also takes the room for tails, or with `takes_reserve` all that the reserve frees.
  void fill(bool takes_reserve) {
    const Offset written = machine_.log().file_end();
    append_records(machine_.log(), kRecords, 3000);
    ASSERT_EQ(machine_.log().file_end(), written);
    SimDisk& disk = machine_.disk();
    disk.set_capacity(disk.used_bytes() - (takes_reserve ? directory().reserve_bytes : 128 << 10));
  }
  void expect_to_resume_with_space() {
    machine_.disk().set_capacity(-1);
    machine_.pass_ms(10'000);
    EXPECT_EQ(directory().state, DataDirSummary::State::kUsable);
    append_records(machine_.log(), 1);
    EXPECT_EQ(numbers_in(machine_.log()), numbers_below(kRecords + 1));
    machine_.lose_power();
    ASSERT_NO_FATAL_FAILURE(machine_.start());
    EXPECT_EQ(numbers_in(machine_.log()), numbers_below(kRecords + 1));
  }

  static constexpr int kRecords = 10;
  JournalMachine machine_;
};

TEST_F(FullDiskTail, IsWrittenIntoTheReserve) {
  fill(false);

  machine_.pass_ms(2'000);

  EXPECT_EQ(machine_.log().file_end(), kRecords);
  EXPECT_EQ(directory().state, DataDirSummary::State::kFull);
  EXPECT_EQ(machine_.events(StoreEvent::Kind::kFailed), 0);
  EXPECT_ERROR(ErrorCode::kDiskFull, machine_.log().append(record_batch(99)));
  expect_to_resume_with_space();
}

TEST_F(FullDiskTail, StaysReadableWhenTheReserveIsUsedUp) {
  fill(true);

  for (int i = 0; i < 5; ++i) {
    machine_.pass_ms(1'500);
    EXPECT_EQ(numbers_in(machine_.log()), numbers_below(kRecords));
    EXPECT_ERROR(ErrorCode::kDiskFull, machine_.log().append(record_batch(99)));
  }

  EXPECT_EQ(machine_.log().file_end(), 0);
  EXPECT_ERROR(ErrorCode::kDiskFull, machine_.log().flush());
  expect_to_resume_with_space();
}

TEST_F(FullDiskTail, StaysInTheJournalIfCloseCannotWriteIt) {
  fill(true);

  EXPECT_ERROR(ErrorCode::kDiskFull, machine_.store().close());

  machine_.lose_power();
  EXPECT_TRUE(machine_.has_path("run_oncelog_recover_first/"));
  machine_.disk().set_capacity(-1);
  ASSERT_NO_FATAL_FAILURE(machine_.start());
  expect_to_resume_with_space();
}

TEST_F(FullDiskTail, IsWrittenByACloseRightAfterSpaceHasReturned) {
  fill(true);
  ASSERT_FALSE(machine_.log().flush().ok());
  machine_.settle();
  machine_.disk().set_capacity(-1);

  EXPECT_TRUE(machine_.store().close().ok());

  EXPECT_FALSE(machine_.disk().read_file("data/oncelog.journal").ok());
  machine_.lose_power();
  ASSERT_NO_FATAL_FAILURE(machine_.start());
  EXPECT_EQ(numbers_in(machine_.log()), numbers_below(kRecords));
}

TEST_F(FullDiskTail, IsReplayedIntoTheReserveAfterAKill) {
  fill(false);

  ASSERT_NO_FATAL_FAILURE(machine_.start());

  EXPECT_EQ(numbers_in(machine_.log()), numbers_below(kRecords));
  expect_to_resume_with_space();
}

TEST_F(FullDiskTail, DoesNotPreventMarkersAndDeletions) {
  const auto producer = Producer::open(machine_.open_backend(), {.transactional_id = "tx"}).value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send({"t", 0}, {.timestamp_ms = kNow, .value = "0"}));
  ASSERT_OK(producer->flush());
  machine_.pass_ms(2'000);  // empties the journal
  fill(false);
  append_records(machine_.log(), 1, 3000);  // rolls
  machine_.pass_ms(2'000);
  ASSERT_EQ(directory().state, DataDirSummary::State::kFull);

  ASSERT_OK(producer->commit());
  EXPECT_EQ(numbers_in(machine_.log(), Isolation::kReadCommitted), numbers_below(kRecords + 2));

  ASSERT_OK(machine_.log().delete_records(kRecords + 1));
  const Result<std::size_t> deleted = machine_.log().apply_retention();
  ASSERT_OK(deleted);
  EXPECT_EQ(*deleted, 1U);
  EXPECT_OK(machine_.store().delete_log({"t", 0}));
}

TEST_F(FullDiskTail, CanBeDeletedWithItsLogWhenTheReserveIsUsedUp) {
  fill(true);
  machine_.pass_ms(2'000);
  SimDisk& disk = machine_.disk();
  disk.set_capacity(disk.used_bytes());  // the last quarter of the reserve is left

  ASSERT_OK(machine_.store().delete_log({"t", 0}));

  EXPECT_OK(machine_.store().close());
  EXPECT_FALSE(machine_.has_path("oncelog.journal"));
}

/// Appends without waiting while the disk becomes full and later has space again.
void append_through_a_full_disk(JournalMachine& machine, AsyncAppends& appends, int polls) {
  machine.disk().set_capacity(machine.disk().used_bytes() + (8 << 10));
  for (int i = 0; i < 40; ++i) {
    appends.start(machine.log(), 1500);
    for (int poll = 0; poll < polls; ++poll)
      machine.store().poll();
  }
  machine.pass_ms(500);
}

TEST(FullDiskAppend, IsStoredOnlyIfItIsAcknowledged) {
  for (int run = 0; run < 60 && !HasFailure(); ++run) {
    SCOPED_TRACE(run);
    JournalMachine machine(static_cast<std::uint64_t>(run));
    machine.options().background = run % 2 == 0;
    machine.options().journal_bytes_max = 96 << 10;
    machine.options().journal_memory_bytes = 16 << 10;
    machine.log_options().segment_bytes = run % 3 == 0 ? 8 << 10 : 1 << 20;
    machine.start();
    AsyncAppends appends;

    append_through_a_full_disk(machine, appends, 1 + run / 6);

    ASSERT_EQ(appends.pending(), 0);
    ASSERT_FALSE(appends.errors().empty());
    for (const Error& error : appends.errors())
      ASSERT_EQ(error.code, ErrorCode::kDiskFull) << to_string(error);
    EXPECT_EQ(numbers_in(machine.log()), appends.acknowledged());
    machine.disk().set_capacity(-1);
    machine.for_each_crash({{machine.disk().clone()}}, [&](JournalMachine& crashed, std::int64_t) {
      ASSERT_NO_FATAL_FAILURE(crashed.start());
      EXPECT_EQ(numbers_in(crashed.log()), appends.acknowledged());
    });
    machine.pass_ms(3'000);
    appends.start(machine.log());
    machine.settle();
    ASSERT_EQ(appends.acknowledged().back(), 40);
    EXPECT_EQ(numbers_in(machine.log()), appends.acknowledged());
  }
}

}  // namespace
}  // namespace oncelog::testing
