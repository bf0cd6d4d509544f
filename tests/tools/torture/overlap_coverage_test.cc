// The simulated store reaches every pair of operations that the table of conflicts allows.

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tools/torture/store/store_run.h"

namespace oncelog::torture::store_level {
namespace {

std::vector<Step> draw_overlap_steps(const StoreSwarm& swarm) {
  sim::Random random(swarm.seed);
  std::vector<Step> steps;
  for (int round = 0; round < 5; ++round) {
    steps.push_back({"create", random.next()});
    steps.push_back({"append", random.next()});
    for (int i = 0; i < 8; ++i)
      steps.push_back({"overlap", random.next()});
    for (int i = 0; i < 4 && swarm.replicas > 0; ++i)
      steps.push_back({i % 2 == 0 ? "produce" : "overlap_replicas", random.next()});
  }
  return steps;
}

std::vector<std::string> pairs_without_overlap(const Tally& tally) {
  std::vector<std::string> pairs;
  for (const auto& [pair, count] : tally.overlaps) {
    if (count == 0) pairs.push_back(pair);
  }
  return pairs;
}

TEST(OverlapCoverage, EveryPairThatTheGateAllowsOverlapsWithoutAViolation) {
  Tally tally;

  for (std::uint64_t seed = 1; seed <= 4000; ++seed) {
    StoreSwarm swarm = draw_store_swarm(seed, Subset::kMixed);
    // An index repair needs corruption. More logs, disk faults and crash states only take time.
    if (!swarm.corrupts || swarm.logs > 2) continue;
    swarm.fault_percent = swarm.crash_point_percent = 0;
    tally.add(run_store_workload(swarm, draw_overlap_steps(swarm), nullptr, nullptr).tally);
    ASSERT_EQ(tally.violations, 0U) << "seed " << seed << ": " << tally.failures[0].violation.what;
    if (pairs_without_overlap(tally).empty()) break;
  }

  EXPECT_GT(tally.overlaps.size(), 100U);
  EXPECT_EQ(pairs_without_overlap(tally), std::vector<std::string>());
}

}  // namespace
}  // namespace oncelog::torture::store_level
