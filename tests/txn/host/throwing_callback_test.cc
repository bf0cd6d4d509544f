// A callback that throws on the application's thread costs no other call its completion.
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>

#include <gtest/gtest.h>
#include <poll.h>

#include "oncelog/completion_queue.h"
#include "oncelog/producer.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

bool is_readable(int descriptor) {
  pollfd watched{descriptor, POLLIN, 0};
  return ::poll(&watched, 1, 0) == 1;
}

class ThrowingCallback : public ::testing::Test {
 protected:
  /// The first of these callbacks to run throws.
  template <class Outcome>
  std::function<void(Outcome)> callback(Offset number) {
    return [this, number](const Outcome&) {
      ran_.push_back(number);
      if (ran_.size() == 1) throw std::runtime_error("from a callback");
    };
  }
  void append_three() {
    for (Offset i = 0; i < 3; ++i)
      log_->append(make_batch({}), {}, callback<Result<AppendResult>>(i));
  }

  Offsets ran_;
  const test::TempDirectory directory_;
  const std::shared_ptr<Store> store_ =
      Store::open(
          {.data_dirs = {directory_.string()}, .driver = Driver::kCaller, .background = false})
          .value();
  const std::shared_ptr<Log> log_ = store_->open_log({"t", 0}).value();
};

TEST_F(ThrowingCallback, LeavesTheOthersInACompletionQueue) {
  const auto queue = PolledQueue::create().value();
  for (Offset i = 0; i < 3; ++i)
    on_queue(*queue, callback<Status>(i))(Status());

  EXPECT_THROW(queue->poll(0), std::runtime_error);

  EXPECT_TRUE(is_readable(queue->native_handle()));
  EXPECT_EQ(queue->poll(0), 2U);
  EXPECT_EQ(ran_, (Offsets{0, 1, 2}));
}

TEST_F(ThrowingCallback, LeavesTheOthersForTheNextPollOfTheStore) {
  const int handle = store_->native_handle();
  append_three();
  ASSERT_OK(log_->flush());

  EXPECT_THROW(store_->poll(), std::runtime_error);

  EXPECT_TRUE(is_readable(handle));
  store_->poll();
  EXPECT_EQ(ran_, (Offsets{0, 1, 2}));
  EXPECT_OK(store_->close());
}

TEST_F(ThrowingCallback, DoesNotKeepTheStoreFromClosing) {
  append_three();

  EXPECT_THROW(static_cast<void>(store_->close()), std::runtime_error);

  store_->poll();
  EXPECT_EQ(ran_, (Offsets{0, 1, 2}));
  EXPECT_OK(Store::open({.data_dirs = {directory_.string()}}));
}

TEST_F(ThrowingCallback, LetsAProducerReportItsOtherRecordsAndContinue) {
  const Backend backend{store_, TransactionCoordinator::open(store_).value()};
  const auto producer = Producer::open(backend, {.linger_ms = kUnlimited}).value();
  for (Offset i = 0; i < 3; ++i)
    ASSERT_OK(producer->send({"t", 0}, {.value = "v"}, callback<Result<Offset>>(i)));

  EXPECT_THROW(static_cast<void>(producer->flush()), std::runtime_error);

  EXPECT_EQ(ran_, (Offsets{0, 1, 2}));
  ASSERT_OK(producer->send({"t", 0}, {.value = "v"}));
  ASSERT_OK(producer->flush());
  EXPECT_EQ(log_->offsets().log_end, 4);
}

}  // namespace
}  // namespace oncelog::testing
