// The decisions of compaction, one by one: what is cleanable, the key map, transactions, the filter
// of a batch, groups of segments.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/format/batch_header.h"
#include "tests/txn/compaction/compaction_support.h"
#include "txn/log/compaction/batch_filter.h"
#include "txn/log/compaction/cleanable.h"
#include "txn/log/compaction/cleaned_txns.h"
#include "txn/log/compaction/offset_map.h"
#include "txn/log/compaction/segment_groups.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

Hash128 hash_of(const std::string& key) {
  return xxh3_128(std::as_bytes(std::span(key.data(), key.size())));
}

CleaningLimits limits_to(Offset safe_end, std::optional<Offset> cleaned_to = {}) {
  CleaningLimits limits;
  limits.safe_end = safe_end;
  limits.log_end = 400;
  limits.cleaned_to = cleaned_to;
  limits.now_ms = 10'000;
  limits.lag_max_ms = INT64_MAX;
  return limits;
}

const std::vector<CleanableSegment> kSegments{
    {0, 100, 1000, 900}, {100, 200, 2000, 1900}, {200, 300, 3000, 2900}, {300, 400, 4000, 3900}};

TEST(Cleanable, WholeSealedSegmentsBelowTheSafeEnd) {
  EXPECT_EQ(find_cleanable(kSegments, limits_to(400)).end, 300) << "never the active one";
  EXPECT_EQ(find_cleanable(kSegments, limits_to(250)).end, 200);
  EXPECT_EQ(find_cleanable(kSegments, limits_to(200)).end, 200);
  EXPECT_EQ(find_cleanable(kSegments, limits_to(50)).end, 0);

  const Cleanable some = find_cleanable(kSegments, limits_to(400, 100));

  EXPECT_EQ(some.first_dirty, 100);
  EXPECT_EQ(some.clean_bytes, 100);
  EXPECT_EQ(some.dirty_bytes, 500);
  EXPECT_DOUBLE_EQ(some.dirty_ratio(), 5.0 / 6);
  EXPECT_EQ(find_cleanable(kSegments, limits_to(400, 300)).dirty_bytes, 0);
}

TEST(Cleanable, YoungSegmentsStayAndOldOnesAreOverdue) {
  CleaningLimits limits = limits_to(400);
  limits.lag_min_ms = 7'500;

  EXPECT_EQ(find_cleanable(kSegments, limits).end, 200) << "the third is 7 seconds old";
  limits.lag_max_ms = 9'000;
  EXPECT_TRUE(find_cleanable(kSegments, limits).overdue) << "the first batch is 9.1 seconds old";
  limits.lag_max_ms = 9'100;
  EXPECT_FALSE(find_cleanable(kSegments, limits).overdue);
}

TEST(Cleanable, H043ACheckpointThatMakesNoSenseSaysNothing) {
  CleaningLimits limits = limits_to(400, 5000);
  limits.log_start = 20;

  EXPECT_EQ(find_cleanable(kSegments, limits).first_dirty, 20) << "above the log end";
  limits.cleaned_to = 10;
  EXPECT_EQ(find_cleanable(kSegments, limits).first_dirty, 20) << "below the log start";
  limits.cleaned_to = 350;
  EXPECT_EQ(find_cleanable(kSegments, limits).dirty_bytes, 0) << "in the active segment";
}

