// Which threads wait for the disk, on the real backends.
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <thread>

#include <gtest/gtest.h>
#include <poll.h>

#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/store/many_logs.h"
#include "txn/shard/blocking_policy.h"
#include "txn/store/store_core.h"

namespace {

/// Stalls the system calls that pass it while it is closed.
struct SyncGate {
  std::atomic<bool> closed{false};
  std::atomic<int> waiting{0};
  std::atomic<int> calls{0};

  void pass() {
    ++calls;
    ++waiting;
    oncelog::test::eventually([this] { return !closed; });
    --waiting;
  }
  int call(long number, int descriptor) {
    pass();
    return static_cast<int>(::syscall(number, descriptor));
  }
};

SyncGate fdatasync_gate;
SyncGate syncfs_gate;

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc uses reserved names
extern "C" int fdatasync(int descriptor) {
  return fdatasync_gate.call(SYS_fdatasync, descriptor);
}

extern "C" ssize_t pwritev2(int descriptor, const iovec* parts, int count, off_t position,
                            int flags) {
  if ((flags & RWF_DSYNC) != 0) fdatasync_gate.pass();
  return ::syscall(SYS_pwritev2, descriptor, parts, count, position, 0L, flags);
}

extern "C" int syncfs(int descriptor) noexcept {
  return syncfs_gate.call(SYS_syncfs, descriptor);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

namespace oncelog::testing {
namespace {

class IoPaths : public ::testing::Test {
 protected:
  IoPaths() {
    options_.data_dirs = {directory_.path("one")};
    options_.background = false;
    options_.reserve_bytes = 0;
  }

  ManyLogs open(const SystemIoOptions& io, Driver driver, const std::vector<NewLog>& logs) {
    if (store_) store_->delete_logs(names_in(*store_));
    store_.reset();
    acknowledged_ = 0;
    options_.io = make_system_io(io).value();
    options_.driver = driver;
    store_ = Store::open(options_).value();
    return must_open(store_->create_logs(logs));
  }
  void start_append(Log& log) {
    log.append(make_batch({}), {}, [this](const Result<AppendResult>& result) {
      acknowledged_ += result.ok() ? 1 : 0;
    });
  }
  bool poll_until(const std::function<bool()>& condition) {
    return test::eventually([&] {
      if (options_.driver == Driver::kCaller) store_->poll(1'000'000);
      return condition();
    });
  }

  test::TempDirectory directory_;
  std::atomic<int> acknowledged_{0};
  StoreOptions options_;
  std::shared_ptr<Store> store_;
};

TEST_F(IoPaths, AnAsynchronousAppendBlocksOnlyTheOwnThreadAndOnlyForItsWrite) {
  for (const IoBackend backend : {IoBackend::kAutomatic, IoBackend::kPosix}) {
    for (const Driver driver : {Driver::kOwnThread, Driver::kCaller}) {
      const ManyLogs logs = open({.backend = backend}, driver, new_logs(1));

      start_append(*logs.at(0));
      ASSERT_TRUE(poll_until([&] { return acknowledged_ == 1; }));

      const StoreMetrics metrics = store_->metrics();
      const auto queued =
          store_->io_description() == "io_uring" ? &IoPathCounts::ring : &IoPathCounts::worker;
      EXPECT_EQ(metrics.syncs.*queued, 1U);
      EXPECT_EQ(metrics.syncs.blocking, 0U);
      EXPECT_EQ(metrics.writes.*queued, driver == Driver::kCaller ? 1U : 0U);
      EXPECT_EQ(metrics.writes.blocking, driver == Driver::kCaller ? 0U : 1U);
    }
  }
}

TEST_F(IoPaths, ALoneBlockingAppendNeedsNoOtherThread) {
  const ManyLogs logs = open({}, Driver::kCaller, new_logs(1));

  must_append(*logs.at(0), make_batch({}));

  EXPECT_EQ(store_->metrics().writes.blocking, 1U);
  EXPECT_NE(store_->metrics_text()->find("{operation=\"sync\",path=\"blocking\"} 1"),
            std::string::npos);
}

TEST_F(IoPaths, SyncsOverlapUpToTheConfiguredConcurrency) {
  for (const int limit : {6, 64}) {
    const ManyLogs logs =
        open({.backend = IoBackend::kPosix, .sync_concurrency = static_cast<std::uint32_t>(limit)},
             Driver::kCaller, new_logs(64));
    fdatasync_gate.closed = true;

    for (const std::shared_ptr<Log>& log : logs)
      start_append(*log);

    EXPECT_TRUE(poll_until(
        [&] { return fdatasync_gate.waiting >= limit && store_->metrics().writes.worker == 64; }));
    EXPECT_EQ(fdatasync_gate.waiting, limit);
    fdatasync_gate.closed = false;
    EXPECT_TRUE(poll_until([&] { return acknowledged_ == 64; }));
  }
}

TEST_F(IoPaths, AppendsTo64LogsTakeOneSequentialFlushOnPosix) {
  const ManyLogs logs = open({.backend = IoBackend::kPosix}, Driver::kOwnThread, new_logs(64));
  const int calls_before = fdatasync_gate.calls;
  fdatasync_gate.closed = true;

  for (const std::shared_ptr<Log>& log : logs)
    start_append(*log);

  EXPECT_TRUE(poll_until([] { return fdatasync_gate.waiting == 64; }));
  EXPECT_EQ(acknowledged_, 0);
  fdatasync_gate.closed = false;
  EXPECT_TRUE(poll_until([&] { return acknowledged_ == 64; }));
  EXPECT_EQ(fdatasync_gate.calls - calls_before, 64);  // none followed the concurrent ones
}

TEST_F(IoPaths, AStalledSyncNeitherDelaysAnotherDiskNorMakesPollSpin) {
  options_.data_dirs.push_back(directory_.path("two"));
  std::vector<NewLog> wanted = new_logs(2);
  wanted.at(1).options.durability = Durability::kWritten;
  const ManyLogs logs = open({.backend = IoBackend::kPosix}, Driver::kCaller, wanted);
  fdatasync_gate.closed = true;
  std::thread stalled([&] { must_append(*logs.at(0), make_batch({})); });
  EXPECT_TRUE(test::eventually([] { return fdatasync_gate.waiting == 1; }));

  const auto begin = std::chrono::steady_clock::now();
  store_->poll(20'000'000);
  EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(20));
  start_append(*logs.at(1));
  EXPECT_TRUE(poll_until([&] { return acknowledged_ == 1; }));

  EXPECT_EQ(fdatasync_gate.waiting, 1);
  fdatasync_gate.closed = false;
  stalled.join();
}

TEST_F(IoPaths, ARollDoesNotWaitForTheCheckpointsOfOtherLogs) {
  const ManyLogs logs = open({}, Driver::kOwnThread, new_logs(20));
  for (const std::shared_ptr<Log>& log : logs)
    must_append(*log, make_batch({}));
  fdatasync_gate.closed = true;  // a roll syncs only its directory; sealing the old segment stalls
  syncfs_gate.closed = true;

  for (const std::shared_ptr<Log>& log : logs)
    EXPECT_EQ(log->roll().value(), 1);

  EXPECT_TRUE(test::eventually([] { return fdatasync_gate.waiting > 0; }));
  const std::string index = logs.at(0)->directory() + "/00000000000000000000.index";
  EXPECT_FALSE(options_.io->files().stat(index).ok());
  fdatasync_gate.closed = false;
  syncfs_gate.closed = false;
  EXPECT_TRUE(store_->close().ok());
  EXPECT_TRUE(options_.io->files().stat(index).ok());
}

TEST_F(IoPaths, CommitsThatStartDuringASlowSyncShareTheJournal) {
  options_.commit = CommitStrategy::kSharedJournal;
  const ManyLogs logs = open({.backend = IoBackend::kPosix}, Driver::kCaller, new_logs(20));
  const Shard& shard = StoreCore::of(*store_)->shard();
  ASSERT_TRUE(poll_until([&] { return !shard.is_busy(); }));  // the journal has been created
  fdatasync_gate.closed = true;

  for (const std::shared_ptr<Log>& log : logs) {
    start_append(*log);
    store_->poll();
    EXPECT_TRUE(poll_until([] { return fdatasync_gate.waiting > 0; }));
  }
  fdatasync_gate.closed = false;

  EXPECT_TRUE(poll_until([&] { return acknowledged_ == 20; }));
  EXPECT_EQ(store_->metrics().syncs.worker, 2U) << "a frame for the first log and one for the rest";
}

TEST_F(IoPaths, TimersWakeAnEventLoop) {
  options_.background = true;
  LogOptions options;
  options.durability = Durability::kWritten;
  for (const IoBackend backend : {IoBackend::kAutomatic, IoBackend::kPosix}) {
    const ManyLogs logs = open({.backend = backend}, Driver::kCaller, new_logs(1, options));

    start_append(*logs.at(0));

    while (logs.at(0)->offsets().durable_end == 0) {
      pollfd handle{store_->native_handle(), POLLIN, 0};
      ASSERT_EQ(::poll(&handle, 1, test::kHangMs), 1);
      store_->poll();
    }
  }
}

TEST(BlockingPolicy, AllowsSyncsOnlyWhileTheyAreFast) {
  BlockingPolicy policy;
  const auto allowed = [&] {
    return policy.allows(DriverKind::kBlockingCaller, IoRequest::Kind::kSync, 1, 1);
  };

  policy.on_sync(10'000'000);
  EXPECT_FALSE(policy.allows(DriverKind::kOwnThread, IoRequest::Kind::kWrite, 1, 1));
  EXPECT_FALSE(allowed());
  for (int i = 0; i < 10; ++i)
    policy.on_sync(100'000);
  EXPECT_TRUE(allowed());
  policy.set_shared();
  EXPECT_FALSE(allowed());
}

}  // namespace
}  // namespace oncelog::testing
