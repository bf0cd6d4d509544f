// A follower decompresses no batch for `duplicate_search`. Decompression allocates the size of the
// records, so the bytes on the heap show it.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/txn/cost/heap_meter.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// The parameter is the size of the first batch's records.
class FollowerMemory : public ::testing::TestWithParam<std::int64_t> {
 protected:
  FollowerMemory() {
    const std::string value(static_cast<std::size_t>(GetParam()), 'v');
    large_ = make_batch(
        {.producer_id = 7, .epoch = 0, .sequence = 0, .value = value, .codec = Codec::kZstd});
  }
  void follow() {
    must_append(*log_, numbered(Buffer::copy_of(large_.bytes()), 0), as_replica());
    for (Sequence sequence = 1; sequence < 10; ++sequence) {
      Buffer batch = make_batch({.producer_id = 7, .epoch = 0, .sequence = sequence});
      must_append(*log_, numbered(std::move(batch), sequence), as_replica());
    }
  }

  SimStore store_;
  LogOptions options_{.duplicate_search = true};
  std::shared_ptr<Log> log_ = store_.open_log(options_);
  Buffer large_;
};

TEST_P(FollowerMemory, AnAppendDecompressesNothing) {
  const HeapMeter meter;

  follow();

  EXPECT_LT(meter.peak_bytes(), GetParam() / 2);
}

TEST_P(FollowerMemory, RecoveryAndTruncationDecompressNothing) {
  follow();
  const HeapMeter meter;

  restart(store_, log_, Restart::kKill, options_);
  ASSERT_OK(log_->truncate(8));

  EXPECT_LT(meter.peak_bytes(), GetParam() / 2);
}

TEST_P(FollowerMemory, TheMeterShowsTheDecompressionOfARetry) {
  follow();
  const HeapMeter meter;

  EXPECT_EQ(must_append(*log_, std::move(large_)), 0);

  EXPECT_GE(meter.peak_bytes(), GetParam());
}

INSTANTIATE_TEST_SUITE_P(, FollowerMemory, ::testing::Values(8 << 20, 32 << 20));

}  // namespace
}  // namespace oncelog::testing
