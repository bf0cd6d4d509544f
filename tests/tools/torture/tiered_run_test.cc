// The tiered workload: that it passes, and is part of `torture sim`.
#include "tools/torture/sim/tiered_run.h"

#include <cstdint>

#include <gtest/gtest.h>

#include "tools/torture/sim/run.h"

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

}  // namespace
}  // namespace oncelog::torture
