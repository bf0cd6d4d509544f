// The tiered workload: that it passes, is repeatable, and notices a fault.
#include "tools/torture/sim/tiered_run.h"

#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

#include "tools/torture/mutants/planted_faults.h"
#include "tools/torture/sim/shrink.h"

namespace oncelog::torture {
namespace {

TEST(TieredWorkload, PassesAndChecksItsGuarantees) {
  Tally all;

  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const Tally tally = run_tiered_workload({.seed = seed}).tally;
    ASSERT_EQ(tally.violations, 0U) << "seed " << seed << ": " << tally.failures[0].violation.what;
    all.add(tally);
  }

  for (const Invariant invariant :
       {Invariant::kBucketLoses, Invariant::kDeletedEarly, Invariant::kTieringStuck,
        Invariant::kAbortedVisible, Invariant::kRetryMoved, Invariant::kTransactionSplit,
        Invariant::kIndexWrong, Invariant::kSnapshotDiffers, Invariant::kLeak})
    EXPECT_GT(all.checks.of(invariant), 0U) << to_string(invariant);
}

TEST(TieredWorkload, RunsInEverySeedOfTortureSim) {
  const Tally alone = run_seed({.seed = 2, .workloads = Workloads::kTiered}).tally;

  EXPECT_GT(alone.tiered_states, 0U);
  EXPECT_EQ(run_seed({.seed = 2}).tally.tiered_states, alone.tiered_states);
}

TEST(TieredWorkload, RepeatsASeedExactly) {
  EXPECT_EQ(run_tiered_workload({.seed = 3}).trace_hash,
            run_tiered_workload({.seed = 3}).trace_hash);
}

TEST(TieredWorkload, ShrinksAFailure) {
  RunOptions run{.wrap_io = wrapper_of("lying-fsync"), .workloads = Workloads::kTiered};
  while (run.seed < 20 && run_seed(run).tally.violations == 0)
    ++run.seed;

  const std::optional<Shrunk> shrunk = shrink(run, nullptr);

  ASSERT_TRUE(shrunk.has_value());
  EXPECT_LT(shrunk->operations, shrunk->operations_before);
  EXPECT_GT(run_seed(shrunk->run).tally.violations, 0U);
}

}  // namespace
}  // namespace oncelog::torture
