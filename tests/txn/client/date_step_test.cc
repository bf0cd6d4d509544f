// A live producer's transaction while the date steps by the parameter, in milliseconds.
#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing::date_step_test {
namespace {

class DateStep : public BackendFixture, public ::testing::WithParamInterface<std::int64_t> {
 protected:
  void SetUp() override {
    ASSERT_OK(reopen({{"out", 1, {{"message.timestamp.before.max.ms", "3600000"}}}}));
    producer_ = open_producer();
    ASSERT_OK(producer_->begin());
    ASSERT_OK(producer_->send_to("out", {.value = "a"}));
  }
  /// Returns the new date.
  TimestampMs step() {
    SimClock& time = machine_.io().clock();
    time.set_wall_ms(time.wall_ms() + GetParam());
    return time.wall_ms();
  }
};
INSTANTIATE_TEST_SUITE_P(EitherWay, DateStep, ::testing::Values(-7'200'000, 7'200'000));

TEST_P(DateStep, FailsNoRecordThatTheProducerHasStamped) {
  step();
  ASSERT_OK(producer_->commit());
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send_to("out", {.value = "b"}));
  ASSERT_OK(producer_->send_to("out", {.timestamp_ms = step(), .value = "c"}));
  ASSERT_OK(producer_->flush());
  ASSERT_OK(producer_->commit());
  ASSERT_OK(log({"out", 0})->flush());
  EXPECT_EQ(committed(backend_, "out"), "abc");
}

TEST_P(DateStep, LeavesTheCallersTimestampsChecked) {
  ASSERT_OK(producer_->send_to("out", {.timestamp_ms = step() - GetParam()}));
  EXPECT_EQ(producer_->flush().error().code, ErrorCode::kInvalidTimestamp);
}

TEST_P(DateStep, DoesNotMoveTheTimeout) {
  ASSERT_OK(producer_->flush());
  step();
  machine_.io().clock().advance_ms(59'000);
  EXPECT_EQ(backend_.coordinator->abort_timed_out().value(), 0U);
  machine_.io().clock().advance_ms(2'000);
  ASSERT_OK(backend_.coordinator->abort_timed_out());
  EXPECT_FALSE(producer_->commit().ok());
}

}  // namespace
}  // namespace oncelog::testing::date_step_test
