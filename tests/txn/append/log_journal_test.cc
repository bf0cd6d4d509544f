// Logs that commit through the shared journal: what a power cut, a kill, a cut and a failure leave.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "index/text_files.h"
#include "storage/journal/journal_format.h"
#include "tests/txn/compaction/compaction_support.h"
#include "tests/txn/journal_support.h"

namespace oncelog::testing {
namespace {

constexpr const char* kJournal = "data/oncelog.journal";

class LogJournal : public LogWithJournal {
 protected:
  std::int64_t end() const { return log_->offsets().log_end; }
  void open_again() {
    store_.open();
    log_ = store_.open_log();
  }
};

TEST_F(LogJournal, AnAcknowledgedAppendIsThereAfterAPowerCutAndWasNotSyncedInItsFile) {
  ASSERT_TRUE(log_->flush().ok());
  settle();
  const std::size_t synced = store_.disk().read_file(store_.file(0, ".log"))->size();
  must_append(*log_, make_batch({}));
  must_append(*log_, make_batch({}));

  lose_power();

  EXPECT_EQ(store_.disk().read_file(store_.file(0, ".log"))->size(), synced);
  open_again();
  EXPECT_EQ(end(), 3);
  EXPECT_EQ(read_offsets(*log_, Isolation::kReadUncommitted), (Offsets{0, 1, 2}));
}

TEST_F(LogJournal, GoesOnOverManyPowerCuts) {
  for (std::int64_t i = 1; i < 60; ++i) {
    ASSERT_EQ(must_append(*log_, make_batch({})), i);
    if (i % 7 != 0) continue;
    lose_power(PowerCut::kSubset);
    open_again();
    ASSERT_EQ(end(), i + 1);
  }
}

TEST_F(LogJournal, ACleanCloseLeavesNoJournal) {
  must_append(*log_, make_batch({}));
  ASSERT_TRUE(store_.disk().read_file(kJournal).ok());

  ASSERT_TRUE(store_.store().close().ok());

  EXPECT_FALSE(store_.disk().read_file(kJournal).ok());
  EXPECT_TRUE(store_.disk().read_file("data/.kafka_cleanshutdown").ok());
}

TEST_F(LogJournal, IsAppliedByAStoreThatUsesNone) {
  must_append(*log_, make_batch({}));
  lose_power();
  store_.use_journal(false);

  open_again();

  EXPECT_EQ(end(), 2);
  settle();
  EXPECT_FALSE(store_.disk().read_file(kJournal).ok());
}

TEST_F(LogJournal, WhatWasTruncatedDoesNotComeBack) {
  for (int i = 0; i < 5; ++i)
    must_append(*log_, make_batch({}));
  ASSERT_TRUE(log_->truncate(2).ok());
  must_append(*log_, make_batch({.value = "after"}));

  lose_power();
  open_again();

  EXPECT_EQ(end(), 3);
  EXPECT_EQ(log_->recovery_report().verdict, Verdict::kNone);
}

TEST_F(LogJournal, CompactedSegmentsStayAsTheyAreAfterAPowerCut) {
  const std::shared_ptr<Log> table = store_.open_log(compacted_options(), "table");
  for (int i = 0; i < 100; ++i)
    put(*table, "key" + std::to_string(i % 7), "value" + std::to_string(i));
  const CompactionResult compacted = must_compact(*table);
  EXPECT_LT(compacted.records_written, compacted.records_read / 2);
  put(*table, "key1", "last");
  const Contents before = contents_of(*table);

  lose_power();
  open_again();

  const std::shared_ptr<Log> again = store_.open_log(compacted_options(), "table");
  EXPECT_EQ(contents_of(*again), before);
  EXPECT_EQ(again->recovery_report().verdict, Verdict::kNone);
}

TEST_F(LogJournal, ALogWhoseFileCannotBeSyncedIsOpenedAgainFromTheJournal) {
  must_append(*log_, make_batch({}));
  must_append(*log_, make_batch({}));
  FaultRule rule;
  rule.on = FaultPoint::kFsync;
  rule.file = "*.log";
  ASSERT_TRUE(store_.faults().add(rule).ok());
  ASSERT_FALSE(log_->flush().ok());
  settle();
  ASSERT_FALSE(log_->close().ok());

  log_ = store_.open_log();
  ASSERT_EQ(end(), 3);
  lose_power();
  open_again();

  EXPECT_EQ(end(), 3);
}

TEST_F(LogJournal, AFailedJournalIsReplacedByTheLogsOwnSyncs) {
  FaultRule rule;
  rule.on = FaultPoint::kFsync;
  rule.file = "oncelog.journal";
  ASSERT_TRUE(store_.faults().add(rule).ok());

  must_append(*log_, make_batch({}));
  must_append(*log_, make_batch({}));
  settle();

  EXPECT_FALSE(store_.disk().read_file(kJournal).ok());
  ASSERT_TRUE(log_->truncate(2).ok());
  lose_power();
  open_again();
  EXPECT_EQ(end(), 2);
}

TEST_F(LogJournal, ARejectedAppendThatBypassedTheJournalDoesNotReturn) {
  must_append(*log_, make_batch({}));
  FaultRule rule;
  rule.on = FaultPoint::kWrite;
  rule.nth = 2;  // after the tail
  rule.file = "*.log";
  rule.sys_errno = ENOSPC;
  ASSERT_TRUE(store_.faults().add(rule).ok());
  ASSERT_EQ(refusal(*log_, make_batch({.value = std::string(70'000, 'x')})), ErrorCode::kDiskFull);
  ASSERT_EQ(must_append(*log_, make_batch({.value = "after"})), 2);

  lose_power();
  open_again();

  EXPECT_EQ(end(), 3);
}

TEST_F(LogJournal, ALargeBatchIsSyncedInItsOwnFile) {
  must_append(*log_, make_batch({}));
  must_append(*log_, make_batch({.value = std::string(70'000, 'x')}));
  const std::int64_t size = log_->state()->segments.back().size;

  lose_power();

  EXPECT_EQ(store_.disk().read_file(store_.file(0, ".log"))->size(),
            static_cast<std::size_t>(size));
  open_again();
  EXPECT_EQ(end(), 3);
}

TEST_F(LogJournal, ADeletedLogIsNotBroughtBackIntoOneOfItsName) {
  must_append(*log_, make_batch({}));
  ASSERT_TRUE(store_.store().delete_log({"t", 0}).ok());
  log_ = store_.open_log();
  must_append(*log_, make_batch({.value = "new"}));

  lose_power();
  open_again();

  EXPECT_EQ(end(), 1);
}

TEST_F(LogJournal, SurvivesAPowerCutAtAnyPointOfARoll) {
  for (int i = 0; i < 3; ++i)
    must_append(*log_, make_batch({}));
  std::vector<std::shared_ptr<SimDisk>> disks;
  store_.io().on_operation([&](const SimOperation&) { disks.push_back(store_.disk().clone()); });
  ASSERT_TRUE(log_->roll().ok());
  must_append(*log_, make_batch({}));
  store_.io().on_operation(nullptr);
  for (std::size_t i = 0; i < disks.size(); ++i) {
    SCOPED_TRACE(i);
    disks[i]->power_cut(PowerCut::kSubset, i);
    SimStore crashed(disks[i]);
    crashed.open();
    const std::shared_ptr<Log> log = crashed.open_log();
    EXPECT_GE(log->offsets().log_end, 4);
    EXPECT_EQ(log->recovery_report().damage.size(), 0U);
  }
}

}  // namespace
}  // namespace oncelog::testing
