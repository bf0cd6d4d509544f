// Stores with several shards, on real threads.
#include <array>
#include <atomic>
#include <future>
#include <set>
#include <thread>

#include <gtest/gtest.h>
#include <poll.h>

#include "oncelog/producer.h"

#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/store/many_logs.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

class ShardedThreads : public ::testing::TestWithParam<IoBackend> {
 protected:
  void open(Driver driver) {
    store_ = Store::open({.data_dirs = {directory_.path("a"), directory_.path("b")},
                          .io = make_system_io({.backend = GetParam()}).value(),
                          .driver = driver,
                          .background = driver == Driver::kOwnThread,
                          .retention_interval_ms = 1,
                          .commit = CommitStrategy::kSharedJournal,
                          .journal_bytes_max = 256 << 10,
                          .reserve_bytes = 0,
                          .shards_per_directory = 2})
                 .value();
    LogOptions options;
    options.retention_ms = -1;
    logs_ = must_open(store_->create_logs(new_logs(4, options)));
  }
  void start_appends(int each) {
    for (int i = 0; i < each; ++i) {
      for (const std::shared_ptr<Log>& log : logs_) {
        log->append(make_batch({}), {}, [this](const Result<AppendResult>& result) {
          EXPECT_TRUE(result.ok());
          callback_threads_.insert(std::this_thread::get_id());
          ++answered_;
        });
      }
    }
  }
  /// Commits every other transaction until `stop`, and returns how many it committed.
  std::size_t transact(const Backend& backend, const std::string& id,
                       const std::atomic<bool>& stop) const {
    const auto producer = Producer::open(backend, {.transactional_id = id}).value();
    std::size_t ended = 0;
    for (; ended < 2 || !stop; ++ended) {
      EXPECT_TRUE(producer->begin().ok());
      for (const std::shared_ptr<Log>& log : logs_)
        EXPECT_TRUE(producer->send(log->name(), {.value = "v"}).ok());
      EXPECT_TRUE(producer->flush().ok());
      EXPECT_TRUE((ended % 2 == 1 ? producer->commit() : producer->abort()).ok());
    }
    return ended / 2;
  }

  test::TempDirectory directory_;
  std::set<std::thread::id> callback_threads_;
  std::atomic<int> answered_{0};
  std::shared_ptr<Store> store_;
  ManyLogs logs_;
};

TEST_P(ShardedThreads, CallbacksRunOnOneThreadAndBeforeCloseReturns) {
  open(Driver::kOwnThread);

  start_appends(100);
  ASSERT_TRUE(store_->close().ok());

  EXPECT_EQ(answered_, 400);
  EXPECT_EQ(callback_threads_.size(), 1U);
}

TEST_P(ShardedThreads, OneDescriptorReportsTheCallbacksOfAllShards) {
  open(Driver::kCaller);

  start_appends(100);
  while (answered_ < 400) {
    pollfd handle{store_->native_handle(), POLLIN, 0};
    ASSERT_EQ(::poll(&handle, 1, test::kHangMs), 1);
    store_->poll();
  }

  EXPECT_EQ(callback_threads_, std::set{std::this_thread::get_id()});
}

TEST_P(ShardedThreads, AStalledShardAndExecutorDelayNoOtherLog) {
  open(Driver::kOwnThread);
  Shard& stalled = StoreCore::of(*store_)->find({"t", 0}).open->shard();
  std::promise<void> resume;
  const auto stall = [resumed = resume.get_future().share()] { resumed.wait(); };
  stalled.post([&stalled, stall] {
    for (int i = 0; i < 8; ++i)
      stalled.background(stall, [] {});
    stall();
  });

  start_appends(1);

  EXPECT_TRUE(test::eventually([this] { return answered_ == 3; }));
  EXPECT_TRUE(logs_.at(1)->roll().ok());
  EXPECT_TRUE(logs_.at(1)->truncate(0).ok());
  EXPECT_TRUE(logs_.at(1)->close().ok());
  resume.set_value();
  EXPECT_TRUE(test::eventually([this] { return answered_ == 4; }));
}

TEST_P(ShardedThreads, TransactionsStayAtomicWhileTheirLogsMove) {
  open(Driver::kOwnThread);
  const Backend backend{store_, TransactionCoordinator::open(store_, {.partitions = 2}).value()};
  std::atomic<bool> stop{false};
  auto first = std::async(std::launch::async, [&] { return transact(backend, "x", stop); });
  auto second = std::async(std::launch::async, [&] { return transact(backend, "y", stop); });

  for (const char* const target : {"a", "b", "a", "b"}) {
    for (const TopicPartition& name : names_in(*store_))
      EXPECT_TRUE(store_->move_log(name, directory_.path(target)).ok());
    EXPECT_TRUE(store_->metrics_text().ok());
  }
  stop = true;

  const std::size_t committed = first.get() + second.get();
  for (const std::shared_ptr<Log>& log : logs_)
    EXPECT_EQ(read_offsets(*log, Isolation::kReadCommitted).size(), committed);
}

TEST_P(ShardedThreads, ADroppedStoreAnswersEveryAppend) {
  open(Driver::kOwnThread);
  for (const std::shared_ptr<Log>& log : logs_)
    log->append(make_batch({}), {}, [this](const auto&) { ++answered_; });

  store_.reset();

  EXPECT_EQ(answered_, 4);
  EXPECT_EQ(refusal(*logs_.at(3), make_batch({})), ErrorCode::kNotOpen);
}

TEST_P(ShardedThreads, ACallThatIsStillBetweenShardsAtShutdownGetsItsCallback) {
  auto group =
      ShardGroup::create(make_system_io({.backend = GetParam()}).value(), 2, Driver::kOwnThread)
          .value();
  ASSERT_TRUE(group->start().ok());
  const std::array shards{&group->control(), &group->data_shard(1)};
  const std::function<void(std::size_t)> visit = [&](std::size_t left) {
    if (left == 0) return shards.front()->call_back([this] { ++answered_; });
    shards.at(left % 2)->post([&visit, left] { visit(left - 1); });
  };
  visit(10'000);

  group.reset();

  EXPECT_EQ(answered_, 1);
}

INSTANTIATE_TEST_SUITE_P(Backends, ShardedThreads,
                         ::testing::Values(IoBackend::kAutomatic, IoBackend::kPosix),
                         [](const auto& run) { return run.index == 0 ? "automatic" : "posix"; });

}  // namespace
}  // namespace oncelog::testing
