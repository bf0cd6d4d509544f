// Callbacks from `on_queue` that are reused, or that outlive their queue.
#include <atomic>
#include <memory>
#include <thread>

#include <gtest/gtest.h>

#include "oncelog/completion_queue.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

class QueueLifetime : public ::testing::Test {
 protected:
  test::TempDirectory temp_;
  std::shared_ptr<Store> store_ = Store::open({.data_dirs = {temp_.string()}}).value();
  std::shared_ptr<Log> log_ = store_->open_log({"t", 0}).value();
  std::unique_ptr<PolledQueue> queue_ = PolledQueue::create().value();
};

TEST_F(QueueLifetime, ACallbackRunsForEachCallThatItIsPassedTo) {
  int appends = 0;
  int flushes = 0;
  const auto appended = on_queue<Result<AppendResult>>(*queue_, [&](const auto&) { ++appends; });
  const auto flushed = on_queue<Status>(*queue_, [&](const Status&) { ++flushes; });
  for (int i = 0; i < 3; ++i) {
    log_->append(make_batch({}), {}, appended);
    log_->flush(flushed);
  }
  ASSERT_OK(store_->close());
  queue_->poll(0);

  EXPECT_EQ(appends, 3);
  EXPECT_EQ(flushes, 3);
}

TEST_F(QueueLifetime, ACallbackIsDestroyedOnItsQueue) {
  std::atomic<int> destroyed_here = 0;
  const auto watch = [&, here = std::this_thread::get_id()] {
    return std::shared_ptr<void>(nullptr, [&, here](void*) {
      if (std::this_thread::get_id() == here) ++destroyed_here;
    });
  };
  constexpr int kRounds = 20;
  for (int i = 0; i < kRounds; ++i) {
    log_->append(make_batch({}), {},
                 on_queue<Result<AppendResult>>(*queue_, [owned = watch()](const auto&) {}));
    log_->flush(on_queue<Status>(*queue_, [owned = watch()](const Status&) {}));
    for (std::size_t ran = 0; ran < 2;)
      ran += queue_->poll(-1);
  }

  EXPECT_EQ(destroyed_here, 2 * kRounds);
}

TEST_F(QueueLifetime, TheQueueCanBeDestroyedBeforeTheStore) {
  const auto runs = std::make_shared<int>(0);
  log_->when(0, Isolation::kReadCommitted,
             on_queue<Status>(*queue_, [runs](const auto&) { ++*runs; }));
  queue_ = nullptr;
  log_ = nullptr;
  store_ = nullptr;

  EXPECT_EQ(*runs, 0);
  EXPECT_EQ(runs.use_count(), 1);
}

TEST_F(QueueLifetime, ACallbackOfADestroyedQueueCanOwnTheStore) {
  const std::weak_ptr<Store> store = store_;
  const WaitId id = log_->when(
      0, Isolation::kReadCommitted, -1,
      on_queue<Result<WaitOutcome>>(*queue_, [owned = std::move(store_)](const auto&) {}));
  queue_ = nullptr;
  log_->cancel_wait(id);
  log_ = nullptr;

  // The directory is unlocked once the store has shut down.
  EXPECT_TRUE(test::eventually(
      [&] { return store.expired() && Store::open({.data_dirs = {temp_.string()}}).ok(); }));
}

}  // namespace
}  // namespace oncelog::testing
