// One long poll over several logs.
#include <memory>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// The parameter is the number of shards.
class WaitForAny : public ::testing::TestWithParam<std::size_t> {
 protected:
  void SetUp() override {
    machine_.options().shards_per_directory = GetParam();
    ASSERT_OK(machine_.start({"data"}));
    for (std::int32_t partition = 0; partition < 3; ++partition) {
      logs_.push_back(machine_.store().open_log({"t", partition}).value());
      must_append(*logs_.back(), make_batch({}));
    }
  }
  std::vector<WaitPosition> ends() const { return {{logs_[0], 1}, {logs_[1], 1}, {logs_[2], 1}}; }
  WaitTicket start(const std::vector<WaitPosition>& positions, std::int64_t timeout_ms = -1,
                   Isolation isolation = Isolation::kReadCommitted) {
    WaitTicket ticket = machine_.store().when_any(
        positions, isolation, timeout_ms,
        [this](const Result<WaitOutcome>& outcome) { outcomes_.push_back(outcome); });
    machine_.run_until_idle();
    return ticket;
  }
  bool is_waiting() {
    machine_.run_until_idle();
    return outcomes_.empty();
  }
  Result<WaitOutcome> only_outcome() {
    machine_.run_until_idle();
    const auto all = std::exchange(outcomes_, {});
    if (all.size() == 1) return all.front();
    return make_error(ErrorCode::kUnsupported, std::to_string(all.size()) + " outcomes");
  }

  std::vector<Result<WaitOutcome>> outcomes_;
  SimMachine machine_;
  std::vector<std::shared_ptr<Log>> logs_;
};

TEST_P(WaitForAny, EndsOnceWithTheFirstAppend) {
  start(ends());
  EXPECT_TRUE(is_waiting());
  for (const std::size_t index : {2U, 1U, 0U})
    must_append(*logs_[index], make_batch({}));

  EXPECT_EQ(only_outcome().value(), WaitOutcome::kReady);
}

TEST_P(WaitForAny, WakesOnlyTheDuePollsInTheOrderOfTheirCalls) {
  Offsets woken;
  for (const Offset offset : {3, 9, 1, 2}) {
    logs_[0]->when(offset, offset == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted,
                   [&woken, offset](const Status& status) {
                     if (status.ok()) woken.push_back(offset);
                   });
  }

  must_append(*logs_[0], make_batch({7, 0, 0, 3}));
  machine_.run_until_idle();

  EXPECT_EQ(woken, (Offsets{3, 1, 2}));
}

TEST_P(WaitForAny, PrefersAReadableOffsetToATimeoutOfZero) {
  start({{logs_[0], 1}, {logs_[1], 0}}, 0);

  EXPECT_EQ(only_outcome().value(), WaitOutcome::kReady);
}

TEST_P(WaitForAny, FollowsTheIsolationLevel) {
  start(ends());
  must_append(*logs_[1], make_batch({7, 0, 0, 1, true}));
  EXPECT_TRUE(is_waiting());
  must_append(*logs_[1], make_marker(7, 0, ControlType::kCommit), as_coordinator());

  EXPECT_EQ(only_outcome().value(), WaitOutcome::kReady);
}

TEST_P(WaitForAny, TimesOutOnce) {
  start(ends(), 100);
  machine_.io().clock().advance_ms(99);
  EXPECT_TRUE(is_waiting());
  machine_.io().clock().advance_ms(1);

  EXPECT_EQ(only_outcome().value(), WaitOutcome::kTimedOut);
}

TEST_P(WaitForAny, IsCancelledByItsTicket) {
  const WaitTicket ticket = start(ends());
  ticket.cancel();
  ticket.cancel();

  EXPECT_EQ(only_outcome().value(), WaitOutcome::kCancelled);
}

TEST_P(WaitForAny, LeavesNoPollInTheOtherLogs) {
  bool has_ended = false;
  logs_[1]->when(1, Isolation::kReadCommitted, [&](const Status&) { has_ended = true; });
  // More than 10,000 waiting polls would fail the oldest.
  for (int i = 0; i < 101; ++i) {
    std::vector<WaitPosition> positions(100, {logs_[1], 1});
    positions.insert(positions.begin(), {logs_[0], 1});
    start(positions).cancel();
    machine_.run_until_idle();
  }

  EXPECT_FALSE(has_ended);
  logs_[1]->cancel_waits();
  ASSERT_OK(logs_[1]->close());
}

