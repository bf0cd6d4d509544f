// The load generator in an event loop, its choice of logs, and interleaved rounds.
#include "tools/bench/workloads/append_load.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tools/bench/measure/rounds.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kPolledMs = 1'000'000;

/// An event loop on a simulated clock, in which each operation takes `duration_ns`.
class FakeEventLoop final : public LoadClock {
 public:
  explicit FakeEventLoop(std::int64_t duration_ns) : duration_ns_(duration_ns) {}
  std::int64_t now_ns() override { return now_ns_; }
  void sleep_until(std::int64_t /*time_ns*/) override { ADD_FAILURE() << "the loop slept"; }

  LoadResult run(const LoadTimes& times, std::size_t in_flight, const Status& outcome = {}) {
    const auto start = [this](std::function<void(Status)> done) {
      pending_.emplace_back(now_ns_ + duration_ns_, std::move(done));
    };
    Load load(*this, times);
    return run_polled(load, std::vector(in_flight, AsyncOperation{[] {}, start}),
                      [&](std::int64_t timeout_ns) { poll(timeout_ns, outcome); });
  }
  bool is_idle() const { return pending_.empty(); }

 private:
  void poll(std::int64_t timeout_ns, const Status& outcome) {
    now_ns_ = timeout_ns < 0 ? pending_.at(0).first : now_ns_ + timeout_ns;
    while (!pending_.empty() && pending_.front().first <= now_ns_) {
      const std::function<void(Status)> done = std::move(pending_.front().second);
      pending_.erase(pending_.begin());
      done(outcome);
    }
  }

  const std::int64_t duration_ns_;
  std::int64_t now_ns_ = 0;
  std::vector<std::pair<std::int64_t, std::function<void(Status)>>> pending_;
};

TEST(PolledLoad, KeepsItsOperationsInFlightAndDrainsThem) {
  FakeEventLoop loop(10 * kPolledMs);

  const LoadResult result = loop.run({.run_ms = 100}, 3);

  EXPECT_EQ(result.latency.count(), 30U);
  EXPECT_EQ(result.latency.max(), 10 * kPolledMs);
  EXPECT_TRUE(loop.is_idle());
}

TEST(PolledLoad, StartsOperationsOnSchedule) {
  const LoadResult result = FakeEventLoop(kPolledMs).run({.rate = 100, .run_ms = 100}, 8);

  EXPECT_EQ(result.latency.count(), 10U);
  EXPECT_EQ(result.unbegun, 0U);
  EXPECT_EQ(result.latency.max(), kPolledMs);
}

TEST(PolledLoad, CountsLatencyFromTheScheduleUnderOverload) {
  const LoadResult result = FakeEventLoop(20 * kPolledMs).run({.rate = 100, .run_ms = 100}, 1);

  EXPECT_EQ(result.unbegun, 5U);
  EXPECT_EQ(result.latency.max(), 60 * kPolledMs);  // due at 40 ms, completed at 100 ms
}

TEST(PolledLoad, EndsWithTheFirstFailure) {
  FakeEventLoop loop(kPolledMs);

  const LoadResult result = loop.run({.run_ms = 100}, 2, make_error(ErrorCode::kDiskFull, "full"));

  ASSERT_FALSE(result.status.ok());
  EXPECT_EQ(result.status.error().code, ErrorCode::kDiskFull);
  EXPECT_EQ(loop.now_ns(), kPolledMs);
}

TEST(MeasureLoad, DoublesTheTimeUntilAnOperationCompletes) {
  const Result<LoadResult> result = measure_load({.run_ms = 10}, [](Load& load) {
    LoadResult run = load.empty_result();
    if (run.run_ms >= 40) run.slices.front() = 1;
    return run;
  });

  ASSERT_OK(result);
  EXPECT_EQ(result->run_ms, 40);
}

std::vector<std::size_t> chosen_logs(LogChoice choice, std::size_t count) {
  BatchSource source({.partitions = 3, .log_choice = choice}, 1);
  std::vector<std::size_t> logs(count);
  std::ranges::generate(logs, [&] { return source.next().log; });
  return logs;
}

TEST(BatchSource, ChoosesLogsAsConfigured) {
  EXPECT_EQ(chosen_logs(LogChoice::kRoundRobin, 4), (std::vector<std::size_t>{1, 2, 0, 1}));
  EXPECT_EQ(chosen_logs(LogChoice::kPerCaller, 3), (std::vector<std::size_t>{1, 1, 1}));
  const std::vector<std::size_t> random = chosen_logs(LogChoice::kRandom, 300);
  EXPECT_NE(random, chosen_logs(LogChoice::kRoundRobin, 300));
  for (std::size_t log = 0; log < 3; ++log)
    EXPECT_GT(std::ranges::count(random, log), 60) << log;
}

TEST(AppendLoad, CountsEachAppendOfEveryKindOfCaller) {
  for (const Concurrency& concurrency : {Concurrency{.callers = 2}, Concurrency{.in_flight = 4},
                                         Concurrency{.in_flight = 4, .polls_store = true}}) {
    const Result<TemporaryDirectory> directory = TemporaryDirectory::make("oncelog-test");
    ASSERT_OK(directory);
    StoreOptions options{.data_dirs = {directory->path()}};
    options.driver = concurrency.polls_store ? Driver::kCaller : Driver::kOwnThread;
    options.reserve_bytes = 0;
    const Result<StoreLogs> opened = create_store_logs(options, 2);
    ASSERT_OK(opened);
    AppendLoad appends(*opened, {.log_choice = LogChoice::kRandom}, concurrency);
    Load load(real_clock(), {.run_ms = 20});

    const LoadResult result = appends.run(load);

    ASSERT_OK(result.status);
    EXPECT_EQ(static_cast<Offset>(result.latency.count()),
              opened->logs[0]->offsets().log_end + opened->logs[1]->offsets().log_end);
  }
}

TEST(Rounds, EachStartsWithTheNextContender) {
  int calls = 0;

  const auto results =
      run_interleaved<int>(3, 2, [&](std::size_t, std::size_t) -> Result<int> { return calls++; });

  ASSERT_OK(results);
  EXPECT_EQ(*results, (std::vector<std::vector<int>>{{0, 5}, {1, 3}, {2, 4}}));
}

}  // namespace
}  // namespace oncelog::tools::bench
