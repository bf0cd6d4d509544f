// Long polls end when data arrives, at their timeout, or when they are cancelled.
#include <atomic>
#include <thread>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"

#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

using Outcomes = std::map<int, WaitOutcome>;

class LongPollTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(machine_.start({"/a", "/b"}));
    log_ = machine_.store().open_log({"t", 0}).value();
  }
  WaitId start(int number, Offset offset, std::int64_t timeout_ms) {
    return log_->when(offset, Isolation::kReadUncommitted, timeout_ms,
                      [this, number](const Result<WaitOutcome>& outcome) {
                        ASSERT_OK(outcome);
                        EXPECT_TRUE(ended_.emplace(number, *outcome).second) << "ended twice";
                      });
  }
  Outcomes after_ms(std::int64_t ms) {
    machine_.run_until_idle();
    machine_.io().clock().advance_ms(ms);
    machine_.run_until_idle();
    machine_.run_until_idle();
    return ended_;
  }

  Outcomes ended_;
  SimMachine machine_;
  std::shared_ptr<Log> log_;
};

TEST_F(LongPollTest, EachEndsAtItsOwnTimeout) {
  start(1, 0, 3000);
  start(2, 0, 1000);
  start(3, 0, -1);
  start(4, 0, INT64_MAX);
  EXPECT_EQ(after_ms(900), Outcomes{});
  EXPECT_EQ(after_ms(200), (Outcomes{{2, WaitOutcome::kTimedOut}}));
  EXPECT_EQ(after_ms(2000), (Outcomes{{1, WaitOutcome::kTimedOut}, {2, WaitOutcome::kTimedOut}}));
}

TEST_F(LongPollTest, DataEndsItOnceEvenWithoutTime) {
  const WaitId id = start(1, 0, 1000);
  must_append(*log_, make_batch({}));
  start(2, 0, 0);
  log_->cancel_wait(id);
  EXPECT_EQ(after_ms(2000), (Outcomes{{1, WaitOutcome::kReady}, {2, WaitOutcome::kReady}}));
}

TEST_F(LongPollTest, CancellingEndsOneOrAllButNotThePlainForm) {
  start(1, 0, -1);
  log_->cancel_wait(start(2, 0, 1000));
  bool plain_ended = false;
  log_->when(0, Isolation::kReadUncommitted, [&](const Status&) { plain_ended = true; });
  EXPECT_EQ(after_ms(2000), (Outcomes{{2, WaitOutcome::kCancelled}}));
  log_->cancel_waits();
  EXPECT_EQ(after_ms(0).at(1), WaitOutcome::kCancelled);
  EXPECT_FALSE(plain_ended);
  ASSERT_OK(log_->close());
}

TEST_F(LongPollTest, TheTimeoutSurvivesAMoveToAnotherShard) {
  start(1, 0, 60'000);
  ASSERT_OK(machine_.store().move_log({"t", 0}, log_->directory().starts_with("/a") ? "/b" : "/a"));
  EXPECT_EQ(after_ms(0), Outcomes{});
  EXPECT_EQ(after_ms(60'000), (Outcomes{{1, WaitOutcome::kTimedOut}}));
}

TEST(BlockingWait, EndsByTimeoutCancellationDataOrClose) {
  const test::TempDirectory root;
  const auto store = Store::open({.data_dirs = {root.path("data")}, .background = false}).value();
  const std::shared_ptr<Log> log = store->open_log({"t", 0}).value();
  const auto wait_while = [&](Offset offset, const std::function<void()>& act) {
    std::atomic<bool> ended = false;
    const auto act_until_ended = [&] {
      act();
      return ended.load();
    };
    const std::jthread other([&] { test::eventually(act_until_ended); });
    Result<WaitOutcome> outcome = log->wait(offset, Isolation::kReadCommitted, -1);
    ended = true;
    return outcome;
  };

  EXPECT_EQ(log->wait(0, Isolation::kReadCommitted, 5).value(), WaitOutcome::kTimedOut);
  EXPECT_EQ(wait_while(0, [&] { log->cancel_waits(); }).value(), WaitOutcome::kCancelled);
  EXPECT_EQ(wait_while(0, [&] { must_append(*log, make_batch({})); }).value(), WaitOutcome::kReady);
  EXPECT_ERROR(ErrorCode::kNotOpen, wait_while(1 << 30, [&] { EXPECT_OK(log->close()); }));
}

TEST(BlockingWait, WakeUpEndsOnePollOfAConsumer) {
  const test::TempDirectory root;
  const auto store = Store::open({.data_dirs = {root.path("data")}}).value();
  const std::shared_ptr<Log> log = store->open_log({"t", 0}).value();
  const auto consumer = Consumer::open({.store = store}, {{"t", 0}}).value();

  std::jthread other([&] { consumer->wake_up(); });
  EXPECT_TRUE(consumer->poll(INT64_MAX).value().empty());
  other = std::jthread([&] { must_append(*log, make_batch({})); });
  EXPECT_EQ(consumer->poll(INT64_MAX).value().size(), 1U);
}

}  // namespace
}  // namespace oncelog::testing
