// Corruption below the log start offset, where the leader epoch cache has no entries, blocks no
// truncation that keeps only deleted records.
#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

using DeletedRecords = CorruptLog;
class CorruptDeletedRecord : public AnyCorruptBit {
 protected:
  void SetUp() override {
    fill();
    ASSERT_OK(log_->delete_records(18));
    flip(10, 15, GetParam());
  }
  void expect_intact_and_empty_at(Offset offset) {
    EXPECT_EQ(log_->offsets().log_start, offset);
    EXPECT_EQ(put(*log_, "key", "v"), offset);
    EXPECT_EQ(offsets_of(contents_of(*log_)), Offsets{offset});
    EXPECT_TRUE(log_->scrub().value().findings.empty());
  }
};
// A truncation reads only the headers, as long as those are intact.
INSTANTIATE_TEST_SUITE_P(HeaderBits, CorruptDeletedRecord,
                         ::testing::Values(kTimestampBit, kEpochBit, kHighOffsetBit));

TEST_P(CorruptDeletedRecord, ATruncationToItRemovesIt) {
  ASSERT_OK(log_->truncate(15));

  expect_intact_and_empty_at(15);
}

TEST_P(CorruptDeletedRecord, ATruncationToTheLogStartRemovesIt) {
  ASSERT_OK(log_->truncate(18));

  expect_intact_and_empty_at(18);
}

TEST_P(CorruptDeletedRecord, ATruncationThatKeepsARecordFailsAndRemovesNothing) {
  const std::vector<std::byte> before = bytes_of(10);

  EXPECT_ERROR(ErrorCode::kDamaged, log_->truncate(19));

  EXPECT_EQ(bytes_of(10), before);
}

TEST_F(DeletedRecords, AnInterruptedTruncationOfTheirCorruptSegmentRestoresNone) {
  fill();
  ASSERT_OK(log_->delete_records(18));
  stop();
  flip(10, 15, kEpochBit);
  ASSERT_OK(start());

  machine_.for_each_crash_state([&] { ASSERT_OK(log_->truncate(15)); },
                                [&](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"/a", "/b"}));
                                  const auto log = crashed.store().open_log(name_, options_);
                                  ASSERT_OK(log);
                                  const LogOffsets offsets = (*log)->offsets();
                                  EXPECT_TRUE(offsets.log_start == 18 || offsets.log_end == 15);
                                });
}

TEST_F(DeletedRecords, ATruncationKeepsTheirIntactSegment) {
  fill();
  ASSERT_OK(log_->delete_records(18));

  ASSERT_OK(log_->truncate(15));

  EXPECT_EQ(bases_of(*log_).back(), 10);
}

TEST_F(DeletedRecords, ATruncationRemovesAChangedEpochOfTheBatchInWhichTheLogStarts) {
  create();
  put(*log_, "a", "v");
  must_append(*log_, make_keyed({{"b", "v"}, {"c", "v"}, {"d", "v"}}));
  ASSERT_OK(log_->delete_records(2));
  ASSERT_OK(log_->flush());
  flip(0, 1, kEpochBit);

  ASSERT_OK(log_->truncate(3));

  EXPECT_TRUE(log_->scrub().value().findings.empty());
}

}  // namespace
}  // namespace oncelog::testing
