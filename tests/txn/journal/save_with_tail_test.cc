// Shortly before the limit on the scan, a log saves its sidecar with a write of its tail.
#include <cstddef>
#include <cstdint>

#include <gtest/gtest.h>

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

class SaveWithTail : public ::testing::Test {
 protected:
  /// From here on, one of 64 shards saves without waiting for a tail.
  static constexpr std::int64_t kTargetBytes = (160 << 20) / 64;

  /// Appends until shortly before the log is chosen.
  void SetUp() override {
    machine_.options().background = true;
    machine_.options().shards_per_directory = 64;
    machine_.options().journal_bytes_max = 8 << 20;
    machine_.start();
    while (machine_.segment_bytes() < kTargetBytes * 2 / 3)
      append_for_a_tick();
    ASSERT_EQ(saves(), 0);
  }
  void append_for_a_tick() {
    appends_.start(machine_.log(), 10'000);
    machine_.pass_ms(50);
  }
  void append_until_saved() {
    while (saves() == 0 && machine_.faults().hits() == 0 && appends_.started() < 1000)
      append_for_a_tick();
  }
  std::int64_t saves() const { return machine_.count(SimOperationKind::kWrite, ".sidecar"); }
  static void expect_records(JournalMachine& machine, std::int64_t acknowledged) {
    ASSERT_NO_FATAL_FAILURE(machine.start());
    const Numbers numbers = numbers_in(machine.log());
    EXPECT_GE(std::ssize(numbers), acknowledged);
    EXPECT_EQ(numbers, numbers_below(std::ssize(numbers)));
  }

  JournalMachine machine_;
  AsyncAppends appends_;
};

TEST_F(SaveWithTail, PrecedesTheTargetAndShortensTheScan) {
  append_until_saved();

  EXPECT_LT(machine_.segment_bytes(), kTargetBytes);
  machine_.lose_power();
  expect_records(machine_, appends_.started());
  EXPECT_LT(machine_.log().recovery_report().bytes_scanned, kTargetBytes / 4);
}

TEST_F(SaveWithTail, KeepsEveryAcknowledgedRecordInEveryCrashState) {
  const auto moments = machine_.record([&] { append_until_saved(); },
                                       [&] { return std::ssize(appends_.acknowledged()); });

  ASSERT_LT(machine_.segment_bytes(), kTargetBytes);
  constexpr std::ptrdiff_t kMoments = 60;  // from before the last write of the tail
  machine_.for_each_crash({moments.end() - kMoments, moments.end()}, expect_records);
}

TEST_F(SaveWithTail, IsRepeatedAfterAFailedSyncOfTheSidecar) {
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "*.sidecar"}));

  append_until_saved();
  ASSERT_EQ(machine_.faults().hits(), 1);
  ASSERT_LT(machine_.segment_bytes(), kTargetBytes);
  machine_.pass_ms(3000);

  machine_.lose_power();
  expect_records(machine_, appends_.started());
  EXPECT_LT(machine_.log().recovery_report().bytes_scanned, kTargetBytes / 4);
}

}  // namespace
}  // namespace oncelog::testing
