// A page of file ranges has the batches and the errors that the scanner finds one by one.
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/sim.h"

#include "storage/sim/random.h"
#include "tests/support/assert_ok.h"
#include "tests/support/stored_batches.h"
#include "txn/log/read/segment_reader.h"

namespace oncelog::testing::range_walk_test {
namespace {

struct RandomSegment {
  std::vector<std::byte> bytes;
  std::vector<std::size_t> positions;
  Offset end = 0;
};

RandomSegment draw_segment(sim::Random& random) {
  const auto gap_percent = static_cast<std::uint32_t>(random.below(3) * 30);
  const auto legacy_percent = static_cast<std::uint32_t>(random.below(3) * 5);
  const std::uint64_t size_max =
      std::array<std::uint64_t, 3>{300, 2000, 20'000}.at(random.below(3));
  RandomSegment segment;
  while (segment.bytes.size() < 200'000) {
    if (random.percent(gap_percent)) segment.end += static_cast<Offset>(random.below(9));
    const auto make = random.percent(legacy_percent) ? stored_legacy_batch : stored_batch;
    const std::vector<std::byte> batch = make(segment.end++, random.below(size_max));
    segment.positions.push_back(segment.bytes.size());
    segment.bytes.insert(segment.bytes.end(), batch.begin(), batch.end());
  }
  return segment;
}

/// The base offsets of a page's batches, its size, and its corruption.
struct Walked {
  std::vector<Offset> offsets;
  std::int64_t bytes = 0;
  std::string error;
};

Walked scan_one_by_one(const LogSegment& segment, const FetchRequest& request, Offset stop) {
  const std::shared_ptr<File> file = segment.file().value();
  const bool verifies = request.range_check == RangeCheck::kAlways;
  const BatchLocator locator(segment, *file, segment.size(), verifies,
                             request.range_check != RangeCheck::kNever);
  // The smallest reads leave the locator nothing in the buffer either.
  SegmentScanner scanner(
      *file,
      {.end = segment.size(), .check_crc = verifies, .headers_only = !verifies, .chunk_bytes = 1});
  for (Walked page;;) {
    const BatchLocator::Step step = locator.next(scanner).value();
    if (step.corruption) page.error = to_string(locator.error_of(*step.corruption));
    if (!step.batch || step.batch->header.last_offset() >= stop) return page;
    const bool fits = step.batch->end() <= request.bytes_max;
    if (!fits && !page.offsets.empty()) return page;
    page.offsets.push_back(step.batch->header.base_offset);
    page.bytes = step.batch->end();
    if (!fits) return page;
  }
}

Walked read_ranges(const LogSegment& segment, const FetchRequest& request, Offset stop) {
  FetchBuffer buffer;
  DiskAccess access;
  FetchPageBuilder builder(buffer, request, access);
  const Result<SegmentRead> read = SegmentReader(segment, request, stop, builder).read(0);
  Walked page;
  if (!read.ok()) return {{}, 0, to_string(read.error())};
  if (read->fault) page.error = to_string(read->fault->error);
  for (std::size_t i = 0; i < builder.count(); ++i)
    page.offsets.push_back(builder.header(i).base_offset);
  const FetchPage finished = builder.finish();
  for (const FileRange& range : finished.file_ranges()) {
    EXPECT_EQ(range.position, page.bytes);
    page.bytes += range.bytes;
  }
  return page;
}

/// The parameter is the byte of a header that is corrupt, or -1.
class RangeWalk : public ::testing::TestWithParam<int> {};

TEST_P(RangeWalk, AgreesWithTheScanner) {
  sim::Random random(static_cast<std::uint64_t>(GetParam()) + 2);
  for (int round = 0; round < 24; ++round) {
    RandomSegment stored = draw_segment(random);
    if (GetParam() >= 0) {
      const std::size_t at = stored.positions.at(random.below(stored.positions.size() - 2));
      stored.bytes.at(at + static_cast<std::size_t>(GetParam())) ^= std::byte{1} << random.below(8);
    }
    SimIo io(std::make_shared<SimDisk>());
    ASSERT_OK(io.disk().write_file("/t-0/0.log", stored.bytes));
    SegmentCache cache(io.files(), 1, 0);
    SidecarSegment summary;
    summary.size = std::ssize(stored.bytes);
    summary.last_offset = stored.end - 1;
    LogSegment segment(cache, "/t-0/0", summary, 0);
    // Rebuilding the indexes would find the corruption first.
    segment.pin(io.files().open("/t-0/0.log", OpenMode::kRead).value(),
                std::make_shared<SegmentIndexes>());
    segment.unverified().remove(0, summary.size);
    for (const RangeCheck check :
         {RangeCheck::kNever, RangeCheck::kWhenInDoubt, RangeCheck::kAlways}) {
      const FetchRequest request{.bytes_max = static_cast<std::int64_t>(random.below(300'000)),
                                 .verdicts = true,
                                 .file_ranges_only = true,
                                 .range_check = check};
      const auto stop =
          static_cast<Offset>(random.below(3 * static_cast<std::uint64_t>(stored.end)));

      const Walked expected = scan_one_by_one(segment, request, stop);  // also loads the file
      const Walked found = read_ranges(segment, request, stop);

      ASSERT_EQ(found.offsets, expected.offsets) << round;
      ASSERT_EQ(found.bytes, expected.bytes) << round;
      ASSERT_EQ(found.error, expected.error) << round;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(EachByteOfTheHeader, RangeWalk,
                         ::testing::Range(-1, static_cast<int>(kBatchHeaderBytes)));

}  // namespace
}  // namespace oncelog::testing::range_walk_test
