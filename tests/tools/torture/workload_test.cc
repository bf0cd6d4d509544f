// The subsets of the simulated store are repeatable, and can be shrunk.
#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

#include "tools/torture/mutants/planted_faults.h"
#include "tools/torture/sim/run.h"
#include "tools/torture/sim/shrink.h"

namespace oncelog::torture {
namespace {

using StepWorkload = ::testing::TestWithParam<Workloads>;

TEST_P(StepWorkload, RepeatsASeedExactly) {
  const auto hash_of = [](std::uint64_t seed) {
    return run_seed({.seed = seed, .workloads = GetParam()}).trace_hash;
  };

  EXPECT_EQ(hash_of(3), hash_of(3));
  EXPECT_NE(hash_of(3), hash_of(4));
}

TEST_P(StepWorkload, ShrinksAFailure) {
  RunOptions run{.wrap_io = wrapper_of("lying-fsync"), .workloads = GetParam()};
  while (run.seed < 20 && run_seed(run).tally.violations == 0)
    ++run.seed;

  const std::optional<Shrunk> shrunk = shrink(run, nullptr);

  ASSERT_TRUE(shrunk.has_value());
  EXPECT_LT(shrunk->operations, shrunk->operations_before);
  EXPECT_GT(run_seed(shrunk->run).tally.violations, 0U);
}

INSTANTIATE_TEST_SUITE_P(Sim, StepWorkload,
                         ::testing::Values(Workloads::kCorruption, Workloads::kTiered),
                         [](const auto& one) {
                           return one.param == Workloads::kTiered ? "tiered" : "corruption";
                         });

}  // namespace
}  // namespace oncelog::torture
