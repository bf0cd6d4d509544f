// What fetches and scrubs do with corrupt bytes from the disk, and with known corruption.
#include "oncelog/inspect.h"

#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

using FetchOfCorruptLog = CorruptLog;
using ScrubOfCorruptLog = CorruptLog;
class KnownCorruptBit : public AnyCorruptBit {};
INSTANTIATE_TEST_SUITE_P(Bits, KnownCorruptBit, kAnyBit);

FetchRequest ranges_at(Offset offset, RangeCheck check = FetchRequest().range_check) {
  return {.offset = offset, .file_ranges_only = true, .range_check = check};
}

TEST_P(KnownCorruptBit, IsNotServedWhateverTheRequestChecks) {
  fill();
  ASSERT_EQ(fetch(ranges_at(0)).value().next_offset, kEnd);
  flip_cached(10, 15, GetParam());
  ASSERT_EQ(log_->scrub().value().findings.size(), 1U);

  for (FetchRequest request : {ranges_at(0), ranges_at(0, RangeCheck::kNever),
                               FetchRequest{.offset = 0, .verify_crc = false}}) {
    EXPECT_EQ(fetch(request).value().next_offset, 15);
    request.offset = 15;
    EXPECT_ERROR(ErrorCode::kDamaged, fetch(request));
    request.offset = 16;
    EXPECT_EQ(fetch(request).value().next_offset, kEnd);
  }
}

TEST_P(KnownCorruptBit, IsFoundByAScrubInTheActiveSegment) {
  fill();
  flip(30, 32, GetParam());

  const ScrubReport report = log_->scrub().value();

  ASSERT_EQ(report.findings.size(), 1U);
  EXPECT_EQ(report.next_offset, 30);
  EXPECT_TRUE(is_reported(30));
}

TEST_F(FetchOfCorruptLog, APageThatEndsAtCorruptionMakesItKnown) {
  fill();
  ASSERT_OK(fetch(ranges_at(0)));
  flip_cached(10, 15, kValueBit);

  ASSERT_EQ(fetch(ranges_at(10, RangeCheck::kAlways)).value().next_offset, 15);

  EXPECT_TRUE(is_reported(10));
  EXPECT_EQ(damage_events(), 1);
  EXPECT_ERROR(ErrorCode::kDamaged, fetch(ranges_at(15)));
  EXPECT_EQ(damage_events(), 1);
}

TEST_F(FetchOfCorruptLog, VerifiesBytesAgainAfterTheyLeftThePageCache) {
  fill();
  ASSERT_OK(fetch(ranges_at(0)));
  flip(10, 15, kValueBit);

  EXPECT_ERROR(ErrorCode::kDamaged, fetch(ranges_at(15)));
}

TEST_F(FetchOfCorruptLog, VerifiesBytesThatWereLoadedAfterAFetchCouldNotWait) {
  fill();
  const FetchPage earlier = fetch(ranges_at(10)).value();
  flip(10, 15, kValueBit);
  FetchBuffer buffer;
  ASSERT_FALSE(log_->try_fetch(ranges_at(15), buffer).has_value());
  std::vector<std::byte> loaded(bytes_of(10).size());
  ASSERT_OK(earlier.file_ranges().front().file->read_at(0, loaded));

  EXPECT_ERROR(ErrorCode::kDamaged, fetch(ranges_at(15)));
}

TEST_F(FetchOfCorruptLog, RefusesASegmentInWhichAnOffsetMayHaveMoved) {
  create();
  for (const char* key : {"a", "x", "b", "x", "x", "c"})
    put(*log_, key, "v");
  ASSERT_OK(log_->roll());
  put(*log_, "d", "v");
  must_compact(*log_);
  ASSERT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 2, 4, 5, 6}));
  flip(0, 2, kLowOffsetBit);

  ASSERT_EQ(log_->scrub().value().findings.size(), 1U);

  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 1}));
  EXPECT_OK(fetch({.offset = 6}));
}

