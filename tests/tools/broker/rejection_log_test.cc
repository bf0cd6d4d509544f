// The text of the batch_rejected event.
#include "tools/broker/requests/rejection_log.h"

#include <string>

#include <gtest/gtest.h>

namespace oncelog::tools::broker {
namespace {

TEST(RejectionLog, NamesTheErrorOfTheResponseAfterTheReason) {
  RejectionLog rejections;
  ::testing::internal::CaptureStderr();
  for (const KafkaError error :
       {KafkaError::kConcurrentTransactions, KafkaError::kNotEnoughReplicas})
    rejections.report(0, RequestContext(), {"t", 0}, error, "refused: CONCURRENT_TRANSACTIONS");
  const std::string log = ::testing::internal::GetCapturedStderr();

  for (const char* const part :
       {"refused: CONCURRENT_TRANSACTIONS (CONCURRENT_TRANSACTIONS, client",
        "refused: CONCURRENT_TRANSACTIONS (NOT_ENOUGH_REPLICAS, client"})
    EXPECT_NE(log.find(part), std::string::npos) << log;
}

}  // namespace
}  // namespace oncelog::tools::broker
