// have_same_records: which differences between two batches count, and which do not.
#include "storage/format/same_records.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "tests/support/assert_ok.h"

namespace oncelog::testing {
namespace {

class SameRecords : public ::testing::Test {
 protected:
  using Inputs = std::vector<RecordInput>;
  using Changes = std::map<std::string, std::function<void(RecordInput&)>>;
  static constexpr Codec kCodecs[] = {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4,
                                      Codec::kZstd};

  static Buffer encode(const Inputs& records, const RecordBatchOptions& options = {}) {
    RecordBatchBuilder builder(options);
    for (const RecordInput& record : records)
      builder.add(record);
    return std::move(builder).finish();
  }
  static Result<bool> compare(const Buffer& one, const Buffer& other,
                              const DecompressLimits& limits = {}) {
    return have_same_records(RecordBatchView::parse(one.bytes()).value(),
                             RecordBatchView::parse(other.bytes()).value(), limits);
  }
  /// Also expects the same result with the arguments exchanged.
  static bool are_same(const Buffer& left, const Buffer& right) {
    const bool same = compare(left, right).value();
    EXPECT_EQ(compare(right, left).value(), same);
    return same;
  }
  /// Applies each change to each of the records in turn.
  static void expect_each_differs(const Inputs& records, const Changes& changes) {
    ASSERT_TRUE(are_same(encode(records), encode(records)));
    for (const auto& [name, change] : changes) {
      for (std::size_t i = 0; i < records.size(); ++i) {
        Inputs changed = records;
        change(changed[i]);
        EXPECT_FALSE(are_same(encode(records), encode(changed))) << name << " of record " << i;
      }
    }
  }

  const Inputs records_{{10, "k0", "v0", {{"a", "1"}, {"b", "2"}}},
                        {11, "k1", "v1", {{"a", "1"}, {"b", "2"}}},
                        {12, "k2", "v2", {{"a", "1"}, {"b", "2"}}}};
};

TEST_F(SameRecords, KeysAndValuesCount) {
  const Changes changes{
      {"key", [](RecordInput& record) { record.key = "kx"; }},
      {"key length", [](RecordInput& record) { record.key = "k"; }},
      {"value", [](RecordInput& record) { record.value = "vx"; }},
      {"value length", [](RecordInput& record) { record.value = "v"; }},
      {"key as value", [](RecordInput& record) { std::swap(record.key, record.value); }}};

  expect_each_differs(records_, changes);
}

TEST_F(SameRecords, HeadersCountWithTheirOrder) {
  const Changes changes{
      {"key", [](RecordInput& record) { record.headers[1].key = "x"; }},
      {"value", [](RecordInput& record) { record.headers[1].value = "x"; }},
      {"order", [](RecordInput& record) { std::ranges::reverse(record.headers); }},
      {"one fewer", [](RecordInput& record) { record.headers.pop_back(); }},
      {"one repeated", [](RecordInput& record) { record.headers.push_back(record.headers[1]); }},
      {"none", [](RecordInput& record) { record.headers.clear(); }}};

  expect_each_differs(records_, changes);
}

TEST_F(SameRecords, NullDiffersFromEmpty) {
  const Inputs nulls(2, {10, std::nullopt, std::nullopt, {{"a", std::nullopt}}});
  const Inputs empty(2, {10, "", "", {{"a", ""}}});
  const Changes changes{{"key", [](RecordInput& record) { record.key = ""; }},
                        {"value", [](RecordInput& record) { record.value = ""; }},
                        {"header", [](RecordInput& record) { record.headers[0].value = ""; }}};

  expect_each_differs(nulls, changes);
  EXPECT_TRUE(are_same(encode(empty), encode(empty)));
}

TEST_F(SameRecords, TheNumberAndOrderOfRecordsCount) {
  EXPECT_FALSE(are_same(encode(records_), encode({records_[0], records_[1]})));
  EXPECT_FALSE(are_same(encode({records_[0]}), encode({records_[0], records_[0]})));
  EXPECT_FALSE(are_same(encode(records_), encode({records_[0], records_[2], records_[1]})));
}

TEST_F(SameRecords, CodecsDoNotCount) {
  Inputs changed = records_;
  changed.back().value = "vx";
  for (const Codec one : kCodecs) {
    for (const Codec other : kCodecs) {
      SCOPED_TRACE(::testing::Message() << static_cast<int>(one) << ' ' << static_cast<int>(other));
      const Buffer original = encode(records_, {.codec = one});
      EXPECT_TRUE(are_same(original, encode(records_, {.codec = other})));
      EXPECT_FALSE(are_same(original, encode(changed, {.codec = other})));
    }
  }
}

TEST_F(SameRecords, TimestampsDoNotCount) {
  Inputs stamped = records_;
  stamped[0].timestamp_ms = 5'000'000;  // the deltas get other signs and lengths
  stamped[2].timestamp_ms = 9'000'000'000;

  EXPECT_TRUE(are_same(encode(records_), encode(stamped)));
  EXPECT_TRUE(are_same(
      encode(records_),
      encode(records_, {.timestamp_type = TimestampType::kLogAppendTime, .log_append_time = 99})));
}

TEST_F(SameRecords, OffsetsAndLeaderEpochsDoNotCount) {
  EXPECT_TRUE(are_same(encode(records_), encode(records_, {.base_offset = 70, .leader_epoch = 3})));
}

TEST_F(SameRecords, FailsIfEitherBatchCannotBeDecompressed) {
  Buffer invalid = encode(records_, {.codec = Codec::kZstd});
  invalid.mutable_bytes()[kBatchHeaderBytes] ^= std::byte{0xff};

  EXPECT_ERROR(ErrorCode::kCorruptBatch, compare(invalid, encode(records_)));
  EXPECT_ERROR(ErrorCode::kCorruptBatch, compare(encode(records_), invalid));
}

TEST_F(SameRecords, FailsIfEitherBatchEndsBeforeItsLastRecord) {
  Buffer invalid = encode({records_[0], records_[1]});
  // The record count is the last field of the header.
  store_be(invalid.mutable_bytes(), kBatchHeaderBytes - sizeof(std::int32_t), std::int32_t{3});

  EXPECT_ERROR(ErrorCode::kInvalidRecord, compare(invalid, encode(records_)));
  EXPECT_ERROR(ErrorCode::kInvalidRecord, compare(encode(records_), invalid));
}

TEST_F(SameRecords, AppliesTheLimitsToBothBatches) {
  const std::string value(5000, 'v');
  const Buffer large = encode({{.value = value}}, {.codec = Codec::kGzip});
  const DecompressLimits limits{.batch_bytes_max = 1000};

  EXPECT_ERROR(ErrorCode::kCorruptBatch, compare(large, encode(records_), limits));
  EXPECT_ERROR(ErrorCode::kCorruptBatch, compare(encode(records_), large, limits));
}

}  // namespace
}  // namespace oncelog::testing