TEST_F(FetchOfCorruptLog, BuildsNoIndexFromCorruptHeaders) {
  fill();
  stop();
  ASSERT_OK(start());
  remove(path(10, FileKind::kOffsetIndex));
  flip(10, 15, kEpochBit);

  EXPECT_EQ(fetch({.offset = 12}).value().next_offset, 15);

  EXPECT_TRUE(is_reported(10));
}

TEST_F(FetchOfCorruptLog, KnownCorruptionSurvivesATruncationAboveIt) {
  fill();
  flip(10, 12, kValueBit);
  ASSERT_FALSE(fetch({.offset = 12}).ok());

  ASSERT_OK(log_->truncate(17));

  EXPECT_ERROR(ErrorCode::kDamaged, fetch(ranges_at(12, RangeCheck::kNever)));
}

TEST_F(ScrubOfCorruptLog, FindsBytesAfterTheLastBatch) {
  fill();
  std::vector<std::byte> bytes = bytes_of(10);
  bytes.push_back(std::byte{1});
  ASSERT_OK(machine_.disk().write_file(path(10), bytes));

  EXPECT_EQ(log_->scrub().value().findings.size(), 1U);
}

TEST_F(ScrubOfCorruptLog, AcceptsBatchesThatAreOnlyInTheJournal) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  machine_.options().journal_bytes_max = 256 << 10;
  fill();
  put(*log_, "key", "in memory");
  ASSERT_LT(log_->file_end(), log_->offsets().log_end);

  EXPECT_TRUE(log_->scrub().value().findings.empty());

  EXPECT_OK(log_->integrity());
}

TEST_F(CorruptLog, ATimestampLookupReturnsTheEpochInWhichTheBatchWasAppended) {
  fill();
  flip(0, 0, kEpochBit);

  EXPECT_EQ(log_->offset_for_timestamp(0, Isolation::kReadUncommitted).value().leader_epoch, 1);
}

/// A sealed segment has the offsets 0, 3 and 4. A flipped bit moves the second batch to offset 1,
/// so that the gap follows it. The parameter selects file ranges.
class BatchMovedDown : public CorruptLog, public ::testing::WithParamInterface<bool> {
 protected:
  void SetUp() override {
    options_.visibility = Visibility::kEmbedder;
    create();
    for (const Offset offset : {0, 3, 4})
      must_append(*log_, numbered(make_keyed({{"a", "v"}}), offset, 1), as_replica(1));
    ASSERT_OK(log_->roll());
    ASSERT_OK(log_->flush());
    ASSERT_OK(log_->set_high_watermark(4));
    stop();
    flip(0, 3, {kLowOffsetBit.byte, 1});
    ASSERT_OK(start());
  }

  FetchRequest request_{
      .file_ranges_only = GetParam(), .range_check = RangeCheck::kNever, .verify_epochs = true};
};
INSTANTIATE_TEST_SUITE_P(FileRanges, BatchMovedDown, ::testing::Bool());

TEST_P(BatchMovedDown, IsFoundIfTheNextBatchIsNotVisible) {
  request_.isolation = Isolation::kReadUncommitted;
  ASSERT_EQ(log_->offsets().high_watermark, 4);

  EXPECT_ERROR(ErrorCode::kDamaged, fetch(request_));
}

TEST_P(BatchMovedDown, IsFoundIfTheNextBatchDoesNotFit) {
  request_.isolation = Isolation::kLogEnd;
  request_.bytes_max = std::ssize(bytes_of(0)) - 1;

  EXPECT_ERROR(ErrorCode::kDamaged, fetch(request_));
}

TEST_P(BatchMovedDown, IsWithheldAfterATruncationHasFailed) {
  ASSERT_FALSE(log_->truncate(3).ok());
  request_.isolation = Isolation::kLogEnd;

  EXPECT_ERROR(ErrorCode::kBusy, fetch(request_));
}

