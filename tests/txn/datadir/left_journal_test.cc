// A store that serves while the files are synced into which a left journal was replayed: what a
// power cut, a cut and a failed sync do meanwhile.
#include <cerrno>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/journal/journal_format.h"
#include "tests/txn/compaction/compaction_support.h"
#include "tests/txn/journal_support.h"

namespace oncelog::testing {
namespace {

constexpr const char* kLeftJournal = "data/oncelog.journal";

/// A log with five acknowledged batches, the last of which only a left journal holds.
class LeftJournal : public LogWithJournal {
 protected:
  void SetUp() override {
    LogWithJournal::SetUp();
    for (int i = 0; i < 4; ++i)
      must_append(*log_, make_batch({}));
    lose_power();
    store_.use_journal(false);
  }
  bool is_journal_there() { return store_.disk().read_file(kLeftJournal).ok(); }
  Offsets offsets() const { return read_offsets(*log_, Isolation::kReadUncommitted); }
};

TEST_F(LeftJournal, StaysUntilWhatItHoldsIsSynced) {
  store_.open();
  EXPECT_TRUE(is_journal_there());

  settle();

  EXPECT_FALSE(is_journal_there());
  lose_power();
  store_.open();
  log_ = store_.open_log();
  EXPECT_EQ(offsets(), (Offsets{0, 1, 2, 3, 4}));
}

TEST_F(LeftJournal, IsReplayedAgainWhenThePowerGoesRightAfterTheOpening) {
  for (int i = 0; i < 4; ++i) {
    store_.open();
    ASSERT_TRUE(is_journal_there());
    lose_power();
  }

  store_.open();
  log_ = store_.open_log();

  EXPECT_EQ(offsets(), (Offsets{0, 1, 2, 3, 4}));
}

TEST_F(LeftJournal, IsOutlivedByAStoreThatEndsWithoutAClose) {
  store_.open();
  store_.kill();
  ASSERT_TRUE(is_journal_there());
  store_.open();
  ASSERT_TRUE(store_.store().close().ok());

  EXPECT_FALSE(is_journal_there());
}

TEST_F(LeftJournal, DoesNotBringBackWhatWasTruncatedSince) {
  store_.open();
  log_ = store_.open_log();

  ASSERT_TRUE(log_->truncate(2).ok());

  EXPECT_FALSE(is_journal_there());
  lose_power();
  store_.open();
  log_ = store_.open_log();
  EXPECT_EQ(offsets(), (Offsets{0, 1}));
}

TEST_F(LeftJournal, MakesWayForANewOne) {
  store_.use_journal();
  store_.open();
  log_ = store_.open_log();
  must_append(*log_, make_batch({}));
  settle();
  ASSERT_TRUE(is_journal_there());
  must_append(*log_, make_batch({}));

  lose_power();

  store_.open();
  log_ = store_.open_log();
  EXPECT_EQ(offsets(), (Offsets{0, 1, 2, 3, 4, 5, 6}));
}

// The kernel shows pages that it will never write: they are in the journal, which has to stay.
TEST_F(LeftJournal, StaysWhenAFileCannotBeSynced) {
  FaultRule rule;
  rule.on = FaultPoint::kFsync;
  rule.file = "*.log";
  ASSERT_TRUE(store_.faults().add(rule).ok());
  store_.open();
  settle();
  EXPECT_TRUE(is_journal_there());

  const Status opened = store_.store().open_log({"t", 0}, {}).status();
  ASSERT_FALSE(opened.ok());
  EXPECT_NE(opened.error().message.find("open the store again"), std::string::npos);
  EXPECT_FALSE(store_.store().close().ok());

  EXPECT_FALSE(store_.disk().read_file("data/.kafka_cleanshutdown").ok());
  lose_power();
  store_.open();
  log_ = store_.open_log();
  EXPECT_EQ(offsets(), (Offsets{0, 1, 2, 3, 4}));
}

// Whoever is told first that a file could not be written: the other one has to know as well.
TEST_F(LeftJournal, StaysWhenALogHearsOfAFailedSyncFirst) {
  store_.open();
  FaultRule rule;
  rule.on = FaultPoint::kFsync;
  rule.file = "*.log";
  ASSERT_TRUE(store_.faults().add(rule).ok());
  ASSERT_FALSE(store_.store().open_log({"t", 0}, {}).ok());

  settle();

  EXPECT_TRUE(is_journal_there());
  lose_power();
  store_.open();
  log_ = store_.open_log();
  EXPECT_EQ(offsets(), (Offsets{0, 1, 2, 3, 4}));
}

TEST_F(LeftJournal, LosesNothingToAPowerCutAtAnyPointOfTheFirstWork) {
  store_.open();
  std::size_t acknowledged = 5;
  std::vector<std::size_t> ends;  // what was acknowledged before each operation
  std::vector<std::shared_ptr<SimDisk>> disks;
  store_.io().on_operation([&](const SimOperation&) {
    disks.push_back(store_.disk().clone());
    ends.push_back(acknowledged);
  });
  log_ = store_.open_log();
  for (int i = 0; i < 3; ++i) {
    must_append(*log_, make_batch({}));
    ++acknowledged;
  }
  ASSERT_TRUE(log_->roll().ok());
  must_append(*log_, make_batch({}));
  ++acknowledged;
  settle();
  store_.io().on_operation(nullptr);
  ASSERT_FALSE(is_journal_there());

  for (std::size_t i = 0; i < disks.size(); ++i) {
    SCOPED_TRACE(i);
    disks[i]->power_cut(i % 2 == 0 ? PowerCut::kNoneKept : PowerCut::kSubset, i);
    SimStore crashed(disks[i]);
    const std::shared_ptr<Log> log = crashed.open_log();
    ASSERT_NE(log, nullptr);
    EXPECT_GE(read_offsets(*log, Isolation::kReadUncommitted).size(), ends[i]);
    EXPECT_EQ(log->recovery_report().damage.size(), 0U);
  }
}

TEST_F(LeftJournal, LeavesCompactedSegmentsAsTheyAre) {
  store_.use_journal();
  store_.open();
  std::shared_ptr<Log> table = store_.open_log(compacted_options(), "table");
  settle();
  for (int i = 0; i < 100; ++i)
    put(*table, "key" + std::to_string(i % 7), "value" + std::to_string(i));
  table.reset();
  lose_power();
  store_.open();
  table = store_.open_log(compacted_options(), "table");
  const CompactionResult compacted = must_compact(*table);
  ASSERT_LT(compacted.records_written, compacted.records_read / 2);
  const Contents before = contents_of(*table);
  table.reset();

  lose_power();
  store_.open();

  table = store_.open_log(compacted_options(), "table");
  EXPECT_EQ(contents_of(*table), before);
}

}  // namespace
}  // namespace oncelog::testing
