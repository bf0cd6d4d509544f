// On a fast disk, a medium group is written during its log's sync, and acknowledged by the next
// one.
#include <cstddef>
#include <cstdint>

#include <gtest/gtest.h>

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

class OverlappingWrite : public ::testing::Test {
 protected:
  static constexpr std::size_t kMediumBytes = 128'000;

  OverlappingWrite() { machine_.options().commit = CommitStrategy::kPerLog; }

  /// Another log first shows the disk's bandwidth.
  void start_on_fast_disk() {
    machine_.set_sync_ns(100'000);
    machine_.start(2);
    append_records(machine_.log(1), 1100, kMediumBytes);
    ASSERT_OK(machine_.store().delete_log({"t", 1}));
    machine_.settle();
    machine_.forget_operations();
  }
  /// Two appends, of which the second arrives during the sync of the first. Returns whether it was
  /// written before that sync ended.
  bool append_during_sync(std::size_t bytes) {
    constexpr std::int64_t kSyncMs = 100;
    EXPECT_OK(
        machine_.faults().add({.on = FaultPoint::kFsync, .file = "*.log", .delay_ms = kSyncMs}));
    appends_.start(machine_.log(), bytes);
    machine_.settle();
    appends_.start(machine_.log(), bytes);
    machine_.settle();
    EXPECT_EQ(appends_.pending(), 2);
    const bool has_overlapped = machine_.log().offsets().log_end == 2;
    machine_.pass_ms(2 * kSyncMs);
    return has_overlapped;
  }

  JournalMachine machine_;
  AsyncAppends appends_;
};

TEST_F(OverlappingWrite, IsMadeOnlyForAGroupThatWouldGainLittleByGrowing) {
  start_on_fast_disk();

  EXPECT_FALSE(append_during_sync(64'000));
}

TEST_F(OverlappingWrite, IsNotMadeOnADiskOfUnknownSpeed) {
  machine_.start();

  EXPECT_FALSE(append_during_sync(kMediumBytes));
}

TEST_F(OverlappingWrite, WaitsForTheLimitOnUnsyncedBytes) {
  machine_.log_options().unsynced_bytes_max = 200'000;
  start_on_fast_disk();

  EXPECT_FALSE(append_during_sync(kMediumBytes));
  EXPECT_EQ(appends_.acknowledged(), numbers_below(2));
}

TEST_F(OverlappingWrite, HasASyncOfItsOwnAndSurvivesEachCrashOnceAcknowledged) {
  start_on_fast_disk();

  const auto moments = machine_.record([&] { ASSERT_TRUE(append_during_sync(kMediumBytes)); },
                                       [&] { return std::ssize(appends_.acknowledged()); });

  ASSERT_EQ(appends_.acknowledged(), numbers_below(2));
  EXPECT_EQ(machine_.count(SimOperationKind::kSync, ".log"), 2);
  machine_.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t acknowledged) {
    ASSERT_NO_FATAL_FAILURE(crashed.start());
    const Numbers numbers = numbers_in(crashed.log());
    EXPECT_GE(std::ssize(numbers), acknowledged);
    EXPECT_EQ(numbers, numbers_below(std::ssize(numbers)));
  });
}

TEST_F(OverlappingWrite, IsNotAcknowledgedIfOnlyTheOverlappedSyncSucceeds) {
  start_on_fast_disk();
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "*.log", .nth = 2}));

  ASSERT_TRUE(append_during_sync(kMediumBytes));

  EXPECT_EQ(appends_.acknowledged(), numbers_below(1));
  EXPECT_EQ(appends_.errors().size(), 1U);
  machine_.lose_power();
  ASSERT_NO_FATAL_FAILURE(machine_.start());
  EXPECT_EQ(numbers_in(machine_.log()).at(0), 0);
}

}  // namespace
}  // namespace oncelog::testing
