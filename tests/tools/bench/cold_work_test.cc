// The throughput of work on uncached logs, and its effect on a target.
#include "tools/bench/workloads/cold_work.h"

#include <vector>

#include <gtest/gtest.h>

#include "tools/bench/targets/target.h"

namespace oncelog::tools::bench {
namespace {

TEST(ColdWork, ThroughputCoversWholeStepsThatEndedInTheMeasuredTime) {
  const std::vector<ColdProgress> progress{{1000, 0}, {2000, 900}, {3000, 950}, {9000, 99'000}};

  EXPECT_DOUBLE_EQ(mb_per_second_between(progress, 2500, 8000), 50);
  EXPECT_DOUBLE_EQ(mb_per_second_between(progress, 1000, 2000), 900);
  EXPECT_DOUBLE_EQ(mb_per_second_between(progress, 3500, 8000), 0);
}

TEST(ColdWork, AnInvalidOutcomeMissesItsTargetWhateverItsValue) {
  Target target;
  target.limit = 10;
  Outcome outcome;
  outcome.value = 1;
  EXPECT_TRUE(target.holds(outcome));

  outcome.valid = false;
  EXPECT_FALSE(target.holds(outcome));
}

}  // namespace
}  // namespace oncelog::tools::bench