TEST_P(WaitForAny, EndsWhenALogResignsOrHasResigned) {
  start(ends());
  ASSERT_OK(logs_[1]->resign_leadership());
  const Result<WaitOutcome> outcome = only_outcome();
  EXPECT_ERROR(ErrorCode::kNotLeader, outcome);
  EXPECT_TRUE(outcome.error().path.ends_with("t-1"));

  start(ends());
  EXPECT_ERROR(ErrorCode::kNotLeader, only_outcome());
}

TEST_P(WaitForAny, CanWaitOnAFollower) {
  start({{logs_[0], 1}, {logs_[1], 1, true}});
  ASSERT_OK(logs_[1]->resign_leadership());
  EXPECT_TRUE(is_waiting());
  must_append(*logs_[1], numbered(make_batch({}), 1), as_replica());

  EXPECT_EQ(only_outcome().value(), WaitOutcome::kReady);
}

TEST_P(WaitForAny, EndsWhenALogIsTruncatedBelowItsOffset) {
  start(ends());
  ASSERT_OK(logs_[2]->truncate(1));
  EXPECT_TRUE(is_waiting());
  ASSERT_OK(logs_[2]->truncate(0));
  EXPECT_ERROR(ErrorCode::kOffsetOutOfRange, only_outcome());

  start(ends());
  EXPECT_ERROR(ErrorCode::kOffsetOutOfRange, only_outcome());
}

TEST_P(WaitForAny, DoesNotChangeTheWaitOfOneLog) {
  bool has_ended = false;
  logs_[0]->when(1, Isolation::kReadCommitted, [&](const Status&) { has_ended = true; });
  start(ends());
  ASSERT_OK(logs_[0]->resign_leadership());
  ASSERT_OK(logs_[0]->truncate(0));
  machine_.run_until_idle();

  EXPECT_FALSE(has_ended);
  ASSERT_OK(logs_[0]->close());
}

TEST_P(WaitForAny, EndsWhenALogIsDeletedOrTheStoreCloses) {
  start(ends());
  ASSERT_OK(machine_.store().delete_log({"t", 2}));
  EXPECT_ERROR(ErrorCode::kNotOpen, only_outcome());

  start({{logs_[0], 1}, {logs_[1], 1}});
  ASSERT_OK(machine_.store().close());
  ASSERT_EQ(outcomes_.size(), 1U);
  EXPECT_ERROR(ErrorCode::kNotOpen, outcomes_.front());
}

TEST_P(WaitForAny, RefusesAnEmptyListAndForeignLogs) {
  SimMachine other;
  ASSERT_OK(other.start({"data"}));
  const std::shared_ptr<Log> foreign = other.store().open_log({"t", 0}).value();
  using Positions = std::vector<WaitPosition>;
  for (const Positions& positions : {Positions{}, Positions{{nullptr}}, Positions{{foreign}}}) {
    start(positions).cancel();
    EXPECT_ERROR(ErrorCode::kInvalidArgument, only_outcome());
    EXPECT_ERROR(ErrorCode::kInvalidArgument,
                 machine_.store().wait_any(positions, Isolation::kReadCommitted, 0));
  }
}

TEST_P(WaitForAny, BlocksUntilAnotherThreadAppends) {
  const test::TempDirectory temp;
  StoreOptions options{.data_dirs = {temp.string()}};
  options.shards_per_directory = GetParam();
  const auto store = Store::open(options).value();
  const auto idle = store->open_log({"t", 0}).value();
  const auto busy = store->open_log({"t", 1}).value();
  constexpr Offset kAppends = 20;
  std::jthread writer([&] {
    for (Offset offset = 0; offset < kAppends; ++offset)
      must_append(*busy, make_batch({}));
  });

  for (Offset offset = 0; offset < kAppends; ++offset) {
    EXPECT_EQ(store->wait_any({{idle, 0}, {busy, offset}}, Isolation::kReadCommitted, -1).value(),
              WaitOutcome::kReady);
  }
  EXPECT_EQ(store->wait_any({{idle, 0}, {busy, kAppends}}, Isolation::kReadCommitted, 1).value(),
            WaitOutcome::kTimedOut);
}

INSTANTIATE_TEST_SUITE_P(Shards, WaitForAny, ::testing::Values(1U, 3U));

}  // namespace
}  // namespace oncelog::testing
