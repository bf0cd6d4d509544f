// Failed logs whose acknowledged batches are durable only in the journal.
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/recorded_loss.h"

#include "storage/journal/journal_format.h"
#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

class FailedLogs : public ::testing::Test {
 protected:
  static constexpr std::size_t kFailing = 6;
  static constexpr int kRecords = 3;

  /// Frame 1 has offset 0 of t-0, frame 7 offset 1, and frame 13 offset 2.
  void SetUp() override {
    machine_.log_options().segment_bytes = 16 << 10;
    machine_.start(kFailing + 1);
    for (std::size_t i = 0; i < kRecords * kFailing; ++i)
      append_records(machine_.log(i % kFailing), 1);
  }
  Log& healthy() { return machine_.log(kFailing); }
  void fail_logs(FaultPoint point, int error = EIO) {
    ASSERT_OK(
        machine_.faults().add({.on = point, .file = "*.log", .times = -1, .sys_errno = error}));
    for (std::size_t i = 0; i < kFailing; ++i)
      ASSERT_FALSE(machine_.log(i).flush().ok());
    machine_.settle();
    machine_.faults().clear();
  }
  void reopen(std::size_t log) {
    EXPECT_FALSE(machine_.log(log).close().ok());
    ASSERT_OK(machine_.store().open_log({"t", static_cast<std::int32_t>(log)}));
  }
  void corrupt_frame(std::int64_t sequence) {
    const auto journal =
        machine_.files().open("data/oncelog.journal", OpenMode::kReadWrite).value();
    ASSERT_OK(journal->write_at((sequence + 1) * kJournalBlockBytes, std::vector<std::byte>(8)));
    ASSERT_OK(journal->sync());
  }
  /// Fills the ring, and then uses up the room for void entries.
  void reduce_journal() {
    append_records(healthy(), 70);
    for (Offset end = 10; end > 0; --end)
      ASSERT_OK(healthy().truncate(end));
    ASSERT_EQ(machine_.files().stat("data/oncelog.journal").value().size, 3 * kJournalBlockBytes);
  }
  /// Each pass begins with the headers.
  std::int64_t journal_passes() const {
    return std::ranges::count_if(machine_.operations(), [](const SimOperation& read) {
      return read.kind == SimOperationKind::kRead && read.path.ends_with(kJournalFile) &&
             read.position == 0;
    });
  }
  std::string losses_of(const std::string& directory) {
    const std::vector<RecordedLoss> losses =
        list_recorded_losses(machine_.files(), directory).value();
    std::string names;
    for (const RecordedLoss& loss : losses)
      names += loss.file;
    return names;
  }
  static void expect_all_records(JournalMachine& crashed, std::int64_t in_first_log = kRecords) {
    ASSERT_NO_FATAL_FAILURE(crashed.start(kFailing));
    EXPECT_EQ(crashed.events(StoreEvent::Kind::kDamaged), 0);
    for (std::size_t i = 0; i < kFailing; ++i)
      EXPECT_EQ(numbers_in(crashed.log(i)), numbers_below(i == 0 ? in_first_log : kRecords)) << i;
  }

  JournalMachine machine_;
};

TEST_F(FailedLogs, ResumeAfterAFullDiskWithoutReadingTheJournal) {
  fail_logs(FaultPoint::kWrite, ENOSPC);

  for (std::size_t i = 0; i < kFailing; ++i)
    ASSERT_OK(machine_.log(i).flush());

  EXPECT_EQ(journal_passes(), 0);
  machine_.lose_power();
  expect_all_records(machine_);
}

TEST_F(FailedLogs, AreReopenedFromMemoryAfterAFailedWriteEvenIfAFrameIsCorrupt) {
  corrupt_frame(13);
  fail_logs(FaultPoint::kWrite);

  for (std::size_t i = 0; i < kFailing; ++i)
    reopen(i);

  EXPECT_EQ(journal_passes(), 0);
  append_records(healthy(), 70);  // moves the journal's start past the corrupt frame
  machine_.lose_power();
  expect_all_records(machine_);
}

