// A full disk as a state: what is refused, what goes on, and how it ends.
#include <gtest/gtest.h>

#include "oncelog/presets.h"

#include "storage/base/tick.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/datadir/full_disk_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kPageBytes = 4096;
constexpr ProducerId kProducer = 7;

LogOptions small_segments() {
  LogOptions options;
  options.segment_bytes = 8 << 10;
  options.retention_ms = -1;
  return options;
}

Buffer large() {
  return make_batch({.value = std::string(3000, 'x')});
}

Buffer in_transaction() {
  return make_batch({.producer_id = kProducer, .epoch = 0, .sequence = 0, .transactional = true});
}

/// How many appends the disk had space for.
int append_until_full(Log& log) {
  for (int count = 0; count < 1000; ++count) {
    const Result<AppendResult> result = log.append(large());
    if (result.ok()) continue;
    EXPECT_EQ(result.error().code, ErrorCode::kDiskFull) << to_string(result.error());
    return count;
  }
  ADD_FAILURE() << "the disk does not get full";
  return 0;
}

DataDirSummary directory_of(TimedStore& store) {
  return store.store().data_dirs().front();
}

class FullDisk : public ::testing::Test {
 protected:
  /// An open transaction, some segments, a reserve, and no space.
  void fill() {
    log_ = store_.open_log(small_segments());
    must_append(*log_, in_transaction());
    for (int i = 0; i < 10; ++i)
      must_append(*log_, large());
    store_.pass_ms(5'000);
    ASSERT_EQ(directory_of(store_).reserve_bytes, TimedStore::kReserveBytes);
    store_.fill();
    append_until_full(*log_);
    ASSERT_EQ(directory_of(store_).state, DataDirSummary::State::kFull);
  }
  /// Returns before the tick that would report the space.
  void free_until_usable() {
    store_.free();
    for (int i = 0; i < 100 && directory_of(store_).state == DataDirSummary::State::kFull; ++i)
      store_.pass_ms(kTickMs);
    ASSERT_EQ(directory_of(store_).state, DataDirSummary::State::kUsable);
  }

  TimedStore store_;
  std::shared_ptr<Log> log_;
};

TEST_F(FullDisk, AReserveIsTakenByStoresThatLive) {
  store_.pass_ms(1'000);
  EXPECT_FALSE(store_.disk().read_file("data/oncelog.reserve.1").ok());

  store_.pass_ms(4'000);

  EXPECT_EQ(store_.disk().read_file("data/oncelog.reserve.16")->size(),
            static_cast<std::size_t>(TimedStore::kReserveBytes / 16));
  EXPECT_EQ(directory_of(store_).reserve_bytes, TimedStore::kReserveBytes);
}

TEST_F(FullDisk, AReserveIsNotTakenFromADiskThatHasNoSpaceForIt) {
  store_.fill(TimedStore::kReserveBytes);

  store_.pass_ms(20'000);

  EXPECT_EQ(directory_of(store_).reserve_bytes, 0);
  EXPECT_EQ(directory_of(store_).state, DataDirSummary::State::kUsable);
}

TEST_F(FullDisk, AppendsAreRefusedWithoutAWord) {
  fill();
  ASSERT_TRUE(log_->flush().ok());  // waits for the reload after the failed write
  store_.pass_ms(100);
  EXPECT_GE(store_.events(StoreEvent::Kind::kDiskFull), 1);
  const std::uint64_t operations = store_.io().operation_count();

  for (int i = 0; i < 10; ++i)
    EXPECT_EQ(refusal(*log_, make_batch({})), ErrorCode::kDiskFull);

  EXPECT_EQ(store_.io().operation_count(), operations);
}

TEST_F(FullDisk, TransactionsAreEndedAndRecordsDeleted) {
  fill();
  const Offsets before = read_offsets(*log_, Isolation::kReadUncommitted);
  EXPECT_TRUE(read_offsets(*log_, Isolation::kReadCommitted).empty());

  must_append(*log_, make_marker(kProducer, 0, ControlType::kCommit), as_coordinator());

  EXPECT_EQ(read_offsets(*log_, Isolation::kReadCommitted), before);
  const Result<Offset> start = log_->delete_records(5);
  ASSERT_TRUE(start.ok()) << to_string(start.error());
  const Result<std::size_t> deleted = log_->apply_retention();
  ASSERT_TRUE(deleted.ok()) << to_string(deleted.error());
  EXPECT_GT(*deleted, 0U);
}

// H-099: what a pass would write is not begun, so nothing of it is left.
TEST_F(FullDisk, CompactionWaitsForSpace) {
  fill();
  LogOptions compacted = small_segments();
  compacted.cleanup_compact = true;
  ASSERT_TRUE(log_->set_options(compacted).ok());

  const Result<CompactionResult> pass = log_->compact();

  ASSERT_FALSE(pass.ok());
  EXPECT_EQ(pass.error().code, ErrorCode::kDiskFull);
  for (const std::string& path : store_.disk().paths())
    EXPECT_EQ(path.find(".cleaned"), std::string::npos) << path;
}

TEST_F(FullDisk, AppendsAreTakenAgainWhenThereIsSpace) {
  fill();
  const Offset end = log_->offsets().log_end;

  store_.free();
  store_.pass_ms(3'000);

  EXPECT_EQ(directory_of(store_).state, DataDirSummary::State::kUsable);
  EXPECT_EQ(directory_of(store_).reserve_bytes, TimedStore::kReserveBytes);
  EXPECT_EQ(store_.events(StoreEvent::Kind::kSpaceReturned), 1);
  EXPECT_EQ(must_append(*log_, large()), end);
}

TEST_F(FullDisk, AClosePrintsThatSpaceHasReturnedSinceTheLastTick) {
  store_.open(application_preset("data").listener);
  fill();
  free_until_usable();

  ::testing::internal::CaptureStderr();
  EXPECT_OK(store_.store().close());

  EXPECT_NE(::testing::internal::GetCapturedStderr().find("space_returned"), std::string::npos);
}

TEST_F(FullDisk, ACloseDoesNotNotifyTheProgramsListenerOfThatSpace) {
  fill();
  free_until_usable();

  ASSERT_OK(store_.store().close());

  EXPECT_EQ(store_.events(StoreEvent::Kind::kSpaceReturned), 0);
}

// Files that retention has given up wait for slow readers; on a full disk nobody waits.
TEST_F(FullDisk, WhatRetentionDeletesMakesSpaceAtOnce) {
  log_ = store_.open_log(small_segments());
  for (int i = 0; i < 400; ++i)
    must_append(*log_, large());
  store_.pass_ms(5'000);
  store_.fill();
  append_until_full(*log_);
  const Offset end = log_->offsets().log_end;

  ASSERT_TRUE(log_->delete_records(-1).ok());
  ASSERT_TRUE(log_->apply_retention().ok());
  store_.pass_ms(3'000);

  EXPECT_EQ(must_append(*log_, large()), end);
}

TEST_F(FullDisk, OpensAfterACrashAndEndsTransactions) {  // H-115
  fill();
  const Offsets before = read_offsets(*log_, Isolation::kReadUncommitted);
  log_.reset();

  store_.kill();
  store_.open();
  log_ = store_.open_log(small_segments());

  ASSERT_NE(log_, nullptr);
  EXPECT_EQ(read_offsets(*log_, Isolation::kReadUncommitted), before);
  EXPECT_EQ(refusal(*log_, large()), ErrorCode::kDiskFull);
  must_append(*log_, make_marker(kProducer, 0, ControlType::kAbort), as_coordinator());
  store_.free();
  store_.pass_ms(3'000);
  must_append(*log_, large());
}

TEST_F(FullDisk, ClosesCleanly) {  // H-115
  fill();
  log_.reset();

  const Status closed = store_.store().close();

  EXPECT_TRUE(closed.ok()) << to_string(closed.error());
  EXPECT_TRUE(store_.disk().read_file("data/.kafka_cleanshutdown").ok());
}

TEST_F(FullDisk, TellsItsMetrics) {
  fill();

  const Result<std::string> text = store_.store().metrics_text();

  ASSERT_TRUE(text.ok()) << to_string(text.error());
  EXPECT_NE(text->find("oncelog_directory_full{directory=\"data\"} 1\n"), std::string::npos);
  EXPECT_NE(text->find("oncelog_directory_failed{directory=\"data\"} 0\n"), std::string::npos);
  EXPECT_NE(text->find("oncelog_directory_reserve_bytes{directory=\"data\"} "), std::string::npos);
  EXPECT_NE(text->find("oncelog_damaged_logs 0\n"), std::string::npos);
}

// The disk gets full at each operation in turn: whatever comes then finds its space in the reserve.
TEST(FullDiskSweep, WhateverMeetsTheLastPageGoesOn) {
  for (std::int64_t pages = 0; pages < 40; ++pages) {
    SCOPED_TRACE(std::to_string(pages) + " pages are free");
    TimedStore store;
    std::shared_ptr<Log> log = store.open_log(small_segments());
    must_append(*log, in_transaction());
    for (int i = 0; i < 10; ++i)
      must_append(*log, large());
    store.pass_ms(5'000);
    store.fill(pages * kPageBytes);

    must_append(*log, make_marker(kProducer, 0, ControlType::kCommit), as_coordinator());
    EXPECT_TRUE(log->roll().ok());
    EXPECT_TRUE(log->delete_records(4).ok());
    const Result<std::size_t> deleted = log->apply_retention();
    EXPECT_TRUE(deleted.ok()) << to_string(deleted.error());
    EXPECT_TRUE(log->truncate(log->offsets().log_end - 1).ok());
    EXPECT_TRUE(log->assign_leader_epoch(3).ok());
    const Offset end = log->offsets().log_end;
    EXPECT_TRUE(store.store().checkpoint().ok());
    log.reset();
    const Status closed = store.store().close();
    EXPECT_TRUE(closed.ok()) << to_string(closed.error());
    store.open();
    log = store.open_log(small_segments());
    ASSERT_NE(log, nullptr);
    EXPECT_EQ(log->offsets().log_end, end);
    EXPECT_EQ(log->offsets().log_start, 4);
    if (::testing::Test::HasFailure()) return;
  }
}

// Power goes at each operation of what works on a full disk, and the disk stays full: the next
// process opens the log all the same, and finds what was answered.
TEST(FullDiskSweep, APowerCutOnAFullDiskIsSurvivedThere) {
  bool finished = false;
  for (std::uint64_t nth = 1; !finished; ++nth) {
    SCOPED_TRACE("operation " + std::to_string(nth));
    TimedStore store;
    std::shared_ptr<Log> log = store.open_log(small_segments());
    must_append(*log, in_transaction());
    for (int i = 0; i < 10; ++i)
      must_append(*log, large());
    store.pass_ms(5'000);
    store.fill();
    append_until_full(*log);
    const Offset end = log->offsets().log_end;

    const std::uint64_t crash = store.io().operation_count() + nth;
    store.io().crash_at(crash);
    const bool has_ended =
        log->append(make_marker(kProducer, 0, ControlType::kCommit), as_coordinator()).ok();
    const bool has_deleted = log->delete_records(5).ok();
    static_cast<void>(log->apply_retention());
    static_cast<void>(store.store().close());
    finished = store.io().operation_count() < crash;
    log.reset();
    store.power_cut(nth % 2 == 0 ? PowerCut::kNoneKept : PowerCut::kSubset);

    store.open();
    log = store.open_log(small_segments());
    ASSERT_NE(log, nullptr);
    EXPECT_GE(log->offsets().log_end, has_ended ? end + 1 : end);
    if (has_deleted) {
      EXPECT_EQ(log->offsets().log_start, 5);
    }
    if (has_ended) {
      EXPECT_EQ(log->offsets().last_stable, log->offsets().high_watermark);
    } else {
      must_append(*log, make_marker(kProducer, 0, ControlType::kAbort), as_coordinator());
    }
    if (::testing::Test::HasFailure()) return;
    ASSERT_LT(nth, 2000U);
  }
}

// A consumer that is sent files by the kernel holds the active one. To take a batch back that had
// no space the log copied it, which found no space either.
TEST_F(FullDisk, APageOfAReaderDoesNotKeepTheLogFromGoingOn) {
  LogOptions one_segment;
  log_ = store_.open_log(one_segment);
  for (int i = 0; i < 200; ++i)
    must_append(*log_, large());
  store_.pass_ms(5'000);
  FetchBuffer buffer;
  const Result<FetchPage> page =
      log_->fetch({.bytes_max = 1 << 20, .file_ranges_only = true}, buffer);
  ASSERT_TRUE(page.ok());
  store_.fill();

  append_until_full(*log_);

  must_append(*log_, make_marker(kProducer, 0, ControlType::kCommit), as_coordinator());
}

// One log's file is bad, and all that is beside it can be written: the others go on.
TEST(FailedDisk, ABadFileTakesItsLogDownAlone) {
  TimedStore store;
  const std::shared_ptr<Log> bad = store.open_log({}, "bad");
  const std::shared_ptr<Log> good = store.open_log({}, "good");
  ASSERT_TRUE(
      store.faults().add({.on = FaultPoint::kWrite, .file = "*/bad-0/*", .times = -1}).ok());
  EXPECT_EQ(refusal(*bad, make_batch({})), ErrorCode::kIo);

  store.pass_ms(10'000);

  must_append(*good, make_batch({}));
  EXPECT_EQ(store.store().data_dirs().front().state, DataDirSummary::State::kUsable);
  EXPECT_EQ(store.events(StoreEvent::Kind::kDirectoryFailed), 0);
}

TEST(FailedDisk, ADirectoryTakesOnlyItsLogsDownAndSaysSo) {
  TimedStore store({"bad", "good"});
  std::vector<std::shared_ptr<Log>> logs;
  for (const std::string topic : {"a", "b", "c", "d"})
    logs.push_back(store.open_log({}, topic));
  ASSERT_TRUE(store.faults().add({.on = FaultPoint::kChange, .file = "bad/*", .times = -1}).ok());
  for (const std::shared_ptr<Log>& log : logs) {  // the first one that is used finds out
    if (log->directory().starts_with("bad/")) {
      EXPECT_EQ(refusal(*log, make_batch({})), ErrorCode::kIo);
      break;
    }
  }

  store.pass_ms(10'000);

  int down = 0;
  for (const std::shared_ptr<Log>& log : logs) {
    const bool is_bad = log->directory().starts_with("bad/");
    EXPECT_EQ(log->append(make_batch({})).ok(), !is_bad) << log->directory();
    down += is_bad ? 1 : 0;
  }
  EXPECT_EQ(down, 2);
  for (const LogSummary& log : store.store().logs())
    EXPECT_EQ(log.failed, log.directory.starts_with("bad/")) << log.directory;
  EXPECT_EQ(store.events(StoreEvent::Kind::kDirectoryFailed), 1);
  EXPECT_EQ(store.store().data_dirs()[0].state, DataDirSummary::State::kFailed);
  EXPECT_EQ(store.store().data_dirs()[1].state, DataDirSummary::State::kUsable);
  logs.clear();
  EXPECT_FALSE(store.store().close().ok());
  EXPECT_TRUE(store.disk().read_file("good/.kafka_cleanshutdown").ok());
  EXPECT_FALSE(store.disk().read_file("bad/.kafka_cleanshutdown").ok());
}

TEST(FailedDisk, ALogThatItKeptFromBeingDeletedIsOfflineAndNotAlreadyOpen) {
  TimedStore store({"bad", "good"});
  const std::shared_ptr<Log> log = store.open_log({}, "a");
  ASSERT_TRUE(store.faults().add({.on = FaultPoint::kChange, .file = "bad/*", .times = -1}).ok());
  EXPECT_EQ(refusal(*log, make_batch({})), ErrorCode::kIo);
  store.pass_ms(10'000);

  EXPECT_EQ(store.store().delete_logs({log->name()}).front().error().code, ErrorCode::kIo);

  EXPECT_EQ(store.store().open_log(log->name()).error().code, ErrorCode::kIo);
}

TEST(FailedDisk, AStoreOpensWithoutADirectoryThatCannotBeRead) {
  TimedStore store({"bad", "good"});
  for (const std::string topic : {"a", "b"})
    must_append(*store.open_log({}, topic), make_batch({}));
  ASSERT_TRUE(store.store().close().ok());
  ASSERT_TRUE(store.faults().add({.on = FaultPoint::kAny, .file = "bad*/*", .times = -1}).ok());

  store.open();

  std::vector<LogSummary> logs = store.store().logs();
  ASSERT_EQ(std::erase_if(logs, [](const auto& log) { return !log.directory.starts_with("good"); }),
            1U);
  ASSERT_EQ(logs.size(), 1U);
  must_append(*store.open_log({}, logs.front().name.topic), make_batch({}));
  EXPECT_EQ(store.store().data_dirs().back().path, "bad");
  EXPECT_EQ(store.store().data_dirs().back().state, DataDirSummary::State::kFailed);
  // It may lie there: a new one would be a second log of that name.
  const std::string missing = logs.front().name.topic == "a" ? "b" : "a";
  const auto log = store.store().open_log({missing, 0}, {});
  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().code, ErrorCode::kIo);
}

}  // namespace
}  // namespace oncelog::testing
