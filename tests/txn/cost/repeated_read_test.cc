// Reads that must not grow with the size of the batches, or with the number of partitions.
#include <gtest/gtest.h>

#include "recovery/plan/decoded_files.h"
#include "recovery/plan/recover.h"
#include "tests/support/stored_batches.h"
#include "tests/txn/cost/cost_world.h"

namespace oncelog::testing::repeated_read_test {
namespace {

TEST(FileRanges, OfLargeBatchesBetweenSmallOnesReadLittleButTheHeaders) {
  CostWorld world{SimDisk()};
  const auto log = world.store().open_log({"t", 0}).value();
  for (Offset i = 0; i < 40; ++i)
    ASSERT_OK(log->append(Buffer::copy_of(stored_batch(0, i % 2 == 0 ? 100'000 : 10))));
  ASSERT_OK(log->flush());
  FetchBuffer buffer;
  const FetchRequest all{
      .bytes_max = 4 << 20, .file_ranges_only = true, .range_check = RangeCheck::kNever};

  const IoCost cost = world.measure(
      [&](CostWorld&) { EXPECT_EQ(log->fetch(all, buffer).value().next_offset, 40); });

  EXPECT_GT(cost.read_bytes, 0);
  EXPECT_LE(cost.read_bytes, 24 * 4096);  // a page for each of the 20 pairs, and the search
}

class CountedDecodings : public DecodedFiles {
 public:
  using DecodedFiles::DecodedFiles;
  using DecodedFiles::decodings;
};

TEST(CleanerCheckpoint, IsDecodedOnceForAllPartitions) {
  constexpr int kPartitions = 200;
  std::string text = "0\n" + std::to_string(kPartitions) + "\n";
  for (int partition = 0; partition < kPartitions; ++partition)
    text += "t " + std::to_string(partition) + " " + std::to_string(partition + 7) + "\n";
  SimIo io(std::make_shared<SimDisk>());
  ASSERT_OK(io.disk().write_file("/d/cleaner-offset-checkpoint", std::as_bytes(std::span(text))));
  CountedDecodings files(io.files());

  for (int partition = 0; partition < kPartitions; ++partition)
    ASSERT_EQ(read_cleaner_checkpoint(files, "/d/t-" + std::to_string(partition)), partition + 7);

  EXPECT_EQ(files.decodings(), 1U);
}

}  // namespace
}  // namespace oncelog::testing::repeated_read_test
