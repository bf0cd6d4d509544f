// Batch calls, calls from callbacks, deadlines, and syncs that report a full disk.
#include <cerrno>

#include <gtest/gtest.h>

#include "tests/txn/store/faulty_store.h"
#include "tests/txn/store/many_logs.h"

namespace oncelog::testing {
namespace {

class StoreCalls : public FaultyStore {
 protected:
  void SetUp() override { open(); }
};

TEST_F(StoreCalls, ASyncWithoutSpaceTakesTheLogOffline) {
  for (const int number : {ENOSPC, EDQUOT}) {
    start_with_empty_disk();
    const std::shared_ptr<Log> log = log_with("t", 1);
    ASSERT_TRUE(
        faults_->add({.on = FaultPoint::kFsync, .file = "*.log", .sys_errno = number}).ok());

    EXPECT_EQ(refusal(*log, make_batch({})), ErrorCode::kIo);
    pass_ms(2'000);

    EXPECT_EQ(log->append(make_batch({})).error().sys_errno, number);
    EXPECT_TRUE(store_->logs().at(0).failed);
    EXPECT_EQ(events(Kind::kDiskFull, "t"), 0);
  }
}

TEST_F(StoreCalls, ASyncWithoutSpaceDisablesTheJournal) {
  options_.commit = CommitStrategy::kSharedJournal;
  open();
  pass_ms(100);
  const std::shared_ptr<Log> log = log_with("t", 1);
  inject(FaultPoint::kFsync, "oncelog.journal", ENOSPC);

  must_append(*log, make_batch({}));
  store_->poll();

  EXPECT_EQ(events(Kind::kJournalFailed), 1);
  lose_power();
  open();
  EXPECT_EQ(records_in("t"), 2U);
}

TEST_F(StoreCalls, ACheckpointWhoseSyncLacksSpaceCanBeRewritten) {
  const std::shared_ptr<Log> log = log_with("t", 2);
  inject(FaultPoint::kFsync, "*sidecar*", ENOSPC);
  inject(FaultPoint::kFsync, "*log-start*", ENOSPC);

  EXPECT_EQ(log->delete_records(1).error().code, ErrorCode::kDiskFull);

  faults_->clear();
  EXPECT_TRUE(log->delete_records(1).ok());
}

TEST_F(StoreCalls, BatchCallsReportEachLogSeparately) {
  ASSERT_TRUE(log_with("closed", 1)->close().ok());

  const auto created = store_->create_logs({{{"closed", 0}},
                                            {{"new", 0}},
                                            {{"new", 0}},
                                            {{"id", 0}, {}, "short"},
                                            {{"__cluster_metadata", 0}}});
  const std::vector<Status> deleted = store_->delete_logs({{"id", 0}, {"new", 0}});

  EXPECT_EQ(created.at(0).log.error().code, ErrorCode::kAlreadyExists);
  EXPECT_TRUE(created.at(1).log.ok());
  EXPECT_EQ(created.at(2).log.error().code, ErrorCode::kAlreadyExists);
  EXPECT_EQ(created.at(3).log.error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(created.at(4).log.error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(deleted.at(0).error().code, ErrorCode::kNotFound);
  EXPECT_TRUE(deleted.at(1).ok());
  EXPECT_EQ(store_->find_log({"closed", 0}).error().code, ErrorCode::kNotOpen);
  EXPECT_EQ(store_->find_log({"new", 0}).error().code, ErrorCode::kNotFound);
  EXPECT_TRUE(store_->close().ok());
  EXPECT_TRUE(has_file("one/.kafka_cleanshutdown"));
}

TEST_F(StoreCalls, NewLogsAreSpreadOverTheDataDirectories) {
  options_.data_dirs = {"one", "two"};
  open();
  int in_two = 0;

  for (const std::shared_ptr<Log>& log : must_open(store_->create_logs(new_logs(20))))
    in_two += log->directory().starts_with("two/") ? 1 : 0;

  EXPECT_EQ(in_two, 10);
}

TEST_F(StoreCalls, ACallbackFindsALogAndUsesItsAsynchronousCalls) {
  LogOptions options;
  options.visibility = Visibility::kEmbedder;
  options.txn_verification = true;
  const std::shared_ptr<Log> log = store_->open_log({"t", 0}, options).value();
  Offset high_watermark = kNoOffset;
  AppendOptions guarded;

  log->append(make_batch({}), {}, [&](const Result<AppendResult>&) {
    const std::shared_ptr<Log> found = store_->find_log({"t", 0}).value();
    found->set_high_watermark(5, [&](const Result<Offset>& set) { high_watermark = set.value(); });
    found->start_verification(
        7, 0, 0, 1, [&](const Result<VerificationToken>& guard) { guarded.guard = guard.value(); });
  });
  pass_ms(500);

  EXPECT_EQ(high_watermark, 1);
  const BatchSpec batch{.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true};
  EXPECT_EQ(refusal(*log, make_batch(batch)), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(must_append(*log, make_batch(batch), guarded), 1);
}

TEST_F(StoreCalls, ALogWithoutADeadlineResumesItsPeriodicWork) {
  LogOptions options;
  options.durability = Durability::kWritten;
  options.visibility = Visibility::kEmbedder;
  options.file_delete_delay_ms = 20'000;
  const std::shared_ptr<Log> log = store_->open_log({"t", 0}, options).value();
  pass_ms(30'000);

  must_append(*log, make_batch({.count = 3}));
  pass_ms(300);
  EXPECT_EQ(log->offsets().durable_end, 3);

  pass_ms(30'000);
  ASSERT_TRUE(log->set_high_watermark(3).ok());
  pass_ms(6'000);
  const std::vector<std::byte> saved =
      disk_->read_file("one/replication-offset-checkpoint").value();
  EXPECT_EQ(saved.at(saved.size() - 2), std::byte{'3'});

  ASSERT_TRUE(log->roll().ok());
  pass_ms(30'000);
  ASSERT_TRUE(log->delete_records(3).ok());
  pass_ms(20'000);
  EXPECT_TRUE(has_file("one/t-0/00000000000000000000.log.deleted"));
  pass_ms(2'000);
  EXPECT_FALSE(has_file("one/t-0/00000000000000000000.log.deleted"));
}

}  // namespace
}  // namespace oncelog::testing
