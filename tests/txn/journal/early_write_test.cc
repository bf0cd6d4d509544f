// A device's spare time keeps the replay short, and delays no load that returns.
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "storage/sim/random.h"
#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

class EarlyWrites : public ::testing::Test {
 protected:
  static constexpr int kLogs = 4;
  static constexpr std::int64_t kVolumeNs = 700'000;

  void start(std::int64_t sync_ns) {
    machine_.options().journal_bytes_max = 1100 << 10;
    machine_.options().journal_memory_bytes = 1 << 20;
    machine_.set_sync_ns(sync_ns);
    machine_.start(kLogs);
  }
  /// Each round is one batch of an idempotent producer for each log. The order varies, because
  /// so small a ring is emptied before the last log has had its turn.
  void load(int rounds) {
    std::size_t first = 0;
    for (int i = 0; i < rounds * kLogs; ++i, ++appended_) {
      if (i % kLogs == 0) first = random_.below(kLogs);
      Log& log = machine_.log((first + static_cast<std::size_t>(i)) % kLogs);
      must_append(log, batch(log.offsets().log_end));
      machine_.settle();
    }
  }
  static Buffer batch(Offset offset) {
    RecordBatchBuilder builder(
        {.producer = {7, 0}, .base_sequence = static_cast<Sequence>(offset)});
    builder.add({.timestamp_ms = kNow, .value = std::to_string(offset) + std::string(7000, 'x')});
    return std::move(builder).finish();
  }
  std::int64_t saves() const { return machine_.count(SimOperationKind::kSync, ".sidecar"); }

  sim::Random random_{1};
  JournalMachine machine_;
  std::int64_t appended_ = 0;
};

TEST_F(EarlyWrites, LimitTheScanAndTheSidecarsHoweverLongTheLoadLasts) {
  start(kVolumeNs);
  load(1500);
  EXPECT_LT(saves(), appended_ / 8);
  machine_.lose_power();

  // Without a replacement, the outdated checkpoints would add as much as the index entries.
  EXPECT_LT(machine_.disk().read_file("data/t-0/oncelog.sidecar").value().size(), 42'000U);
  machine_.start(kLogs);
  for (const auto& log : machine_.logs()) {
    EXPECT_LT(log->recovery_report().bytes_scanned, 2 << 20);  // of 10 MB
    EXPECT_EQ(log->offsets().log_end, 1500);
  }
}

TEST_F(EarlyWrites, AreNotMadeOnADiskThatSeeksOrAFastOne) {
  for (const std::int64_t sync_ns : {8'000'000, 50'000}) {
    start(sync_ns);
    load(40);
    machine_.forget_operations();
    load(100);
    EXPECT_EQ(saves(), 0) << sync_ns;
  }
}

TEST_F(EarlyWrites, KeepEveryRecordAndItsRetryInEachCrash) {
  start(kVolumeNs);
  load(15);
  machine_.forget_operations();
  const auto moments = machine_.record([&] { load(10); }, [&] { return appended_ / kLogs; });
  ASSERT_GT(saves(), 0);

  machine_.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t rounds) {
    crashed.start(kLogs);
    for (const auto& log : crashed.logs()) {
      const Offset end = log->offsets().log_end;
      EXPECT_GE(end, rounds);
      EXPECT_EQ(numbers_in(*log), numbers_below(end));
      EXPECT_TRUE(log->append(batch(end - 1)).value().duplicate);
    }
  });
}

TEST_F(EarlyWrites, LeaveARetryADuplicateAfterDaysOfDowntime) {
  start(kVolumeNs);
  load(30);
  machine_.forget_operations();
  append_records(machine_.log(0), 300, 7000);  // until every log's sidecar covers its producer
  machine_.settle();
  ASSERT_GT(saves(), 0);
  machine_.lose_power();
  machine_.clock().advance_ms(std::int64_t{3} * 86'400'000);

  machine_.start(kLogs);

  for (const auto& log : machine_.logs())
    EXPECT_TRUE(log->append(batch(29)).value().duplicate) << to_string(log->name());
}

TEST(IdleJournal, StopsEmptyingItsTailsWhenTheLoadReturns) {
  constexpr int kLogs = 60;
  JournalMachine machine;
  machine.options().background = true;
  machine.options().journal_bytes_max = 1 << 20;
  machine.start(kLogs);
  for (const auto& log : machine.logs())
    append_records(*log, 1);
  machine.hold_background();
  machine.pass_ms(1500);

  append_records(machine.log(0), 1);
  machine.release_background();
  machine.settle();

  EXPECT_GT(machine.count(SimOperationKind::kWrite, ".log"), 0);
  EXPECT_LT(machine.count(SimOperationKind::kWrite, ".log"), kLogs);
  EXPECT_EQ(machine.count(SimOperationKind::kSyncFileSystem), 0);
}

}  // namespace
}  // namespace oncelog::testing
