// The cost of opening a log and of searching its aborted transactions, counted in operations.
#include <algorithm>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "recovery/plan/plan.h"
#include "tests/recovery/log_image.h"
#include "tests/recovery/recovery_support.h"
#include "tests/support/temp_directory.h"

namespace oncelog::test {
namespace {

/// Analyses a compacted log in which only the markers of the aborted transactions remain.
std::int64_t bytes_read_with_compacted_aborts(int aborts) {
  LogImage image;
  TxnIndex index(0);
  for (int i = 0; i < aborts; ++i) {
    image.skip_to(image.next_offset() + 1);
    const Offset marker = image.add_marker(7, 0, false).first_offset;
    index.append({7, marker - 1, marker, marker + 1});
  }
  image.file(file_name(FileKind::kTxnIndex, 0)) = index.encode();
  SimIo io(image.disk());
  std::int64_t bytes = 0;
  io.on_operation([&](const SimOperation& operation) { bytes += operation.bytes; });
  const auto plan = analyse(io.files(), LogImage::kDirectory, {}, small_options());
  EXPECT_FALSE(plan.value()->segments[0].write_txn_index);
  return bytes;
}

TEST(RecoveryScaling, ReadsAreLinearInCompactedAborts) {
  EXPECT_LE(bytes_read_with_compacted_aborts(1000), 11 * bytes_read_with_compacted_aborts(100));
}

TEST(RecoveryScaling, ASearchSkipsLaterAbortsInLogarithmicSteps) {
  constexpr Offset kAborts = 100'000;
  constexpr Offset kLongRunning = 77'777;
  TxnIndex index(0);
  for (Offset i = 0; i < kAborts; ++i)
    index.append({i, i == kLongRunning ? 0 : 2 * i, 2 * i + 1, 0});
  std::vector<ProducerId> found;

  const std::size_t steps = index.for_each_overlap(
      10, 14, [&](const AbortedTxn& txn) { found.push_back(txn.producer_id); });

  EXPECT_EQ(found, (std::vector<ProducerId>{5, 6, kLongRunning}));
  EXPECT_LT(steps, 400U);
}

TEST(RecoveryScaling, APlanHoldsABoundedNumberOfDescriptors) {
  const TempDirectory directory;
  for (Offset base = 0; base < 100; ++base)
    ASSERT_TRUE(
        real_files().open(directory.string() + '/' + log_name(base), OpenMode::kCreate).ok());

  const auto plan = analyse(real_files(), directory.string(), {}, small_options());

  ASSERT_TRUE(plan.ok());
  const auto is_open = [](const SegmentPlan& segment) {
    return segment.open.log->native_handle() >= 0;
  };
  EXPECT_LE(std::ranges::count_if((*plan)->segments, is_open), 8);
}

}  // namespace
}  // namespace oncelog::test
