// What a store counts of its appends, and how long their steps took on a clock that the test moves.
#include "oncelog/metrics.h"

#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/fault_io.h"

#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

TEST(LatencyHistogram, HasBucketsThatRiseAndEndNever) {
  std::int64_t before = 0;
  for (std::size_t i = 0; i < LatencyHistogram::kBuckets; ++i) {
    EXPECT_GT(LatencyHistogram::bucket_end_ns(i), before);
    before = LatencyHistogram::bucket_end_ns(i);
  }
  EXPECT_EQ(before, std::numeric_limits<std::int64_t>::max());
}

TEST(LatencyHistogram, GivesQuantilesAndWhatCameLater) {
  LatencyHistogram first;
  std::size_t bucket = 0;
  while (LatencyHistogram::bucket_end_ns(bucket) <= 50'000)
    ++bucket;
  first.counts[bucket] = 10;
  LatencyHistogram second = first;
  second.counts[bucket + 40] = 30;

  EXPECT_NEAR(static_cast<double>(first.quantile_ns(0.5)), 50'000, 3'200);
  EXPECT_EQ(second.since(first).count(), 30U);
  EXPECT_GT(second.since(first).quantile_ns(0.01), 100'000);
  EXPECT_EQ(LatencyHistogram{}.quantile_ns(0.5), 0);
}

class Metrics : public ::testing::Test {
 protected:
  SimStore store_;
};

TEST_F(Metrics, CountAppendsAndTheirBytes) {
  const std::shared_ptr<Log> log = store_.open_log();
  const StoreMetrics before = store_.store().metrics();

  for (int i = 0; i < 5; ++i)
    must_append(*log, make_batch({}));
  Buffer corrupt = make_batch({});
  corrupt.mutable_bytes().back() ^= std::byte{1};
  EXPECT_EQ(refusal(*log, std::move(corrupt)), ErrorCode::kCorruptBatch);

  const StoreMetrics after = store_.store().metrics().since(before);
  EXPECT_EQ(after.appends, 5U);
  EXPECT_EQ(after.appended_bytes, 5U * static_cast<std::uint64_t>(batch_bytes()));
}

TEST_F(Metrics, MeetEveryStepOfManyAppends) {
  const std::shared_ptr<Log> log = store_.open_log();

  for (int i = 0; i < 200; ++i)
    must_append(*log, make_batch({}));

  const StoreMetrics metrics = store_.store().metrics();
  EXPECT_EQ(metrics.write.count(), 200U);
  EXPECT_EQ(metrics.sync.count(), 200U);
  EXPECT_EQ(metrics.index.count(), 200U);
  for (const LatencyHistogram* sampled : {&metrics.validate, &metrics.queue, &metrics.wake_up}) {
    EXPECT_GT(sampled->count(), 3U);
    EXPECT_LT(sampled->count(), 50U);
  }
}

TEST_F(Metrics, TakeTheTimeOfASlowSyncForThatOfTheSync) {
  const std::shared_ptr<Log> log = store_.open_log();
  ASSERT_TRUE(store_.faults()
                  .add({.on = FaultPoint::kFsync, .file = "*.log", .times = -1, .delay_ms = 30})
                  .ok());

  for (int i = 0; i < 20; ++i)
    must_append(*log, make_batch({}));

  const StoreMetrics metrics = store_.store().metrics();
  EXPECT_NEAR(static_cast<double>(metrics.sync.quantile_ns(0.9)), 30e6, 2e6);
  EXPECT_LT(metrics.write.quantile_ns(0.9), 1'000'000);
  EXPECT_LT(metrics.queue.quantile_ns(0.9), 1'000'000);
}

}  // namespace
}  // namespace oncelog::testing
