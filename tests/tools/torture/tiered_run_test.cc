// The subsets of the simulated store that have a bucket.

#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "tools/torture/sim/run.h"

namespace oncelog::torture {
namespace {

TEST(TieredWorkload, PassesAndChecksItsGuarantees) {
  Tally all;

  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const Tally tally = run_seed({.seed = seed, .workloads = Workloads::kTiered}).tally;
    ASSERT_EQ(tally.violations, 0U) << "seed " << seed << ": " << tally.failures[0].violation.what;
    all.add(tally);
  }

  for (const Invariant invariant :
       {Invariant::kBucketLoses, Invariant::kDeletedEarly, Invariant::kTieringStuck,
        Invariant::kAbortedVisible, Invariant::kRetryMoved, Invariant::kTransactionSplit,
        Invariant::kIndexWrong, Invariant::kSnapshotDiffers, Invariant::kLeak})
    EXPECT_GT(all.checks.of(invariant), 0U) << to_string(invariant);
}

TEST(MixedWorkload, HasSeedsWithACoordinatorCorruptionMovesBackupsAndABucketOnOneLog) {
  RunOptions run{.workloads = Workloads::kMixed};
  bool has_all = false;
  for (; run.seed <= 300 && !has_all; ++run.seed) {
    const store_level::StoreSwarm swarm = store_swarm_of(run);
    if (swarm.transactional_logs == 0 || swarm.tiered_logs == 0 || !swarm.corrupts) continue;
    const Tally tally = run_seed(run).tally;
    ASSERT_EQ(tally.violations, 0U)
        << "seed " << run.seed << ": " << tally.failures[0].violation.what;
    has_all = tally.checks.of(Invariant::kCorruptionSpread) > 0;
    for (const char* const call :
         {"Producer::send", "Store::move_log", "Log::checkpoint_to", "Log::sync_remote"})
      has_all = has_all && tally.calls.contains(call);
  }

  EXPECT_TRUE(has_all);
}

TEST(MixedWorkload, TortureSimDrawsEveryStep) {
  const std::vector<std::string_view> names = store_level::step_names();
  std::set<std::string_view> missing(names.begin(), names.end());
  for (std::uint64_t seed = 1; seed <= 250; ++seed) {
    for (const store_level::Step& step : draw_steps(store_swarm_of({.seed = seed})))
      missing.erase(step.kind);
  }

  EXPECT_EQ(missing, std::set<std::string_view>());
}

TEST(MixedWorkload, LeavesOutASkippedStep) {
  RunOptions run{.workloads = Workloads::kMixed, .steps = {{{"progress", 1}}}};
  EXPECT_TRUE(run_seed(run).tally.calls.contains("Log::apply_retention"));

  run.skipped_steps = {"progress"};
  EXPECT_FALSE(run_seed(run).tally.calls.contains("Log::apply_retention"));
}

}  // namespace
}  // namespace oncelog::torture
