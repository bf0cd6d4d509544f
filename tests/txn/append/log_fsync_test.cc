// What a log that was opened again shows, it keeps: also after a sync that failed.
#include <utility>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

// A failed fsync leaves pages that read well, count as clean and are never written. A log that was
// opened again in the same boot served them, and the next power cut took what readers had seen;
// now the unproved tail is written once more before it is served (H-077).
TEST(LogFsync, WhatIsShownAfterAFailedSyncSurvivesThePowerCut) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log();
  ASSERT_TRUE(log->append(make_batch({.count = 1})).ok());
  // An append is a write and a sync.
  store.io().fail_at(store.io().operation_count() + 1, EIO);
  const Result<AppendResult> failed = log->append(make_batch({.count = 1}));
  ASSERT_FALSE(failed.ok());
  EXPECT_EQ(failed.error().code, ErrorCode::kIo);

  log.reset();
  store.kill();
  store.open();
  log = store.open_log();
  const Offset shown = log->offsets().high_watermark;
  log.reset();
  store.power_cut(PowerCut::kNoneKept, 1);
  store.open();
  log = store.open_log();

  EXPECT_EQ(shown, 2);
  EXPECT_EQ(log->offsets().high_watermark, shown);
}

/// What a reopened log shows behind a sync that failed, and what is left of it after the power cut.
/// `removed`, when given, is a file that goes while no process runs.
std::pair<Offset, Offset> shown_and_left(SimStore& store, std::shared_ptr<Log>& log,
                                         const LogOptions& options, const char* removed) {
  EXPECT_TRUE(store.faults().add({.on = FaultPoint::kFsync, .file = "*.log"}).ok());
  EXPECT_EQ(refusal(*log, make_batch({})), ErrorCode::kIo);
  log.reset();
  store.kill();
  if (removed != nullptr) {
    EXPECT_TRUE(store.disk().remove_file(removed).ok());
  }
  store.open();
  log = store.open_log(options);
  const Offset shown = log->offsets().high_watermark;
  log.reset();
  store.power_cut(PowerCut::kNoneKept, 1);
  store.open();
  return {shown, store.open_log(options)->offsets().high_watermark};
}

// Only the bytes behind the sidecar's checkpoint were written again. Without a sidecar there is no
// checkpoint, and nothing was: the log recorded as durable what was only in the page cache, and did
// not open after the power cut. Found by `torture sim`, which removes files that can be derived.
TEST(LogFsync, WhatIsShownAfterAFailedSyncSurvivesWithoutASidecarToo) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log();
  must_append(*log, make_batch({}));

  const auto [shown, left] = shown_and_left(store, log, {}, "data/t-0/oncelog.sidecar");

  EXPECT_EQ(shown, 2);
  EXPECT_EQ(left, shown);
}

// The same, where retention had taken the segment in which the sidecar's checkpoint lies. The
// sidecar was ignored as one of another history, and with it went what it says of the window: the
// sync that had failed was believed. Found by `torture sim` as `read_lost`.
TEST(LogFsync, WhatIsShownAfterAFailedSyncSurvivesRetentionOfTheCheckpoint) {
  LogOptions options;
  options.segment_bytes = 200;  // two batches
  options.retention_ms = -1;
  options.file_delete_delay_ms = 0;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  for (int i = 0; i < 5; ++i)
    must_append(*log, make_batch({}));
  for (int i = 0; i < 20; ++i) {
    store.io().executor().run_pending();
    store.store().poll();
  }
  ASSERT_EQ(log->delete_records(4).value(), 4);
  ASSERT_GE(log->apply_retention().value(), 1U);
  ASSERT_FALSE(store.disk().read_file(store.file(0, ".log")).ok());

  const auto [shown, left] = shown_and_left(store, log, options, nullptr);

  EXPECT_EQ(shown, 6);
  EXPECT_EQ(left, shown);
}

/// One sync fails, the process dies, and then power goes; what was shown in between.
void expect_shown_is_kept_after_a_failed_sync(SimStore& store, std::shared_ptr<Log>& log) {
  store.io().fail_at(store.io().operation_count() + 1, EIO);
  const Result<AppendResult> failed = log->append(make_batch({.count = 1}));
  ASSERT_FALSE(failed.ok());
  ASSERT_EQ(failed.error().code, ErrorCode::kIo);
  log.reset();
  store.kill();
  store.open();
  log = store.open_log();
  const std::vector<Offset> shown = read_offsets(*log, Isolation::kReadUncommitted);
  log.reset();
  store.power_cut(PowerCut::kNoneKept, 1);
  store.open();
  log = store.open_log();
  ASSERT_TRUE(log);

  EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted), shown);
}

// A truncation removed the sidecar and the next one came with a timer. A sync that failed meanwhile
// left a log that looked like a broker's, whose tail is not written again, and what readers and
// later acknowledgements relied on went with the next power cut. Found by `torture sim`; a log now
// goes on after a truncation only when its sidecar is there again.
TEST(LogFsync, WhatIsShownAfterATruncationAndAFailedSyncSurvivesThePowerCut) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log();
  for (int i = 0; i < 3; ++i)
    must_append(*log, make_batch({}));
  ASSERT_TRUE(log->truncate(1).ok());

  expect_shown_is_kept_after_a_failed_sync(store, log);
}

TEST(LogFsync, SoItDoesAfterALogWasStartedAnewElsewhere) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log();
  must_append(*log, make_batch({}));
  ASSERT_TRUE(log->truncate_fully(100).ok());

  expect_shown_is_kept_after_a_failed_sync(store, log);
}

// I11, after every call that takes it away or follows one that did.
TEST(LogSidecar, IsThereWheneverAnAppendMayBeMade) {
  SimStore store;
  const std::string path = "data/t-0/oncelog.sidecar";
  const auto is_there = [&] { return store.disk().read_file(path).ok(); };
  std::shared_ptr<Log> log = store.open_log();
  EXPECT_TRUE(is_there()) << "a new log";
  for (int i = 0; i < 3; ++i)
    must_append(*log, make_batch({.count = 2}));
  ASSERT_TRUE(log->truncate(3).ok());
  EXPECT_TRUE(is_there()) << "cut inside a batch";
  ASSERT_TRUE(log->truncate_fully(50).ok());
  EXPECT_TRUE(is_there()) << "started anew";
  must_append(*log, make_batch({}));
  log = store.kill_and_reopen(log);
  EXPECT_TRUE(is_there()) << "opened again";
  store.io().fail_at(store.io().operation_count(), ENOSPC);
  ASSERT_FALSE(log->append(make_batch({})).ok());
  must_append(*log, make_batch({}));
  EXPECT_TRUE(is_there()) << "loaded anew after the disk was full";
}

TEST(LogSidecar, ARollWhereItEndsIsNoForeignWriter) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log();
  ASSERT_TRUE(log->append(make_batch({.count = 1})).ok());
  ASSERT_TRUE(log->close().ok());
  log = store.open_log();

  ASSERT_TRUE(log->roll().ok());
  ASSERT_TRUE(log->flush().ok());
  ASSERT_TRUE(log->append(make_batch({.count = 1})).ok());
  log.reset();
  store.kill();
  store.open();
  log = store.open_log();

  EXPECT_TRUE(log->recovery_report().sidecar_used);
  for (const std::string& note : log->recovery_report().notes) {
    EXPECT_EQ(note.find("another writer"), std::string::npos) << note;
  }
}

}  // namespace
}  // namespace oncelog::testing
