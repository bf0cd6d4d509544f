// When a connection waits for the rest of a producer's requests.
#include "tools/broker/server/producer_window.h"

#include <cstddef>

#include <gtest/gtest.h>

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kFullBatchBytes = 16'000;

bool waits_after(ProducerWindow& window, std::size_t requests, std::size_t bytes) {
  for (std::size_t in_flight = 1; in_flight <= requests; ++in_flight)
    window.on_begun(bytes, in_flight);
  return window.is_waiting();
}

TEST(ProducerWindow, ReadsTheNextFiveRequestsOfABacklogTogether) {
  ProducerWindow window;
  ASSERT_TRUE(waits_after(window, 5, kFullBatchBytes));

  window.on_arrived(4 * kFullBatchBytes);
  EXPECT_TRUE(window.is_waiting());
  window.on_arrived(5 * kFullBatchBytes);
  EXPECT_FALSE(window.is_waiting());
}

TEST(ProducerWindow, DelaysNoOtherClient) {
  ProducerWindow window;
  for (int i = 0; i < 10; ++i)
    EXPECT_FALSE(waits_after(window, 1, kFullBatchBytes));
  EXPECT_FALSE(waits_after(window, 4, kFullBatchBytes));
  EXPECT_FALSE(waits_after(window, 5, 1'000));
  EXPECT_FALSE(waits_after(window, 5, 1'000'000));
  EXPECT_FALSE(waits_after(window, 6, kFullBatchBytes));
  EXPECT_FALSE(waits_after(window, 5, kFullBatchBytes)) << "the client has shown a larger window";
}

TEST(ProducerWindow, RarelyWaitsForAClientThatIsAlwaysLate) {
  ProducerWindow window;
  int waits = 0;
  for (int i = 0; i < 1'000; ++i) {
    if (!waits_after(window, 5, kFullBatchBytes)) continue;
    ++waits;
    window.on_missed();
  }
  EXPECT_EQ(waits, 6);
}

}  // namespace
}  // namespace oncelog::tools::broker
