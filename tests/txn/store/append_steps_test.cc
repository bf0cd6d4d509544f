// The steps of StoreMetrics against the latency of appends, in simulated time.
#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

namespace {

TEST(AppendSteps, AddUpToTheLatencyWhileAppendsWaitForEarlierFlushes) {
  for (const auto commit : {CommitStrategy::kPerLog, CommitStrategy::kSharedJournal}) {
    std::int64_t waited_ms = 0;
    std::int64_t acknowledged = 0;
    int now_ms = 0;
    SimMachine machine;
    machine.options().commit = commit;
    ASSERT_OK(machine.start({"data"}));
    const std::shared_ptr<Log> log = machine.store().open_log({"t", 0}).value();
    for (int i = 0; i < 20; ++i) {
      must_append(*log, make_batch({}));
      machine.run_until_idle();
    }
    ASSERT_OK(machine.faults().add({.on = FaultPoint::kFsync, .times = -1, .delay_ms = 40}));
    const StoreMetrics before = machine.store().metrics();
    for (; now_ms < 2'000; ++now_ms) {
      log->append(make_batch({}), {}, [&, sent_ms = now_ms](const Result<AppendResult>&) {
        waited_ms += now_ms - sent_ms;
        ++acknowledged;
      });
      while (machine.store().poll() > 0) {
      }
      machine.io().clock().advance_ms(1);
    }
    const StoreMetrics steps = machine.store().metrics().since(before);
    const auto mean_ms = [](const LatencyHistogram& step) {
      return static_cast<double>(step.sum_ns) / 1e6 / static_cast<double>(step.count());
    };
    EXPECT_NEAR(mean_ms(steps.queue) + mean_ms(steps.sync),
                static_cast<double>(waited_ms) / static_cast<double>(acknowledged), 5);
  }
}

}  // namespace

}  // namespace oncelog::testing