TEST_F(FailedLogs, CompleteADeferredRollWhereverThatIsInterrupted) {
  machine_.hold_background();
  append_records(machine_.log(), 2, 10'000);
  machine_.release_background();
  fail_logs(FaultPoint::kWrite);
  ASSERT_EQ(machine_.segment_bytes(kRecords + 1), -1);

  const auto moments = machine_.record([&] { reopen(0); }, [] { return kRecords + 2; });

  EXPECT_EQ(journal_passes(), 0);
  machine_.for_each_crash(moments, expect_all_records);
}

TEST_F(FailedLogs, DoNotChangeAHardLinkedBackup) {
  fail_logs(FaultPoint::kWrite);
  ASSERT_OK(machine_.files().link("data/t-0/00000000000000000000.log", "backup"));

  reopen(0);

  EXPECT_GT(machine_.segment_bytes(), 0);
  EXPECT_EQ(machine_.files().stat("backup").value().size, 0);
}

TEST_F(FailedLogs, ShareOnePassAfterFailedSyncs) {
  fail_logs(FaultPoint::kFsync);

  machine_.reopen_logs();

  EXPECT_EQ(journal_passes(), 1);
  machine_.lose_power();
  expect_all_records(machine_);
}

TEST_F(FailedLogs, KeepTheirEntriesIfTheSharedPassCannotRestoreThem) {
  fail_logs(FaultPoint::kFsync);
  EXPECT_FALSE(machine_.log(1).close().ok());
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "data/t-1/*.log"}));

  reopen(0);
  ASSERT_OK(machine_.store().open_log({"t", 1}));

  EXPECT_EQ(journal_passes(), 2);
  machine_.lose_power();
  expect_all_records(machine_);
}

TEST_F(FailedLogs, ReportTheOffsetsThatCorruptFramesCannotRestore) {
  for (const std::int64_t sequence : {7, 18, 2, 8, 14})
    corrupt_frame(sequence);
  fail_logs(FaultPoint::kFsync);

  machine_.log_options().visibility = Visibility::kEmbedder;  // opens despite the recorded loss
  machine_.reopen_logs();
  machine_.settle();

  EXPECT_EQ(losses_of("data/t-0"), "oncelog-lost-1-2");
  EXPECT_EQ(losses_of("data/t-1"), "oncelog-lost-0-2");
  EXPECT_EQ(losses_of("data/t-2"), "");
  EXPECT_EQ(losses_of("data/t-5"), "oncelog-lost-2-2");
  EXPECT_EQ(machine_.events(StoreEvent::Kind::kDamaged), 3);
}

TEST_F(FailedLogs, DoNotResumeWithoutAnAcknowledgedRecord) {
  corrupt_frame(13);
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "data/t-0/*.log"}));

  fail_logs(FaultPoint::kWrite, ENOSPC);

  EXPECT_FALSE(machine_.log().append(record_batch(kRecords)).ok());
  EXPECT_EQ(losses_of("data/t-0"), "oncelog-lost-2-2");
}

TEST_F(FailedLogs, CauseOneEventEachTimeTheyPinAFullRing) {
  for (int time = 1; time <= 2; ++time) {
    fail_logs(FaultPoint::kWrite);
    EXPECT_EQ(machine_.events(StoreEvent::Kind::kJournalFailed), time - 1);

    append_records(healthy(), 80);
    machine_.settle();

    EXPECT_EQ(machine_.events(StoreEvent::Kind::kJournalFailed), time);
    machine_.reopen_logs();
    machine_.settle();
    machine_.forget_operations();
    for (std::size_t i = 0; i < kFailing; ++i)
      append_records(machine_.log(i), 1);
    EXPECT_EQ(machine_.bypassing_writes(), 0);
  }
}

TEST_F(FailedLogs, ReduceTheJournalOnlyOnce) {
  fail_logs(FaultPoint::kWrite);
  reduce_journal();

  for (std::size_t i = 0; i + 1 < kFailing; ++i)
    reopen(i);
  ASSERT_OK(machine_.store().find_log({"t", 0}).value()->truncate(1));

  EXPECT_EQ(journal_passes(), 1);
  machine_.lose_power();
  expect_all_records(machine_, 1);
}

TEST_F(FailedLogs, DoNotHideACorruptFrameByReducingTheJournal) {
  corrupt_frame(13);
  fail_logs(FaultPoint::kWrite);

  reduce_journal();

  EXPECT_TRUE(losses_of("data").ends_with(".corrupt"));
}

}  // namespace
}  // namespace oncelog::testing