TEST(Cleanable, H108SizesAddUpBeyond32Bits) {
  const std::vector<CleanableSegment> large{{0, 2'000'000'000, 1, 1},
                                            {10, 2'000'000'000, 1, 1},
                                            {20, 2'000'000'000, 1, 1},
                                            {30, 0, 1, 1}};

  const Cleanable range = find_cleanable(large, limits_to(30, 10));

  EXPECT_EQ(range.dirty_bytes, 4'000'000'000);
  EXPECT_NEAR(range.dirty_ratio(), 2.0 / 3, 1e-9);
}

TEST(OffsetMap, KnowsTheLastOffsetOfEachKey) {
  OffsetMap map(kMiB, 10'000);
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 10'000; ++i)
      ASSERT_TRUE(map.put(hash_of(std::to_string(i)), round * 10'000 + i)) << i;
  }

  EXPECT_EQ(map.size(), 10'000U);
  EXPECT_EQ(map.find(hash_of("17")), 10'017);
  EXPECT_EQ(map.find(hash_of("none")), kNoOffset);
}

TEST(OffsetMap, StaysWithinItsMemoryAndTakesNoMoreThanIsNeeded) {
  OffsetMap small(24 * 100, 1'000'000);
  std::size_t taken = 0;
  while (small.put(hash_of(std::to_string(taken)), 1))
    ++taken;

  EXPECT_LE(small.memory_bytes(), 24 * 100);
  EXPECT_GE(taken, 75U);
  EXPECT_TRUE(small.put(hash_of("0"), 2)) << "a key that is there has its place";
  EXPECT_EQ(small.find(hash_of("0")), 2);
  EXPECT_EQ(small.find(hash_of(std::to_string(taken))), kNoOffset);
  EXPECT_LT(OffsetMap(kMiB, 100).memory_bytes(), 24 * 130);
  EXPECT_TRUE(OffsetMap(0, 0).put(hash_of("a"), 1)) << "one key at least, so that a pass moves on";
}

BatchHeader data_header(ProducerId producer_id, Offset base, bool transactional = true) {
  BatchHeader header;
  header.base_offset = base;
  header.producer_id = producer_id;
  header.attributes = transactional ? batch_attribute::kTransactional : 0;
  return header;
}

BatchHeader marker_header(ProducerId producer_id, Offset base) {
  BatchHeader header = data_header(producer_id, base);
  header.attributes = batch_attribute::kTransactional | batch_attribute::kControl;
  return header;
}

TEST(CleanedTxns, AMarkerStaysAsLongAsABatchOfItsTransactionWasMet) {
  CleanedTxns txns;
  txns.add_aborted({7, 10, 20, 10});

  EXPECT_FALSE(txns.add_data(data_header(7, 5))) << "committed before";
  EXPECT_FALSE(txns.add_control(marker_header(7, 6), ControlType::kCommit).dead);
  EXPECT_TRUE(txns.add_data(data_header(7, 10)));
  EXPECT_FALSE(txns.add_data(data_header(8, 11)));
  const CleanedTxns::Marker abort = txns.add_control(marker_header(7, 20), ControlType::kAbort);
  EXPECT_FALSE(abort.dead);
  ASSERT_TRUE(abort.entry.has_value());
  EXPECT_EQ(abort.entry->first_offset, 10);
  EXPECT_FALSE(txns.add_data(data_header(7, 21))) << "its next transaction";
  EXPECT_TRUE(txns.add_control(marker_header(9, 22), ControlType::kCommit).dead);
  EXPECT_TRUE(txns.add_control(marker_header(9, 23), std::nullopt).dead) << "emptied before";
  EXPECT_FALSE(txns.add_control(marker_header(9, 24), ControlType::kUnknown).dead);
}

TEST(CleanedTxns, H018AnAbortWithoutDataTakesNoOtherEntry) {
  CleanedTxns txns;
  txns.add_aborted({7, 10, 20, 10});

  EXPECT_TRUE(txns.add_control(marker_header(7, 5), ControlType::kAbort).dead);
  EXPECT_TRUE(txns.add_data(data_header(7, 10)));
}

TEST(CleanedTxns, BehindWhatCouldNotBeReadNoMarkerIsDead) {
  CleanedTxns txns;
  txns.add_aborted({7, 10, 20, 10});
  txns.mark_unread();

  EXPECT_FALSE(txns.add_control(marker_header(8, 15), ControlType::kCommit).dead);
  EXPECT_TRUE(txns.add_control(marker_header(7, 20), ControlType::kAbort).entry.has_value());
}

/// Filters one batch with the keys of `later` known from higher offsets.
class FilterTest : public ::testing::Test {
 protected:
  FilteredBatch filter(const Buffer& batch, const BatchFate& fate = {}) {
    rules_.newest = &map_;
    rules_.mapped_end = 1000;
    rules_.now_ms = kNow;
    rules_.delete_retention_ms = 60'000;
    Result<FilteredBatch> out =
        filter_batch(RecordBatchView::parse(batch.bytes()).value(), fate, rules_);
    EXPECT_TRUE(out.ok()) << to_string(out.error());
    return out.ok() ? std::move(*out) : FilteredBatch{};
  }
  static BatchHeader header(const FilteredBatch& filtered) {
    const RecordBatchView view = RecordBatchView::parse(filtered.bytes.bytes()).value();
    EXPECT_TRUE(view.crc_matches());
    return view.header();
  }
  OffsetMap map_{kMiB, 100};
  FilterRules rules_;
};

TEST_F(FilterTest, H038OfOneKeyInOneBatchTheLastRecordStaysAtItsPlace) {
  const Buffer batch = make_keyed({{"k", "1"}, {"k", "2"}, {"j", "3"}, {"k", "4"}, {"j", "5"}},
                                  {.producer_id = 7, .epoch = 1, .sequence = 10});
  map_.put(hash_of("k"), 3);
  map_.put(hash_of("j"), 4);

  const FilteredBatch filtered = filter(batch);

  ASSERT_EQ(filtered.kind, FilteredBatch::Kind::kChanged);
  EXPECT_EQ(filtered.records_read, 5);
  EXPECT_EQ(filtered.records_kept, 2);
  const BatchHeader now = header(filtered);
  EXPECT_EQ(now.last_offset_delta, 4);
  EXPECT_EQ(now.base_sequence, 10);
  const Records records =
      read_records(RecordBatchView::parse(filtered.bytes.bytes()).value()).value();
  EXPECT_EQ(records.records.front().offset, 3);
  EXPECT_EQ(records.records.back().offset, 4);
}

TEST_F(FilterTest, WhatStaysWholeKeepsItsBytes) {
  EXPECT_EQ(filter(make_keyed({{"a", "1"}})).kind, FilteredBatch::Kind::kSame);
  rules_.mapped_end = 0;
  map_.put(hash_of("a"), 500);
  EXPECT_EQ(filter(make_keyed({{"a", "1"}})).kind, FilteredBatch::Kind::kRemoved);
}

TEST_F(FilterTest, H037ADeleteGetsItsDeadlineFirstAndGoesWhenItHasPassed) {
  const Buffer batch = make_keyed({{"a", std::nullopt}, {"b", "2"}}, {.timestamp = kNow - 5});

  const FilteredBatch stamped = filter(batch);

  ASSERT_EQ(stamped.kind, FilteredBatch::Kind::kChanged);
  const BatchHeader now = header(stamped);
  EXPECT_TRUE(now.has_delete_horizon());
  EXPECT_EQ(now.base_timestamp, kNow + 60'000);
  EXPECT_EQ(now.max_timestamp, kNow - 5);
  const RecordBatchView view = RecordBatchView::parse(stamped.bytes.bytes()).value();
  EXPECT_EQ(read_records(view)->records.front().timestamp, kNow - 5);
  rules_.now_ms = kNow;
  EXPECT_EQ(filter(stamped.bytes).kind, FilteredBatch::Kind::kSame) << "not yet";
  const auto later = [&](bool keep_expired_tombstones) {
    rules_.now_ms = kNow + 60'000;
    BatchFate fate;
    fate.keep_expired_tombstones = keep_expired_tombstones;
    return filter_batch(view, fate, rules_)->records_kept;
  };
  EXPECT_EQ(later(false), 1);
  EXPECT_EQ(later(true), 2) << "older records could not be read";
}

TEST_F(FilterTest, ABatchWithoutRecordsStaysAsAHeaderOnlyWhenItIsNeeded) {
  map_.put(hash_of("a"), 500);
  const Buffer batch = make_keyed({{"a", "1"}}, {.producer_id = 7, .epoch = 1, .sequence = 3});

  EXPECT_EQ(filter(batch).kind, FilteredBatch::Kind::kRemoved);
  const FilteredBatch emptied = filter(batch, {.keep_empty = true});
  ASSERT_EQ(emptied.kind, FilteredBatch::Kind::kChanged);
  EXPECT_EQ(emptied.bytes.size(), kBatchHeaderBytes);
  EXPECT_EQ(header(emptied).base_sequence, 3);
  EXPECT_EQ(filter(emptied.bytes, {.keep_empty = true}).kind, FilteredBatch::Kind::kSame);
  EXPECT_EQ(filter(emptied.bytes).kind, FilteredBatch::Kind::kRemoved);
}

TEST_F(FilterTest, EveryCodecIsPackedAgain) {
  map_.put(hash_of("a"), 500);
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const Buffer batch = make_keyed({{"a", "1"}, {"b", "2"}}, {.codec = codec});

    const FilteredBatch filtered = filter(batch);

    EXPECT_EQ(header(filtered).codec_bits(), static_cast<int>(codec));
    const auto records = read_records(RecordBatchView::parse(filtered.bytes.bytes()).value());
    ASSERT_TRUE(records.ok());
    EXPECT_EQ(records->records.size(), 1U);
  }
}

TEST_F(FilterTest, ABatchThatLiesIsNoReasonToRemoveAnything) {
  Buffer batch = make_keyed({{"a", "1"}, {"b", "2"}});
  batch.mutable_bytes()[60] = std::byte{3};  // three records, it says
  rules_.newest = &map_;

  EXPECT_EQ(filter_batch(RecordBatchView::parse(batch.bytes()).value(), {}, rules_).error().code,
            ErrorCode::kInvalidRecord);
}

TEST(SegmentGroups, JoinWhatFitsOneSegmentAndItsIndexes) {
  const GroupLimits limits{1000, 100};

  EXPECT_EQ(
      group_size(std::vector<SegmentExtent>{{0, 10, 400}, {10, 20, 600}, {20, 30, 1}}, limits), 2U);
  EXPECT_EQ(group_size(std::vector<SegmentExtent>{{0, 10, 4000}, {10, 20, 1}}, limits), 1U);
  EXPECT_EQ(group_size(std::vector<SegmentExtent>{{0, 10, 1, 60, 0}, {10, 20, 1, 60, 0}}, limits),
            1U);
  EXPECT_EQ(group_size(std::vector<SegmentExtent>{{0, 10, 1, 0, 60}, {10, 20, 1, 0, 60}}, limits),
            1U);
}

TEST(SegmentGroups, H039NeverSpanMoreOffsetsThanASegmentHoldsButForEmptyOnes) {
  const GroupLimits limits{1000, 100};
  constexpr Offset kGiga = 1'000'000'000;

  EXPECT_EQ(group_size(std::vector<SegmentExtent>{{0, kGiga, 1},
                                                  {kGiga, 2 * kGiga, 1},
                                                  {2 * kGiga, 3 * kGiga, 1},
                                                  {3 * kGiga, 4 * kGiga, 1}},
                       limits),
            2U);
  EXPECT_EQ(group_size(std::vector<SegmentExtent>{{0, kGiga, 1},
                                                  {kGiga, 5 * kGiga, 0},
                                                  {5 * kGiga, 9 * kGiga, 0},
                                                  {9 * kGiga, 9 * kGiga + 5, 1}},
                       limits),
            3U);
}

}  // namespace
}  // namespace oncelog::testing
