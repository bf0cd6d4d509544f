// A journal that fills while the deletion of a log with entries is not yet durable.
#include <cstdint>
#include <functional>
#include <memory>

#include <gtest/gtest.h>

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

class PendingDeletion : public ::testing::Test {
 protected:
  static constexpr int kRecords = 2;

  /// t-0, which is deleted, has the oldest entries, and t-1 the next ones.
  void SetUp() override {
    machine_.options().background = true;
    machine_.start(3);
    append_records(machine_.log(0), kRecords);
    append_records(machine_.log(1), kRecords);
  }
  Log& busy() { return machine_.log(2); }
  void fill_ring() {
    machine_.forget_operations();
    append_records(busy(), 80);
    ASSERT_GT(machine_.bypassing_writes(), 0);
  }
  /// Also uses up the room for void entries.
  void stop_journal() {
    fill_ring();
    for (Offset end = 10; end > 0; --end)
      ASSERT_OK(busy().truncate(end));
    ASSERT_LT(machine_.files().stat("data/oncelog.journal").value().size, 64 << 10);
  }
  void fail_log(std::size_t log) {
    ASSERT_OK(machine_.faults().add({.on = FaultPoint::kWrite, .file = "*.log"}));
    ASSERT_FALSE(machine_.log(log).flush().ok());
  }
  void fail_rename() {
    ASSERT_OK(machine_.faults().add({.on = FaultPoint::kRename, .file = "t-0"}));
  }
  Status delete_during(const std::function<void()>& traffic) {
    bool has_run = false;
    machine_.before_rename("data/t-0", [&] {
      traffic();
      has_run = true;
    });
    Status deleted = machine_.store().delete_log({"t", 0});
    EXPECT_TRUE(has_run);
    return deleted;
  }
  bool uses_journal() {
    machine_.pass_ms(200);
    machine_.forget_operations();
    append_records(busy(), 1);
    return machine_.bypassing_writes() == 0;
  }
  std::int64_t reports() {
    machine_.pass_ms(200);
    return machine_.events(StoreEvent::Kind::kJournalFailed);
  }

  JournalMachine machine_;
};

TEST_F(PendingDeletion, IsNotReportedForAFullRing) {
  ASSERT_OK(delete_during([this] { fill_ring(); }));

  EXPECT_TRUE(uses_journal());
  EXPECT_EQ(reports(), 0);
}

TEST_F(PendingDeletion, IsNotReportedForAStoppedJournal) {
  ASSERT_OK(delete_during([this] {
    stop_journal();
    EXPECT_EQ(reports(), 0);
  }));

  EXPECT_TRUE(uses_journal());
  EXPECT_EQ(reports(), 0);
}

TEST_F(PendingDeletion, KeepsItsRecordsUntilTheRename) {
  std::shared_ptr<SimDisk> disk;
  ASSERT_OK(delete_during([&] {
    stop_journal();
    disk = machine_.disk().clone();
  }));

  JournalMachine crashed(1, disk);
  crashed.lose_power();
  ASSERT_NO_FATAL_FAILURE(crashed.start());
  EXPECT_EQ(numbers_in(crashed.log()), numbers_below(kRecords));
}

TEST_F(PendingDeletion, IsReportedForAFullRingOnceItHasFailed) {
  fail_rename();
  ASSERT_FALSE(delete_during([this] { fill_ring(); }).ok());

  EXPECT_FALSE(uses_journal());
  EXPECT_EQ(reports(), 1);
}

TEST_F(PendingDeletion, IsReportedForAStoppedJournalOnceItHasFailed) {
  ASSERT_FALSE(delete_during([this] {
                 stop_journal();
                 fail_rename();
               }).ok());

  EXPECT_EQ(reports(), 1);
}

TEST_F(PendingDeletion, IsReportedIfItsLogHadFailed) {
  fail_log(0);

  ASSERT_OK(delete_during([this] { fill_ring(); }));

  EXPECT_EQ(reports(), 1);
}

TEST_F(PendingDeletion, DoesNotHideAFailedLogThatKeepsTheJournalStopped) {
  fail_log(1);

  ASSERT_OK(delete_during([this] { stop_journal(); }));

  EXPECT_EQ(reports(), 1);
}

}  // namespace
}  // namespace oncelog::testing
