// A lack of descriptors or memory at any step of a log's operations is retried or fails that call.
#include <cerrno>
#include <cstdint>
#include <functional>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/io/os_error.h"
#include "storage/writer/segment_writer.h"
#include "tests/support/commit_strategy.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

/// A store with periodic work, and a log of offsets 0 to 5 in three segments.
class ShortageRig {
 public:
  explicit ShortageRig(bool journal = false, std::vector<std::string> data_dirs = {"data"})
      : journal_(journal), data_dirs_(std::move(data_dirs)) {
    open();
    EXPECT_TRUE(log_->assign_leader_epoch(1).ok());
    for (const char* key : {"a", "b", "a", "c", "d", "e"}) {
      const Offset offset = put(*log_, key, "value");
      if (offset == 1 || offset == 3) {
        EXPECT_TRUE(log_->roll().ok());
      }
    }
    run_for(10);
  }

  Log& log() { return *log_; }
  Store& store() { return *store_; }
  FaultPlan& faults() { return *faults_; }
  bool exists(const std::string& name) { return io_->files().stat("data/t-0/" + name).ok(); }

  void inject(FaultPoint point, int sys_errno, std::int64_t nth = 1, std::int64_t times = -1) {
    EXPECT_TRUE(
        faults_->add({.on = point, .nth = nth, .times = times, .sys_errno = sys_errno}).ok());
  }
  void exhaust_descriptors() {
    for (const FaultPoint point :
         {FaultPoint::kCreate, FaultPoint::kOpen, FaultPoint::kList, FaultPoint::kFsyncDir})
      inject(point, EMFILE);
  }
  /// In simulated time.
  void run_for(std::int64_t ms) {
    const std::int64_t end_ns = io_->clock().monotonic_ns() + ms * 1'000'000;
    while (io_->clock().monotonic_ns() < end_ns)
      store_->poll(10'000'000);
  }
  void open_log() {
    LogOptions options = compacted_options();
    options.cleanup_delete = true;
    options.retention_ms = -1;
    log_ = store_->open_log({"t", 0}, options).value();
  }
  void lose_power() {
    disk_->power_cut(PowerCut::kNoneKept, 1);
    log_.reset();
    store_.reset();
    open();
  }
  std::vector<std::string> events(StoreEvent::Kind kind) {
    run_for(1);
    std::vector<std::string> messages;
    for (const StoreEvent& event : events_) {
      if (event.kind == kind) messages.push_back(event.message);
    }
    return messages;
  }

 private:
  void open() {
    io_ = std::make_shared<SimIo>(disk_, SimOptions{});
    StoreOptions options;
    options.compaction_interval_ms = 0;
    options.data_dirs = data_dirs_;
    options.io = std::make_shared<FaultIo>(io_, faults_);
    options.driver = Driver::kCaller;
    options.reserve_bytes = 0;
    options.listener = [this](const StoreEvent& event) { events_.push_back(event); };
    if (journal_) test::use_small_journal(options);
    store_ = Store::open(options).value();
    open_log();
  }

  bool journal_;
  std::vector<std::string> data_dirs_;
  std::vector<StoreEvent> events_;
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::shared_ptr<SimIo> io_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
};

struct ShortageCase {
  std::string name;
  std::function<Status(Log&)> call;
  Offsets expected;  ///< once the call has succeeded
  LeaderEpoch epoch = 1;
  bool journal = false;
  friend std::ostream& operator<<(std::ostream& out, const ShortageCase& one) {
    return out << one.name;
  }
};

