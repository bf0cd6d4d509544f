// Appending records without a batch builder.
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/read/record_read_support.h"

namespace oncelog::testing::append_records_test {
namespace {

class AppendRecords : public ::testing::Test {
 protected:
  Log& log() { return *world_.log; }

  /// Both forms must fail alike, and store nothing.
  ErrorCode refusal_of(const std::vector<RecordInput>& records, const AppendOptions& options = {}) {
    const Error error = log().append_records(records, options).error();
    std::optional<ErrorCode> called_back;
    log().append_records(records, options, nullptr);
    log().append_records(records, options, [&](const Result<AppendResult>& result) {
      called_back = result.error().code;
    });
    EXPECT_FALSE(called_back);
    world_.machine.run_until_idle();
    EXPECT_EQ(called_back, error.code);
    EXPECT_NE(error.path.find("t-0"), std::string::npos);
    EXPECT_EQ(log().offsets().log_end, 0);
    return error.code;
  }

  ReadMachine world_;
};

TEST_F(AppendRecords, KeepKeysValuesHeadersAndNulls) {
  const std::string binary("a\0b", 3);
  ASSERT_OK(log().append_record({.key = "", .headers = {{"h", "1"}, {"i"}}}));
  ASSERT_OK(log().append_record({.value = binary}));

  std::string found;
  outcome_of_read(log(), {}, [&](const RecordView& record) {
    const RecordInput input = record.to_input();
    found.append(input.key.value_or("null")).append(":").append(input.value.value_or("null"));
    for (const RecordHeaderInput& header : input.headers)
      found.append(",").append(header.key).append("=").append(header.value.value_or("null"));
    found += ' ';
    return true;
  });

  EXPECT_EQ(found, ":null,h=1,i=null null:" + binary + ' ');
}

TEST_F(AppendRecords, FormOneBatchAndGetTheTimeOfTheStoresClock) {
  world_.machine.io().clock().sleep_ns(5'000'000'000);
  const TimestampMs now_ms = world_.machine.io().clock().wall_ms();

  const AppendResult result = log().append_records({{}, {.timestamp_ms = 7}, {}}).value();

  EXPECT_EQ(result.last_offset, 2);
  FetchBuffer buffer;
  EXPECT_EQ(log().fetch({}, buffer).value().batches().size(), 1U);
  std::vector<TimestampMs> timestamps;
  outcome_of_read(log(), {}, [&](const RecordView& record) {
    timestamps.push_back(record.timestamp);
    return true;
  });
  EXPECT_EQ(timestamps, (std::vector<TimestampMs>{now_ms, 7, now_ms}));
}

TEST_F(AppendRecords, TheCallbackFormsCopyTheBytes) {
  Offsets acknowledged;
  const auto done = [&](const Result<AppendResult>& result) {
    acknowledged.push_back(result.value().last_offset);
  };
  std::string value = "a";

  log().append_record({.value = value}, {}, done);
  value = "b";
  log().append_records({{.value = value}, {.value = value}}, {}, done);
  value = "c";
  world_.machine.run_until_idle();

  EXPECT_EQ(acknowledged, (Offsets{0, 2}));
  std::string values;
  outcome_of_read(log(), {}, [&](const RecordView& record) {
    values += record.value_string();
    return true;
  });
  EXPECT_EQ(values, "abb");
}

TEST_F(AppendRecords, PassOnTheOptions) {
  ASSERT_OK(log().assign_leader_epoch(3));

  EXPECT_EQ(refusal_of({{}}, {.leader_epoch = 2}), ErrorCode::kFencedLeaderEpoch);
}

TEST_F(AppendRecords, RefuseAnEmptyListAndOtherOrigins) {
  EXPECT_EQ(refusal_of({}), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal_of({{}}, as_replica()), ErrorCode::kInvalidArgument);
  EXPECT_EQ(refusal_of({{}}, as_coordinator()), ErrorCode::kInvalidArgument);
}

TEST_F(AppendRecords, RefuseMoreThanTheLogOrTheFormatAllows) {
  const std::string mebibyte(1 << 20, 'v');
  const RecordInput large{.value = mebibyte};
  const RecordInput huge{.headers = std::vector<RecordHeaderInput>(2048, {"h", mebibyte})};

  EXPECT_EQ(refusal_of({large, large}), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(refusal_of(std::vector(2048, large)), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(refusal_of({huge}), ErrorCode::kMessageTooLarge);
}

}  // namespace
}  // namespace oncelog::testing::append_records_test
