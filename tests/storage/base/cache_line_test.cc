// The order in which `run_prefetched` visits its elements.
#include "storage/base/cache_line.h"

#include <cstddef>
#include <vector>

#include <gtest/gtest.h>

namespace oncelog {
namespace {

TEST(RunPrefetched, RunsEachElementOnceInOrderAndAfterAllItsSteps) {
  for (std::size_t count = 0; count < 40; ++count) {
    std::vector<int> steps(count);
    std::size_t next = 0;

    run_prefetched<3, 4>(
        count, [&](std::size_t i, int step) { EXPECT_EQ(steps.at(i)++, step); },
        [&](std::size_t i) {
          EXPECT_EQ(i, next++);
          EXPECT_EQ(steps.at(i), count == 1 ? 0 : 3);
        });

    EXPECT_EQ(next, count);
  }
}

}  // namespace
}  // namespace oncelog