std::vector<ShortageCase> shortage_cases() {
  const Offsets all{0, 1, 2, 3, 4, 5};
  const auto append = [](Log& log) {
    return log.append(make_keyed({{"f", std::string(1'900, 'x')}})).status();
  };
  const auto retain = [](Log& log) -> Status {
    ONCELOG_TRY(log.delete_records(4).status());
    return log.apply_retention().status();
  };
  const auto truncate = [](Log& log) { return log.truncate(3); };
  return {
      {"Roll", [](Log& log) { return log.roll().status(); }, all},
      {"AppendThatRolls", append, {0, 1, 2, 3, 4, 5, 6}},
      {"AppendThatRollsWithJournal", append, {0, 1, 2, 3, 4, 5, 6}, 1, true},
      {"LeaderEpoch", [](Log& log) { return log.assign_leader_epoch(2); }, all, 2},
      {"Truncate", truncate, {0, 1, 2}},
      {"TruncateWithJournal", truncate, {0, 1, 2}, 1, true},
      {"TruncateFully", [](Log& log) { return log.truncate_fully(20); }, {}, kNoLeaderEpoch},
      {"Retention", retain, {4, 5}},
      {"Compaction", [](Log& log) { return log.compact().status(); }, {1, 2, 3, 4, 5}},
      {"Close", [](Log& log) { return log.close(); }, all},
  };
}

class LogShortageSweep : public ::testing::TestWithParam<ShortageCase> {
 protected:
  /// Fails the n-th operation of a kind, for every n: once, and until the call has returned.
  /// Returns the number of such operations.
  static int sweep(FaultPoint point, int sys_errno) {
    for (int nth = 1;; ++nth) {
      for (const int times : {1, -1}) {
        SCOPED_TRACE(std::string(to_string(point)) + " " + std::to_string(nth) + ", times " +
                     std::to_string(times));
        ShortageRig rig(GetParam().journal);
        rig.inject(point, sys_errno, nth, times);
        const Status status = GetParam().call(rig.log());
        rig.run_for(800);
        if (rig.faults().hits() == 0 || HasFailure()) return nth - 1;
        if (!status.ok()) {
          EXPECT_EQ(status.error().sys_errno, sys_errno) << to_string(status.error());
        }
        rig.faults().clear();
        expect_resumed(rig, status);
      }
    }
  }

 private:
  static void expect_resumed(ShortageRig& rig, Status status) {
    rig.run_for(1'000);
    if (!status.ok()) status = GetParam().call(rig.log());
    ASSERT_TRUE(status.ok()) << to_string(status.error());
    if (GetParam().name == "Close") rig.open_log();
    Offsets expected = GetParam().expected;
    expected.push_back(put(rig.log(), "last", "value"));
    EXPECT_EQ(offsets_of(contents_of(rig.log())), expected);
    EXPECT_EQ(rig.events(StoreEvent::Kind::kFailed), std::vector<std::string>{});
    rig.lose_power();
    EXPECT_EQ(offsets_of(contents_of(rig.log())), expected);
    EXPECT_EQ(rig.log().leader_epoch(), GetParam().epoch);
  }
};

TEST_P(LogShortageSweep, ResumesAfterALackOfDescriptors) {
  EXPECT_GT(sweep(FaultPoint::kCreate, EMFILE), 0);
  EXPECT_GT(sweep(FaultPoint::kFsyncDir, EMFILE), 0);
  sweep(FaultPoint::kOpen, ENFILE);
  sweep(FaultPoint::kList, EMFILE);
}

TEST_P(LogShortageSweep, ResumesAfterALackOfMemory) {
  EXPECT_GT(sweep(FaultPoint::kRename, ENOMEM), 0);
  for (const FaultPoint point : {FaultPoint::kWrite, FaultPoint::kRead, FaultPoint::kUnlink,
                                 FaultPoint::kTruncate, FaultPoint::kStat})
    sweep(point, ENOMEM);
}

INSTANTIATE_TEST_SUITE_P(Operations, LogShortageSweep, ::testing::ValuesIn(shortage_cases()),
                         ::testing::PrintToStringParamName());

TEST(LogShortage, ResumesWhereverAMoveCannotOpenADirectory) {
  int nth = 1;
  for (;; ++nth) {
    SCOPED_TRACE(nth);
    ShortageRig rig(false, {"data", "other"});
    rig.inject(FaultPoint::kFsyncDir, EMFILE, nth);
    static_cast<void>(rig.store().move_log({"t", 0}, "other"));
    if (rig.faults().hits() == 0) break;

    rig.faults().clear();
    put(rig.log(), "k", "v");
    rig.lose_power();

    ASSERT_EQ(offsets_of(contents_of(rig.log())), (Offsets{0, 1, 2, 3, 4, 5, 6}));
  }
  EXPECT_GT(nth, 3);
}

TEST(LogShortage, ABriefShortageDoesNotFailARoll) {
  ShortageRig rig;
  rig.inject(FaultPoint::kCreate, EMFILE, 1, 3);

  EXPECT_TRUE(rig.log().roll().ok());
  EXPECT_EQ(rig.faults().hits(), 3);
}

TEST(LogShortage, AnInterruptedTruncationCompletesWithoutAnotherCall) {
  ShortageRig rig;
  rig.exhaust_descriptors();
  ASSERT_FALSE(rig.log().truncate(3).ok());
  ASSERT_TRUE(rig.exists("00000000000000000004.log"));

  rig.faults().clear();
  rig.run_for(1'000);

  EXPECT_FALSE(rig.exists("00000000000000000004.log"));
  EXPECT_EQ(offsets_of(contents_of(rig.log())), (Offsets{0, 1, 2}));
}

TEST(LogShortage, ASealedSegmentGetsItsIndexesWithoutAnotherCall) {
  ShortageRig rig;
  rig.inject(FaultPoint::kCreate, EMFILE, 2);
  ASSERT_TRUE(rig.log().roll().ok());
  rig.run_for(1'000);
  ASSERT_FALSE(rig.exists("00000000000000000004.index"));

  rig.faults().clear();
  rig.run_for(1'000);

  EXPECT_TRUE(rig.exists("00000000000000000004.index"));
}

TEST(LogShortage, ASuspendedLogClosesCleanly) {
  ShortageRig rig;
  rig.exhaust_descriptors();
  ASSERT_FALSE(rig.log().assign_leader_epoch(2).ok());
  ASSERT_FALSE(rig.log().assign_leader_epoch(2).ok());
  put(rig.log(), "k", "v");
  ASSERT_FALSE(rig.log().roll().ok());
  ASSERT_FALSE(rig.log().flush().ok());

  rig.faults().clear();

  EXPECT_TRUE(rig.log().close().ok());
  rig.open_log();
  EXPECT_EQ(rig.log().leader_epoch(), 2);
}

TEST(LogShortage, AFailedSyncIsFatalWhateverItsErrno) {
  for (const int sys_errno : {ENOMEM, EMFILE}) {
    ShortageRig rig;
    rig.inject(FaultPoint::kFsync, sys_errno, 1, 1);

    EXPECT_EQ(refusal(rig.log(), make_keyed({{"k", "v"}})), ErrorCode::kIo);
    rig.run_for(1'000);
    EXPECT_EQ(refusal(rig.log(), make_keyed({{"k", "v"}})), ErrorCode::kIo);
  }
}

TEST(LogShortage, AReloadKeepsALeaderEpochThatHasNoBatchYet) {
  for (const int sys_errno : {EMFILE, ENOSPC}) {
    ShortageRig rig;
    ASSERT_TRUE(rig.log().assign_leader_epoch(2).ok());
    rig.inject(FaultPoint::kCreate, sys_errno);
    ASSERT_FALSE(rig.log().roll().ok());

    rig.faults().clear();
    rig.run_for(3'000);
    put(rig.log(), "k", "v");

    EXPECT_EQ(headers_of(rig.log()).back().leader_epoch, 2);
  }
}

TEST(LogShortage, AFailedSyncOfATruncationIsFatal) {
  ShortageRig rig;
  ASSERT_TRUE(
      rig.faults().add({.on = FaultPoint::kFsync, .file = "*.log", .sys_errno = ENOMEM}).ok());

  EXPECT_FALSE(rig.log().truncate(3).ok());
  rig.run_for(1'000);
  EXPECT_EQ(refusal(rig.log(), make_keyed({{"k", "v"}})), ErrorCode::kIo);
}

TEST(LogShortage, TheWriterReportsASyncThatFailsAfterTheShortage) {
  struct Recorder final : SegmentWriter::Owner {
    void on_writes_done(bool /*staged*/) override {}
    std::shared_ptr<TailFile> on_roll_staged(Offset /*base*/) override { return nullptr; }
    void write_behind(std::function<Status()> write, std::function<void(Status)> done) override {
      done(write());
    }
    void on_progress() override {}
    void on_roll_needed(Offset /*base*/) override {}
    void on_writer_failed(const Error& error) override { errnos.push_back(error.sys_errno); }
    std::vector<int> errnos;
  } owner;
  std::function<void(IoCompletion &&)> pending;
  const auto complete = [&](const Status& status) {
    IoCompletion completion;
    completion.status = status;
    std::exchange(pending, nullptr)(std::move(completion));
  };
  SegmentWriter::Options options;
  options.is_durable = false;
  DeviceCostMeter meter;
  CommitPipeline pipeline({[](CommitPipeline::Start) {}, nullptr, nullptr}, meter);
  SegmentWriter writer(owner, pipeline,
                       [&](const IoRequest&, auto done) { pending = std::move(done); }, nullptr,
                       options, {});
  QueuedWrite write{.end = 1, .wants_commit = false, .bytes = make_batch({})};
  writer.enqueue_write(write);
  writer.enqueue_roll(1, RollMode::kNow);
  pipeline.run_round();
  complete({});  // the write; the roll and the old segment's sync start together

  writer.roll_done(os_error(EMFILE, "cannot open", "new"));
  complete(os_error(ENOMEM, "cannot sync", "old"));

  EXPECT_EQ(owner.errnos, (std::vector<int>{EMFILE, EIO}));
}

TEST(LogShortage, ARetriedDeletionIsReportedOnce) {
  ShortageRig rig;
  const LogState before = rig.log().state().value();
  ASSERT_TRUE(rig.log().delete_records(5).ok());
  ASSERT_TRUE(
      rig.faults().add({.on = FaultPoint::kRename, .file = "*.log", .sys_errno = ENOMEM}).ok());

  ASSERT_TRUE(rig.log().apply_retention().ok());

  const std::string bytes = std::to_string(before.segments[0].size + before.segments[1].size);
  EXPECT_EQ(rig.events(StoreEvent::Kind::kSegmentsDeleted),
            std::vector<std::string>{
                "deleted 2 segments (offsets 0 to 3, " + bytes +
                " bytes); log start offset is 5, retention.ms=-1, retention.bytes=-1"});
}

TEST(SuspendedLog, ResumesForACompactionWithoutTimersOrAppends) {
  LogOptions options;
  options.cleanup_compact = true;
  SimStore store;
  const auto log = store.open_log(options);
  put(*log, "k", "v");
  for (const FaultPoint point : {FaultPoint::kCreate, FaultPoint::kOpen})
    ASSERT_TRUE(store.faults().add({.on = point, .times = -1, .sys_errno = EMFILE}).ok());
  ASSERT_FALSE(log->roll().ok());
  ASSERT_FALSE(log->flush().ok());
  EXPECT_EQ(log->compact().error().sys_errno, EMFILE);

  store.faults().clear();

  EXPECT_TRUE(log->compact().ok());
}

}  // namespace
}  // namespace oncelog::testing
