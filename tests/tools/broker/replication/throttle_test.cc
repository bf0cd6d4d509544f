// The replication throttle: its settings and its rate.
#include "tools/broker/replication/rules/throttle.h"

#include <cstdint>

#include <gtest/gtest.h>

namespace oncelog::tools::broker {
namespace {

Throttle throttle_of(const char* rate, const char* replicas = "*") {
  Throttle throttle;
  throttle.configure(rate);
  throttle.add_replicas("t", replicas, 2);
  return throttle;
}

TEST(ReplicationThrottle, AppliesToTheListedReplicasOfThisBroker) {
  const Throttle throttle = throttle_of("1000", "0:1, 1:2 ,x:2,3:,4:2");
  for (const std::int32_t partition : {0, 1, 2, 3, 4})
    EXPECT_EQ(throttle.applies_to({"t", partition}), partition == 1 || partition == 4) << partition;
  EXPECT_FALSE(throttle.applies_to({"u", 1}));
}

TEST(ReplicationThrottle, IsOffWithoutAPositiveRate) {
  EXPECT_TRUE(throttle_of("1").applies_to({"t", 7}));
  for (const char* const rate : {"", "0", "-5", "10 MB", "99999999999999999999"})
    EXPECT_FALSE(throttle_of(rate).applies_to({"t", 7})) << rate;
}

TEST(ReplicationThrottle, HoldsTheRateWithResponsesOfAnySize) {
  for (const std::int64_t response : {100, 50'000}) {
    Throttle throttle = throttle_of("1000");
    std::int64_t now_ms = 0;
    for (std::int64_t sent = 0; sent < 100'000; sent += response) {
      throttle.record(response, false, now_ms);
      now_ms += throttle.delay_ms(now_ms);
    }
    EXPECT_EQ(now_ms, 100'000) << response;
  }
}

TEST(ReplicationThrottle, SavesOneSecondOfAnUnusedRate) {
  Throttle throttle = throttle_of("1000");
  throttle.record(1, false, 0);
  throttle.record(3'000, false, 60'000);
  EXPECT_EQ(throttle.delay_ms(60'000), 2'000);
}

TEST(ReplicationThrottle, LimitsTheDebtOfReplicasInSync) {
  Throttle throttle = throttle_of("1000");
  throttle.record(1'000'000, true, 0);
  EXPECT_EQ(throttle.delay_ms(0), 10'000);
}

TEST(ReplicationThrottle, DropsTheDebtOnlyWhenTheRateChanges) {
  Throttle throttle = throttle_of("1000");
  throttle.record(5'000, false, 0);
  throttle.configure("1000");
  EXPECT_EQ(throttle.delay_ms(0), 5'000);
  throttle.configure("2000");
  EXPECT_EQ(throttle.delay_ms(0), 0);
}

}  // namespace
}  // namespace oncelog::tools::broker
