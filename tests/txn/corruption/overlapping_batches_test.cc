// Fetches from a compacted segment in which a corrupt base offset makes two batches overlap.
#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

/// A segment with the batches 0, 4, 6 to 7, 9 and 13. The parameter is the index interval.
class OverlappingBatches : public CorruptLog, public ::testing::WithParamInterface<int> {
 protected:
  static constexpr Offset kSegmentEnd = 14;

  void SetUp() override {
    options_.index_interval_bytes = GetParam();
    create();
    for (const char* key : {"a", "x", "x", "x", "b", "x"})
      put(*log_, key, "v");
    must_append(*log_, make_keyed({{"c", "v"}, {"d", "v"}}));
    for (const char* key : {"x", "e", "x", "x", "x", "x"})
      put(*log_, key, "v");
    ASSERT_OK(log_->roll());
    must_compact(*log_);
    ASSERT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 4, 6, 7, 9, 13}));
  }

  /// Changes a base offset on the disk, and lets a scrub find that.
  void move_batch(Offset from, std::uint8_t to) {
    std::vector<std::byte> bytes = bytes_of(0);
    bytes.at(position_of(0, from) + kLowOffsetBit.byte) = std::byte{to};
    ASSERT_OK(machine_.disk().write_file(path(0), bytes));
    ASSERT_EQ(log_->scrub().value().findings.size(), 1U);
  }

  /// Fetches of both kinds fail from `first` to `last`, and return the right batch elsewhere.
  void expect_refused(Offset first, Offset last) {
    const Offsets batch_ends{1, 5, 8, 10, kSegmentEnd};
    for (const bool ranges : {false, true}) {
      for (Offset offset = 0; offset < kSegmentEnd; ++offset) {
        SCOPED_TRACE((ranges ? "file ranges at " : "batches at ") + std::to_string(offset));
        const Result<FetchPage> page =
            fetch({.offset = offset, .bytes_max = 1, .file_ranges_only = ranges});
        if (offset >= first && offset <= last) {
          EXPECT_ERROR(ErrorCode::kDamaged, page);
          continue;
        }
        ASSERT_OK(page);
        EXPECT_EQ(page->next_offset, *std::ranges::upper_bound(batch_ends, offset));
      }
      EXPECT_EQ(fetch({.offset = 0, .file_ranges_only = ranges}).value().next_offset, first);
    }
  }
};
INSTANTIATE_TEST_SUITE_P(IndexIntervals, OverlappingBatches, ::testing::Values(1, 100, 4096));

TEST_P(OverlappingBatches, NeitherIsServedIfTheLastBatchWasLowered) {
  move_batch(13, 9);
  expect_refused(8, 13);
}

TEST_P(OverlappingBatches, NeitherIsServedIfTheSecondWasLoweredIntoTheGapBeforeTheFirst) {
  move_batch(6, 2);
  expect_refused(1, 8);
}

TEST_P(OverlappingBatches, NeitherIsServedIfTheFirstWasRaisedAndTheSecondFitsAfterIt) {
  move_batch(4, 6);

  // Offsets 7 and 8 may be served: an index entry for offset 7 confirms the second batch.
  for (const bool ranges : {false, true}) {
    EXPECT_EQ(fetch({.offset = 0, .file_ranges_only = ranges}).value().next_offset, 1);
    EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 4, .file_ranges_only = ranges}));
    EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 6, .file_ranges_only = ranges}));
    EXPECT_EQ(fetch({.offset = 9, .file_ranges_only = ranges}).value().next_offset, kSegmentEnd);
  }
}

TEST_P(OverlappingBatches, TheSecondIsServedIfItCannotFitAfterTheFirst) {
  move_batch(4, 7);
  expect_refused(1, 5);
}

TEST_P(OverlappingBatches, TheSecondIsServedIfItEndsAtTheSegmentsLastOffset) {
  move_batch(9, 13);
  expect_refused(8, 12);
}

TEST_P(OverlappingBatches, TheFirstIsServedIfItCannotFitBeforeTheSecond) {
  move_batch(6, 1);
  expect_refused(5, 8);
}

TEST_P(OverlappingBatches, TheSecondIsNotServedFromThePageCacheBeforeTheCorruptionIsKnown) {
  ASSERT_OK(fetch({.offset = 0, .file_ranges_only = true, .range_check = RangeCheck::kNever}));
  flip_cached(0, 13, {kLowOffsetBit.byte, 2});  // 13 becomes 9

  EXPECT_ERROR(ErrorCode::kDamaged,
               fetch({.offset = 9, .file_ranges_only = true, .range_check = RangeCheck::kNever}));
}

}  // namespace
}  // namespace oncelog::testing
