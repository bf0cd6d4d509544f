// A store's threads neither hide faults from the application nor depend on the threads that call
// it.
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <future>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <sched.h>

#include "oncelog/store.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/log_support.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

std::set<int> list_threads() {
  std::set<int> ids;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task"))
    ids.insert(std::stoi(task.path().filename()));
  return ids;
}

/// Of a thread: its number of CPUs and its nice value.
std::pair<int, int> scheduling_of(int id) {
  cpu_set_t cpus{};
  EXPECT_EQ(::sched_getaffinity(id, sizeof cpus, &cpus), 0);
  return {CPU_COUNT(&cpus), ::getpriority(PRIO_PROCESS, static_cast<id_t>(id))};
}

void pin_and_lower_priority() {
  cpu_set_t one{};
  CPU_SET(static_cast<std::size_t>(::sched_getcpu()), &one);
  ASSERT_EQ(::sched_setaffinity(0, sizeof one, &one), 0);
  ASSERT_EQ(::setpriority(PRIO_PROCESS, 0, 19), 0);
}

class StoreThreads : public ::testing::Test {
 protected:
  void open(Driver driver, IoBackend backend = IoBackend::kAutomatic) {
    store_ = Store::open({.data_dirs = {directory_.string()},
                          .io = make_system_io({.backend = backend}).value(),
                          .driver = driver,
                          .background = false})
                 .value();
    log_ = store_->open_log({"t", 0}).value();
  }

  /// Starts the disk reader, a codec worker, the ordered executor and the one for rolls.
  void start_threads_on_demand() {
    must_append(*log_, make_batch({}));
    ASSERT_OK(log_->roll());
    ASSERT_OK(log_->close());
    log_ = store_->open_log({"t", 0}).value();
    int pending = 3;
    const auto finish_one = [&pending](const auto&) { --pending; };
    FetchBuffer buffer;
    ASSERT_FALSE(log_->fetch_async({}, buffer, finish_one).has_value());
    log_->append(make_batch({.value = std::string(1 << 20, 'x'), .codec = Codec::kZstd}),
                 {.validate_in_background = true}, finish_one);
    store_->create_logs_async({{.name = {"u", 0}}}, finish_one);
    while (pending > 0)
      store_->poll(-1);
  }

  const test::TempDirectory directory_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
};

TEST_F(StoreThreads, BlockEverySignalButThoseOfFaults) {
  open(Driver::kOwnThread);
  std::promise<sigset_t> mask;

  log_->flush([&mask](const Status&) {
    sigset_t blocked{};
    ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    mask.set_value(blocked);
  });

  const sigset_t blocked = mask.get_future().get();
  for (const int fault : {SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP})
    EXPECT_EQ(sigismember(&blocked, fault), 0) << fault;
  for (const int other : {SIGINT, SIGPIPE, SIGTERM, SIGUSR1})
    EXPECT_EQ(sigismember(&blocked, other), 1) << other;
}

TEST_F(StoreThreads, ScrubAndCompactAtThePriorityOfAppends) {
  open(Driver::kOwnThread, IoBackend::kPosix);
  ASSERT_OK(log_->set_options({.cleanup_compact = true}));
  for (int i = 0; i < 3; ++i) {
    RecordBatchBuilder batch;
    batch.add({.timestamp_ms = kNow, .key = "k", .value = "v"});
    must_append(*log_, std::move(batch).finish());
  }
  ASSERT_OK(log_->roll());
  ASSERT_EQ(log_->compact().value().records_written, 1);
  const auto priority_of = [](int id) {
    return std::pair(::sched_getscheduler(id), scheduling_of(id).second);
  };
  std::set<std::pair<int, int>> seen;

  ASSERT_OK(log_->scrub({.on_read = [&](std::int64_t) {
    for (const int id : list_threads())
      seen.insert(priority_of(id));
    return true;
  }}));

  EXPECT_EQ(seen, (std::set<std::pair<int, int>>{priority_of(0)}));
}

TEST_F(StoreThreads, HaveTheAffinityAndPriorityOfTheOpenerWhoeverStartsThem) {
  open(Driver::kCaller, IoBackend::kPosix);  // the kernel's workers of a ring follow the driver
  std::set<int> earlier = list_threads();

  std::thread([&] {
    earlier.insert(::gettid());
    pin_and_lower_priority();
    start_threads_on_demand();
  }).join();

  int started = 0;
  for (const int id : list_threads()) {
    if (earlier.contains(id)) continue;
    ++started;
    EXPECT_EQ(scheduling_of(id), scheduling_of(::gettid()));
  }
  EXPECT_GE(started, 4);
}

TEST_F(StoreThreads, DriveTheShardWhileACallerWaitsForRecords) {
  open(Driver::kOwnThread);
  Shard& shard = StoreCore::of(*store_)->shard();
  std::atomic<bool> has_ended = false;
  std::thread reader([&] {
    for (int i = 0; i < 20; ++i)
      EXPECT_EQ(log_->wait(0, Isolation::kLogEnd, 1).value(), WaitOutcome::kTimedOut);
    has_ended = true;
  });

  while (!has_ended) {
    const auto driver = std::make_shared<std::promise<std::thread::id>>();
    shard.post([driver] { driver->set_value(std::this_thread::get_id()); });
    EXPECT_NE(driver->get_future().get(), reader.get_id());
  }

  reader.join();
}

TEST_F(StoreThreads, AWaitEndsAlthoughACallbackNeedsTheCallersLock) {
  open(Driver::kOwnThread);
  std::mutex mutex;
  std::atomic<bool> is_blocked = false;
  std::unique_lock held(mutex);
  log_->flush([&](const Status&) {
    is_blocked = true;
    const std::lock_guard lock(mutex);
  });
  ASSERT_TRUE(test::eventually([&] { return is_blocked.load(); }));
  log_->append(make_batch({}), {}, nullptr);

  EXPECT_EQ(log_->wait(0, Isolation::kReadCommitted, test::kHangMs).value(), WaitOutcome::kReady);

  held.unlock();
  EXPECT_OK(store_->close());
}

}  // namespace
}  // namespace oncelog::testing
