// A lack of descriptors or memory fails single calls, never a data directory or its journal.
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>

#include "tests/txn/store/faulty_store.h"

namespace oncelog::testing {
namespace {

class StoreShortage : public FaultyStore {
 protected:
  void exhaust_descriptors(int sys_errno = EMFILE) {
    for (const FaultPoint point :
         {FaultPoint::kOpen, FaultPoint::kCreate, FaultPoint::kList, FaultPoint::kFsyncDir})
      inject(point, "*", sys_errno);
  }
  void end_shortage() {
    const std::int64_t hits = faults_->hits();
    EXPECT_GT(hits, 0);
    faults_->clear();
    pass_ms(2000);
    EXPECT_EQ(events(Kind::kDirectoryFailed) + events(Kind::kJournalFailed), 0);
  }
  bool commits_through_journal(Log& log) {
    bool is_synced = false;
    io_->on_operation([&](const SimOperation& operation) {
      is_synced |= operation.kind == SimOperationKind::kSync && operation.path == kJournal;
    });
    must_append(log, make_batch({}));
    io_->on_operation(nullptr);
    return is_synced;
  }
  void open_with_journal() {
    options_.commit = CommitStrategy::kSharedJournal;
    open();
  }
  static constexpr const char* kJournal = "one/oncelog.journal";
};

TEST_F(StoreShortage, DoesNotFailADirectoryWhoseCheckpointsCannotBeWritten) {
  for (const int sys_errno : {EMFILE, ENFILE, ENOMEM}) {
    start_with_empty_disk();
    const std::shared_ptr<Log> log = log_with("t", 3);
    exhaust_descriptors(sys_errno);
    EXPECT_FALSE(log->delete_records(1).ok());
    pass_ms(10'000);

    end_shortage();

    EXPECT_EQ(store_->data_dirs().at(0).state, DataDirSummary::State::kUsable);
    EXPECT_EQ(must_append(*log, make_batch({})), 3);
  }
}

TEST_F(StoreShortage, FailsTheStartupInsteadOfTakingADirectoryOrLogOffline) {
  options_.data_dirs = {"one", "two"};
  open_with_journal();
  pass_ms(50);
  log_with("t", 3);
  for (const char* file : {"one/.lock", kJournal, "one/t-0/*.log"}) {
    lose_power();
    inject(FaultPoint::kOpen, file, EMFILE);

    EXPECT_EQ(try_open().error().sys_errno, EMFILE) << file;
  }
  faults_->clear();
  open();
  EXPECT_EQ(records_in("t"), 3U);
}

TEST_F(StoreShortage, DelaysTheCreationOfTheJournalAndTheRemovalOfAReplayedOne) {
  for (int run = 0; run < 2; ++run) {
    open_with_journal();
    exhaust_descriptors();
    pass_ms(2000);

    end_shortage();

    EXPECT_TRUE(commits_through_journal(*log_with("t")));
    lose_power();
  }
}

TEST_F(StoreShortage, DelaysTheGrowthOfTheJournal) {
  options_.journal_bytes_max = 2 << 20;
  open_with_journal();
  pass_ms(50);
  inject(FaultPoint::kOpen, kJournal, EMFILE);
  const std::shared_ptr<Log> log = log_with("t", 150);
  pass_ms(100);
  ASSERT_EQ(disk_->read_file(kJournal)->size(), 1U << 20);

  faults_->clear();
  pass_ms(100);
  EXPECT_TRUE(commits_through_journal(*log));
  for (int i = 0; i < 600; ++i)  // the ring grows when half of it is used without wrapping
    must_append(*log, make_batch({}));
  pass_ms(100);

  EXPECT_EQ(disk_->read_file(kJournal)->size(), 2U << 20);
}

TEST_F(StoreShortage, ReplacesAJournalWhoseWriteRanOutOfMemory) {
  open_with_journal();
  pass_ms(50);
  const std::shared_ptr<Log> log = log_with("t", 3);
  inject(FaultPoint::kWrite, kJournal, ENOMEM);
  EXPECT_FALSE(commits_through_journal(*log));

  end_shortage();

  EXPECT_TRUE(commits_through_journal(*log));
  lose_power();
  open();
  EXPECT_EQ(records_in("t"), 5U);
}

// The second attempt used to choose another directory, and the store then refused to start.
TEST_F(StoreShortage, LeavesNoSecondDirectoryWhenACreationIsRepeated) {
  options_.data_dirs = {"one", "two"};
  open();
  inject(FaultPoint::kCreate, "one/*-delete/*", EMFILE);
  ASSERT_FALSE(store_->open_log({"t", 0}, {}).ok());
  EXPECT_TRUE(store_->logs().empty());
  end_shortage();
  log_with("other");

  EXPECT_EQ(log_with("t", 2)->directory(), "two/t-0");

  lose_power();
  ASSERT_NO_FATAL_FAILURE(open());
  EXPECT_EQ(records_in("t"), 2U);
}

TEST_F(StoreShortage, CompletesADeletionWhenItIsRepeated) {
  open_with_journal();
  pass_ms(50);
  log_with("t", 3);
  exhaust_descriptors();
  ASSERT_EQ(store_->delete_log({"t", 0}).error().sys_errno, EMFILE);
  end_shortage();

  EXPECT_EQ(store_->delete_log({"t", 0}).error().code, ErrorCode::kNotFound);

  ASSERT_TRUE(store_->close().ok());
  EXPECT_FALSE(has_file(kJournal));
  for (const std::string& path : disk_->paths())
    EXPECT_FALSE(path.starts_with("one/t-0")) << path;
}

// Without a durable rollback, a crash could make the outdated copy the log.
TEST_F(StoreShortage, RollsAMoveBackBeforeTheLogIsWrittenAgain) {
  options_.data_dirs = {"one", "two"};
  for (std::int64_t run = 0; run < 48; ++run) {
    SCOPED_TRACE(run);
    start_with_empty_disk();
    const std::shared_ptr<Log> log = log_with("t", 3);
    inject(FaultPoint::kFsyncDir, "two", EMFILE, 1 + run % 3);
    ASSERT_FALSE(store_->move_log({"t", 0}, "two").ok());
    if (run % 2 == 0) faults_->clear();
    static_cast<void>(log->close());

    const Result<std::shared_ptr<Log>> again = store_->open_log({"t", 0}, {});
    ASSERT_TRUE(again.ok() || run % 2 == 1);
    if (again.ok()) must_append(**again, make_batch({}));

    lose_power(PowerCut::kSubset);
    open();
    EXPECT_EQ(records_in("t"), again.ok() ? 4U : 3U);
  }
}

}  // namespace
}  // namespace oncelog::testing
