// The follower's rules: truncation, the batches of one append, and adopted offsets.
#include "tools/broker/replication/rules/follower_rules.h"

#include <cstddef>
#include <initializer_list>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"

#include "tests/support/assert_ok.h"

namespace oncelog::tools::broker {
namespace {

using Repair = LogRepair::Kind;

/// Batches of two records each, at these base offsets.
std::vector<std::byte> batches_at(std::initializer_list<Offset> bases) {
  std::vector<std::byte> bytes;
  for (const Offset base : bases) {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = 1, .key = "k", .value = "a"});
    builder.add({.timestamp_ms = 1, .key = "k", .value = "b"});
    Buffer batch = std::move(builder).finish();
    for (std::size_t i = 0; i < sizeof(Offset); ++i)
      batch.mutable_bytes()[i] = static_cast<std::byte>(base >> (56 - 8 * i));
    bytes.insert(bytes.end(), batch.bytes().begin(), batch.bytes().end());
  }
  return bytes;
}

std::size_t batch_size() {
  return batches_at({0}).size();
}

std::pair<Repair, Offset> fields_of(const LogRepair& repair) {
  return {repair.kind, repair.offset};
}

TEST(FollowerDivergence, TruncatesAtTheLowerEndOfTheEpoch) {
  EXPECT_EQ(fields_of(repair_divergence(10, {3, 15}, 20)),
            std::pair(Repair::kTruncate, Offset{10}));
  EXPECT_EQ(fields_of(repair_divergence(18, {3, 15}, 20)),
            std::pair(Repair::kTruncate, Offset{15}));
}

TEST(FollowerDivergence, UsesTheLeadersEndIfItLacksTheEpoch) {
  EXPECT_EQ(repair_divergence(10, {}, 20).offset, 10);
  EXPECT_EQ(repair_divergence(30, {}, 20).offset, 20);
}

TEST(FollowerRange, RestartsOnlyBelowTheLeadersStart) {
  EXPECT_EQ(fields_of(repair_range(9, {10, 20})), std::pair(Repair::kRestart, Offset{10}));
  EXPECT_EQ(repair_range(10, {10, 20}).kind, Repair::kNone);
}

TEST(FollowerRange, TruncatesOnlyPastTheLeadersEnd) {
  EXPECT_EQ(fields_of(repair_range(21, {10, 20})), std::pair(Repair::kTruncate, Offset{20}));
  EXPECT_EQ(repair_range(20, {10, 20}).kind, Repair::kNone);
}

TEST(FollowerRange, RestartsIfAnUncommittedTailEndsAtTheLeadersStart) {
  LogOffsets own;
  own.high_watermark = 7;
  own.acknowledged_end = 10;
  EXPECT_EQ(fields_of(repair_unverified(own, false, 10)), std::pair(Repair::kRestart, Offset{10}));
  EXPECT_EQ(repair_unverified(own, true, 10).kind, Repair::kNone);
  EXPECT_EQ(repair_unverified(own, false, 9).kind, Repair::kNone);
  own.high_watermark = 10;
  EXPECT_EQ(repair_unverified(own, false, 10).kind, Repair::kNone);
}

TEST(FollowerAppend, TakesTheWholeBatchesOfAResponseOfAnyLength) {
  std::vector<std::byte> records = batches_at({4, 6});
  for (std::size_t size = 0; size <= records.size(); ++size) {
    const Result<AppendPlan> plan = plan_append({records.data(), size}, {0, 4}, 0, 1 << 20);
    ASSERT_OK(plan);
    EXPECT_EQ(plan->batches.size(), size - size % batch_size());
    EXPECT_EQ(plan->first.kind, Repair::kNone);
  }
}

TEST(FollowerAppend, TakesNoMoreBytesThanASegmentHolds) {
  std::vector<std::byte> records = batches_at({0, 2, 4});
  const Result<AppendPlan> plan = plan_append(records, {0, 0}, 0, std::ssize(records) - 1);
  ASSERT_OK(plan);
  EXPECT_EQ(plan->batches.size(), 2 * batch_size());
}

TEST(FollowerAppend, TakesNoMoreOffsetsThanASegmentHolds) {
  std::vector<std::byte> records = batches_at({0, kRelativeOffsetMax});
  const Result<AppendPlan> plan = plan_append(records, {0, 0}, 0, 1 << 20);
  ASSERT_OK(plan);
  EXPECT_EQ(plan->batches.size(), batch_size());
}

TEST(FollowerAppend, SkipsBatchesThatTheLogHas) {
  std::vector<std::byte> records = batches_at({0, 2, 4});
  const Result<AppendPlan> plan = plan_append(records, {0, 4}, 0, 1 << 20);
  ASSERT_OK(plan);
  EXPECT_EQ(plan->first.kind, Repair::kNone);
  EXPECT_EQ(plan->batches.data(), &records[2 * batch_size()]);
}

TEST(FollowerAppend, RestartsAtABatchThatSpansTheLeadersStart) {
  std::vector<std::byte> records = batches_at({4});
  for (const Offset own_start : {0, 5}) {
    const Result<AppendPlan> plan = plan_append(records, {own_start, 5}, 5, 1 << 20);
    ASSERT_OK(plan);
    EXPECT_EQ(fields_of(plan->first), std::pair(Repair::kRestart, Offset{4}));
    EXPECT_EQ(plan->batches.size(), batch_size());
  }
}

TEST(FollowerAppend, KeepsEarlierRecordsIfTheLogEndsInsideABatch) {
  std::vector<std::byte> records = batches_at({4});
  const Result<AppendPlan> plan = plan_append(records, {0, 5}, 0, 1 << 20);
  ASSERT_OK(plan);
  EXPECT_EQ(fields_of(plan->first), std::pair(Repair::kTruncate, Offset{4}));
}

TEST(FollowerAppend, ReportsAnInvalidBatchOnceItIsTheFirst) {
  constexpr std::size_t kMagicAt = 16;
  std::vector<std::byte> records = batches_at({0, 2});
  records[batch_size() + kMagicAt] = std::byte{7};
  const Result<AppendPlan> plan = plan_append(records, {0, 0}, 0, 1 << 20);
  ASSERT_OK(plan);
  EXPECT_EQ(plan->batches.size(), batch_size());
  EXPECT_FALSE(plan_append(records, {0, 2}, 0, 1 << 20).ok());
}

TEST(FollowerOffsets, StayWithinTheFollowersLog) {
  const AdoptedOffsets adopted = adopt_offsets({0, 2}, {15, 20}, 10);
  EXPECT_EQ(adopted.high_watermark, 10);
  EXPECT_EQ(adopted.log_start, 10);
}

TEST(FollowerOffsets, DoNotFallForANewLeaderThatIsBehind) {
  const AdoptedOffsets adopted = adopt_offsets({5, 10}, {2, 7}, 12);
  EXPECT_EQ(adopted.high_watermark, 10);
  EXPECT_EQ(adopted.log_start, 5);
}

}  // namespace
}  // namespace oncelog::tools::broker
