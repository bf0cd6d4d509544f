// `torture cluster` runs clean, repeats from its seed, exercises its faults and finds planted ones.
#include "tools/torture/cluster/cluster_run.h"

#include <cstdint>
#include <string>

#include <gtest/gtest.h>

namespace oncelog::tools::broker::simulation {
namespace {

TEST(ClusterTorture, InjectsEveryFaultAndFindsNoViolation) {
  Findings all;
  // Some kinds of damage occur in only one seed of a hundred.
  const auto lacks_a_fault = [&all] {
    return std::ranges::any_of(all.faults, [](const auto& fault) { return fault.second == 0; });
  };

  for (std::uint64_t seed = 1; seed <= 150 || (seed <= 1000 && lacks_a_fault()); ++seed)
    all.add(run_cluster_seed({seed}));

  for (const Findings::Violation& violation : all.violations)
    ADD_FAILURE() << "seed " << violation.seed << ": " << violation.what;
  for (const auto& [name, count] : all.faults)
    EXPECT_GT(count, 0U) << name;
  for (const PlantedClusterFault& fault : planted_cluster_faults())
    EXPECT_GT(all.checks.of(fault.found_by), 0U) << to_string(fault.found_by);
  EXPECT_GT(all.events["transactions_committed"], 100U);
  EXPECT_GT(all.events["windows_sent_ahead"], 10U);
  EXPECT_GT(all.events["sequences_reused"], 100U);
  EXPECT_GT(all.events["deleted_batches_retried"], 5U);
  EXPECT_GT(all.events["elections"], 100U);
  EXPECT_GT(all.events["segments_in_the_bucket"], 100U);
  EXPECT_GT(all.events["elections_after_a_switch"], 0U);
  EXPECT_GT(all.events["copies_of_the_local_part"], 0U);
}

TEST(ClusterTorture, ASnapshotContinuesABucketThatLookedEmptyAtItsStart) {
  Findings found = run_cluster_seed({4205120395});

  EXPECT_GT(found.faults["return_from_snapshots"], 0U);
  EXPECT_GT(found.faults["bucket_looks_empty"], 0U);
  EXPECT_TRUE(found.violations.empty());
}

TEST(ClusterTorture, RetentionDoesNotUndoTheSaveOfAFollowersNextEpoch) {
  EXPECT_TRUE(run_cluster_seed({2615253194}).violations.empty());
}

TEST(ClusterTorture, RepeatsFromItsSeedWithAndWithoutATrace) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    std::string trace;

    const Findings traced =
        run_cluster_seed({seed, nullptr, [&trace](const std::string& line) { trace += line; }});

    EXPECT_EQ(traced.trace_hash, run_cluster_seed({seed}).trace_hash) << "seed " << seed;
    EXPECT_NE(trace.find("controller: broker 1 unfenced"), std::string::npos);
  }
}

TEST(ClusterTorture, FindsEachPlantedFaultByItsGuarantee) {
  for (const PlantedClusterFault& fault : planted_cluster_faults()) {
    bool is_found = false;

    for (std::uint64_t seed = 1; seed <= 200 && !is_found; ++seed)
      is_found = run_cluster_seed({seed, &fault}).has(fault.found_by);

    EXPECT_TRUE(is_found) << fault.name;
  }
}

}  // namespace
}  // namespace oncelog::tools::broker::simulation
