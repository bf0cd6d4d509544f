// Loads on a clock that the test moves: what counts as an operation's time, and what is counted.
#include "tools/bench/measure/load.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kMs = 1'000'000;

class ManualClock final : public LoadClock {
 public:
  std::int64_t now_ns() override { return now_; }
  void sleep_until(std::int64_t time_ns) override { now_ = std::max(now_, time_ns + late_); }
  void advance(std::int64_t duration_ns) { now_ += duration_ns; }
  void wake_late_by(std::int64_t duration_ns) { late_ = duration_ns; }

 private:
  std::int64_t now_ = 7 * kMs;
  std::int64_t late_ = 0;
};

/// A caller on this thread; operation i takes what `duration` says.
LoadResult run_one(const LoadTimes& times, const std::function<std::int64_t(int)>& duration,
                   std::int64_t late = 0) {
  ManualClock clock;
  clock.wake_late_by(late);
  Load load(clock, times);
  LoadResult result = load.empty_result();
  int index = 0;
  run_caller(load,
             {[] {},
              [&] {
                clock.advance(duration(index++));
                return Status();
              }},
             result);
  load.count_unbegun(result);
  return result;
}

std::int64_t stall_at_500(int index) {
  return index == 500 ? 1000 * kMs : kMs / 10;
}

// Coordinated omission: a caller that waits for a stalled operation begins no others, and so would
// count one slow operation where a thousand were due.
TEST(OpenLoop, CountsAStallForEveryOperationThatItHeldUp) {
  const LoadResult open = run_one({.rate = 1000, .run_ms = 2000}, stall_at_500);
  const LoadResult closed = run_one({.run_ms = 2000}, stall_at_500);

  EXPECT_EQ(open.latency.count(), 2000U);
  EXPECT_NEAR(static_cast<double>(open.latency.quantile(0.4)), kMs / 10, kMs / 1000);
  EXPECT_GT(open.latency.quantile(0.55), 150 * kMs);
  EXPECT_EQ(open.unbegun, 0U);
  EXPECT_NEAR(static_cast<double>(closed.latency.quantile(0.999)), kMs / 10, kMs / 1000);
}

TEST(OpenLoop, LeavesOutTheTimerJitterOfAnIdleCaller) {
  const LoadResult result = run_one(
      {.rate = 100, .run_ms = 1000}, [](int) { return kMs; }, kMs);

  EXPECT_EQ(result.latency.count(), 100U);
  EXPECT_NEAR(static_cast<double>(result.latency.quantile(1)), kMs, kMs / 100);
}

// With many callers, each operation that is due during a pause has a sleeping caller of its own.
TEST(OpenLoop, CountsAPauseThatAnIdleCallerSleptThrough) {
  ManualClock clock;
  Load load(clock, {.rate = 1, .run_ms = 1001});
  LoadResult result = load.empty_result();
  ASSERT_TRUE(load.next());
  clock.wake_late_by(2000 * kMs);

  load.record(result, load.next().value());

  EXPECT_EQ(result.latency.count(), 1U);
  EXPECT_GE(result.latency.max(), 1999 * kMs);
}

TEST(OpenLoop, CountsWhatNeverBeganWithTheTimeThatItWaited) {
  const LoadResult result = run_one({.rate = 1000, .run_ms = 1000}, [](int) { return 10 * kMs; });

  EXPECT_EQ(result.unbegun, 900U);
  EXPECT_EQ(result.latency.count(), 1000U);
  EXPECT_GT(result.latency.quantile(0.5), 400 * kMs);
  EXPECT_NEAR(result.per_second(), 100, 2);
}

TEST(OpenLoop, ShowsRisingLatencyUnderOverload) {
  const LoadResult result = run_one({.rate = 1000, .run_ms = 1000}, [](int) { return 2 * kMs; });

  EXPECT_TRUE(result.overloaded());
  EXPECT_LT(result.timeline.intervals().front().max(), 60 * kMs);
  EXPECT_GT(result.timeline.intervals().back().max(), 490 * kMs);
}

TEST(OpenLoop, SpreadsARateThatDividesNoSecondEvenly) {
  ManualClock clock;
  Load load(clock, {.rate = 3, .run_ms = 2000});
  const std::int64_t start = clock.now_ns();

  std::vector<std::int64_t> due;
  while (const auto next = load.next())
    due.push_back((*next - start) / kMs);

  EXPECT_EQ(due, (std::vector<std::int64_t>{0, 333, 666, 1000, 1333, 1666}));
}

TEST(ClosedLoop, LeavesOutTheWarmUp) {
  const LoadResult result = run_one({.warm_up_ms = 1000, .run_ms = 1000},
                                    [](int index) { return index < 100 ? 10 * kMs : 20 * kMs; });

  EXPECT_EQ(result.latency.count(), 50U);
  EXPECT_GE(result.latency.min(), 20 * kMs);
  EXPECT_EQ(result.slices.size(), 10U);
}

TEST(ClosedLoop, EndsWithTheFirstFailure) {
  int runs = 0;
  const BlockingOperation failing{[] {},
                                  [&runs]() -> Status {
                                    if (++runs < 3) return {};
                                    return make_error(ErrorCode::kDiskFull, "full");
                                  }};
  ManualClock clock;
  Load load(clock, {.run_ms = 1000});

  const LoadResult result = run_blocking(load, {failing});

  EXPECT_EQ(runs, 3);
  ASSERT_FALSE(result.status.ok());
  EXPECT_EQ(result.status.error().code, ErrorCode::kDiskFull);
}

// The third to begin ends all three, so the load gets on only when it keeps three in flight.
TEST(AsyncLoad, KeepsItsOperationsInFlight) {
  ManualClock clock;
  Load load(clock, {.run_ms = 100});
  std::vector<std::function<void(Status)>> begun;
  const AsyncOperation operation{[] {},
                                 [&](std::function<void(Status)> done) {
                                   begun.push_back(std::move(done));
                                   if (begun.size() < 3) return;
                                   clock.advance(10 * kMs);
                                   for (const auto& end : std::exchange(begun, {}))
                                     end({});
                                 }};

  const LoadResult result = run_async(load, {operation, operation, operation});

  EXPECT_EQ(result.latency.count(), 30U);
  EXPECT_NEAR(static_cast<double>(result.latency.quantile(0.5)), 10 * kMs, kMs / 10);
}

TEST(AsyncLoad, EndsWithTheFirstFailure) {
  ManualClock clock;
  Load load(clock, {.run_ms = 100});
  int begun = 0;
  const AsyncOperation failing{[] {},
                               [&](const std::function<void(Status)>& done) {
                                 ++begun;
                                 done(make_error(ErrorCode::kIo, "gone"));
                               }};

  const LoadResult result = run_async(load, {failing, failing});

  EXPECT_EQ(begun, 1);
  EXPECT_FALSE(result.status.ok());
}

}  // namespace
}  // namespace oncelog::tools::bench
