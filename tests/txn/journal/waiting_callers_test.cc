// Callers that wait for their appends share one frame.
#include <cstddef>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

/// Each caller needs 2 us of CPU time after an acknowledgement, and then appends 1 KB again.
class WaitingCallers {
 public:
  static constexpr int kLogs = 4;
  static constexpr int kCallers = 48;
  static constexpr int kRounds = 20;

  explicit WaitingCallers(std::int64_t sync_ns) {
    machine.options().journal_bytes_max = 1 << 20;
    machine.set_sync_ns(sync_ns);
    machine.start(kLogs);
  }
  void run() {
    for (std::size_t caller = 0; caller < kCallers; ++caller)
      append(caller % kLogs, kRounds);
    machine.settle();
    EXPECT_EQ(acknowledged, kCallers * kRounds);
  }
  std::int64_t journal_writes() const {
    return machine.count(SimOperationKind::kWrite, "oncelog.journal");
  }

  JournalMachine machine;
  std::int64_t acknowledged = 0;

 private:
  void append(std::size_t log, int rounds) {
    machine.log(log).append(record_batch(sent_[log]++, 1000), {},
                            [this, log, rounds](const Result<AppendResult>& result) {
                              ASSERT_OK(result);
                              ++acknowledged;
                              machine.clock().advance_ns(2'000);
                              if (rounds > 1) append(log, rounds - 1);
                            });
  }

  std::vector<std::int64_t> sent_ = std::vector<std::int64_t>(kLogs);
};

TEST(JournalCallers, ShareOneFramePerRound) {
  for (const std::int64_t sync_ns : {2'000'000, 100'000}) {
    WaitingCallers callers(sync_ns);

    callers.run();

    EXPECT_LE(callers.journal_writes(), WaitingCallers::kRounds + 5) << "frames and a few headers";
  }
}

TEST(JournalCallers, LoseNothingInAnyCrashStateEvenIfAFrameFails) {
  for (const std::int64_t failing_sync : {0, 15, 16}) {
    WaitingCallers callers(100'000);
    if (failing_sync > 0) {
      ASSERT_OK(callers.machine.faults().add(
          {.on = FaultPoint::kFsync, .file = "oncelog.journal", .nth = failing_sync}));
    }

    const auto moments =
        callers.machine.record([&] { callers.run(); }, [&] { return callers.acknowledged; });

    callers.machine.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t acknowledged) {
      ASSERT_NO_FATAL_FAILURE(crashed.start(WaitingCallers::kLogs));
      std::int64_t stored = 0;
      for (const std::shared_ptr<Log>& log : crashed.logs()) {
        EXPECT_EQ(numbers_in(*log), numbers_below(log->offsets().log_end));
        stored += log->offsets().log_end;
      }
      EXPECT_GE(stored, acknowledged);
    });
  }
}

}  // namespace
}  // namespace oncelog::testing
