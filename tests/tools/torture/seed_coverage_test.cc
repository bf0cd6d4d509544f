// What a range of seeds covers and how its failures are reported.
#include <gtest/gtest.h>

#include "tools/torture/sim/run.h"
#include "tools/torture/sim/seeds.h"

namespace oncelog::torture {
namespace {

TEST(SeedCoverage, ListsEveryFailingSeedHoweverManyViolationsPrecedeIt) {
  Tally total;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    Tally one;
    for (std::uint64_t state = 0; state < 30; ++state)
      one.fail({seed, state, "", {}});
    total.add(one);
  }

  EXPECT_EQ(total.violations, 1500U);
  EXPECT_EQ(total.failing_seeds().size(), 50U);
}

TEST(SeedCoverage, StopsAfterTheSeedThatReachesTheRequestedStates) {
  const SeedsResult result = run_seeds({.first = 5, .states = 1, .threads = 1});

  EXPECT_EQ(result.last, 5U);
}

TEST(SeedCoverage, CountsTheStatesOfTheSecurityWorkloadIfItRunsAlone) {
  const SeedsResult result = run_seeds(
      {.first = 1, .last = 20, .states = 1, .threads = 1, .workloads = Workloads::kSecurity});

  EXPECT_EQ(result.last, 1U);
}

TEST(SeedCoverage, LetsTieringBeTurnedOffAfterAFailedAttemptAndMoreUploads) {
  bool has_failed_attempt = false;
  RunOptions options;
  options.seed = 1177693288;
  options.trace = [&](const std::string& lines) {
    if (lines.contains("set_options, untiered: /")) has_failed_attempt = true;
  };

  EXPECT_EQ(run_seed(options).tally.violations, 0U);
  EXPECT_TRUE(has_failed_attempt);
}

TEST(SeedCoverage, InjectsShortagesDroppedStoresAndFailedDirectories) {
  Tally total;
  for (std::uint64_t seed = 1, runs = 0; runs < 4; ++seed) {
    const Swarm swarm = draw_swarm(seed);
    if (!swarm.outages || swarm.data_dirs.size() < 2) continue;
    total.add(run_seed({.seed = seed}).tally);
    ++runs;
  }

  EXPECT_EQ(total.violations, 0U);
  for (const FaultKind kind :
       {FaultKind::kNoDescriptors, FaultKind::kStoreDropped, FaultKind::kDirectoryFailed})
    EXPECT_GT(total.faults[static_cast<std::size_t>(kind)], 0U) << to_string(kind);
}

}  // namespace
}  // namespace oncelog::torture
