// The order in which tasks run, and what keeps them alive.
#include "txn/log/state/task.h"

#include <gtest/gtest.h>

namespace oncelog::testing {
namespace {

class Tasks : public ::testing::Test {
 protected:
  Task<Result<int>> next_number() {
    const auto local = std::make_shared<int>();
    local_ = local;
    co_return co_await completion<Result<int>>([&](const auto& done) {
      if (is_immediate_) return done(1);
      callback_ = done;
    });
  }
  Task<Result<int>> add_two_numbers() {
    const Result<int> first = co_await next_number();
    ONCELOG_CO_TRY(first.status());
    const Result<int> second = co_await next_number();
    co_return *first + *second;
  }
  void start() {
    const auto owner = std::make_shared<int>();
    owner_ = owner;
    start_task(owner, add_two_numbers(), [this](const Result<int>& sum) { sum_ = sum; });
  }
  void deliver(const Result<int>& number) { std::exchange(callback_, nullptr)(number); }

  bool is_immediate_ = false;
  std::function<void(Result<int>)> callback_;
  std::weak_ptr<int> owner_;
  std::weak_ptr<int> local_;
  std::optional<Result<int>> sum_;
};

TEST_F(Tasks, ContinueInsideTheCallbackAndKeepTheirOwnerUntilTheEnd) {
  start();
  deliver(2);
  EXPECT_FALSE(sum_.has_value());
  EXPECT_FALSE(owner_.expired());
  deliver(3);
  EXPECT_EQ(sum_.value().value(), 5);
  EXPECT_TRUE(owner_.expired());
}

TEST_F(Tasks, DoNotSuspendForACallbackThatRunsAtOnce) {
  is_immediate_ = true;
  start();
  EXPECT_EQ(sum_.value().value(), 2);
}

TEST_F(Tasks, EndAtTheFirstError) {
  start();
  deliver(make_error(ErrorCode::kBusy, "no number"));
  EXPECT_EQ(sum_.value().error().code, ErrorCode::kBusy);
  EXPECT_EQ(callback_, nullptr);
}

TEST_F(Tasks, AreDestroyedWithACallbackThatNeverRan) {
  start();
  ASSERT_FALSE(local_.expired());
  callback_ = nullptr;
  EXPECT_TRUE(local_.expired());
  EXPECT_TRUE(owner_.expired());
  EXPECT_FALSE(sum_.has_value());
}

}  // namespace
}  // namespace oncelog::testing
