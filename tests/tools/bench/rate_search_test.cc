// The search for the highest sustained rate.
#include "tools/bench/measure/rate_search.h"

#include <gtest/gtest.h>

namespace oncelog::tools::bench {
namespace {

double rate_found_for(double capacity) {
  RateSearch search(10'000, 320'000);
  for (int step = 0; step < 5; ++step)
    search.record(search.rate() <= capacity);
  return search.best();
}

TEST(RateSearch, ApproachesTheCapacityFromBelow) {
  for (const double capacity : {12'000, 50'000, 99'000, 320'000}) {
    EXPECT_LE(rate_found_for(capacity), capacity);
    EXPECT_GE(rate_found_for(capacity), capacity * 0.89);
  }
}

TEST(RateSearch, ReportsNoRateThatWasNotSustained) {
  EXPECT_EQ(rate_found_for(9000), 0);
}

}  // namespace
}  // namespace oncelog::tools::bench