/// The parameters are the batch's offset, whether the index lists it, and whether to fetch ranges.
class BatchMovedUp : public CorruptLog,
                     public ::testing::WithParamInterface<std::tuple<Offset, bool, bool>> {};
INSTANTIATE_TEST_SUITE_P(Places, BatchMovedUp,
                         ::testing::Combine(::testing::Values(0, 2), ::testing::Bool(),
                                            ::testing::Bool()));

TEST_P(BatchMovedUp, IsFoundByAFetchAtItsNewOffset) {
  const auto [offset, is_indexed, wants_ranges] = GetParam();
  options_.index_interval_bytes = is_indexed ? 0 : 4096;
  create();
  for (const Offset stored : {0, 2, 4})
    must_append(*log_, numbered(make_keyed({{"a", "v"}}), stored, 1), as_replica(1));
  ASSERT_OK(log_->roll());
  ASSERT_OK(log_->flush());
  stop();
  flip(0, offset, kLowOffsetBit);
  ASSERT_OK(start());

  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = offset + 1,
                                           .bytes_max = 1,
                                           .file_ranges_only = wants_ranges,
                                           .range_check = RangeCheck::kNever,
                                           .verify_epochs = true}));
}

TEST_F(CorruptLog, ATimestampLookupFailsOnceABatchIsKnownToHaveMovedWithinAGap) {
  fill_with_gaps();
  flip(0, 0, kLowOffsetBit);
  ASSERT_OK(log_->scrub());

  EXPECT_ERROR(ErrorCode::kDamaged, log_->offset_for_timestamp(0, Isolation::kReadUncommitted));
}

TEST_F(CorruptLog, AnOfflineTimestampLookupFailsAtOrAfterARaisedBaseOffset) {
  options_.cleanup_compact = false;
  options_.index_interval_bytes = 4096;
  create();
  for (int i = 0; i < 10; ++i)
    must_append(*log_, make_batch({.timestamp = kNow + i}));
  ASSERT_OK(log_->roll());
  stop();
  flip(0, 2, {kLowOffsetBit.byte, 2});
  const auto view = PartitionInspector::open(machine_.io().files(), directory_, {});
  ASSERT_OK(view);

  EXPECT_EQ(view->offset_for_time(kNow + 1).value(), 1);
  EXPECT_ERROR(ErrorCode::kDamaged, view->offset_for_time(kNow + 2));
  EXPECT_ERROR(ErrorCode::kDamaged, view->offset_for_time(kNow + 3));
}

/// The scan finds no valid batch between the corruption of one segment and that of the next.
class AdjacentCorruptSegments : public CorruptLog {
 protected:
  void SetUp() override {
    fill();
    stop();
    flip(10, 15, kEpochBit);
    flip(20, 20, kValueBit);
    remove(path(10, FileKind::kOffsetIndex));
    options_.on_damage = OnDamage::kReadOnly;
    ASSERT_OK(start());
  }
};

TEST_F(AdjacentCorruptSegments, AReadOnlyLogServesTheCorruptBatchOfNeither) {
  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 15, .bytes_max = 1}));
  EXPECT_ERROR(ErrorCode::kDamaged, fetch({.offset = 20}));
  EXPECT_EQ(fetch({.offset = 21}).value().next_offset, kEnd);
}

TEST_F(AdjacentCorruptSegments, EachIsReportedWithItsOwnOffsets) {
  const std::vector<DamageFinding> damage = log_->recovery_report().damage;

  ASSERT_EQ(damage.size(), 2U);
  EXPECT_EQ(std::pair(damage[0].first_offset, damage[0].last_offset), std::pair(10L, 19L));
  EXPECT_EQ(std::pair(damage[1].first_offset, damage[1].last_offset), std::pair(20L, 20L));
}

}  // namespace
}  // namespace oncelog::testing
