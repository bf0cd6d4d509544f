// The records that Kafka wrote into its internal logs: decoded, and encoded again to the same
// bytes.
#include <functional>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/fetch.h"

#include "tests/golden/replay.h"
#include "tests/storage/format/hex.h"
#include "tests/support/golden.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog::test {
namespace {

/// Calls `check` with each data record of a case; returns how many there were.
int for_each_record(const GoldenCase& golden, const std::function<void(const RecordView&)>& check) {
  const TempDirectory directory;
  copy_case(golden, directory.path() / "data");
  const auto store = open_store_at(golden, (directory.path() / "data").string());
  const auto log = (*store)->open_log(partition_of(golden), options_of(golden));
  FetchBuffer buffer;
  const auto page = (*log)->fetch({.isolation = Isolation::kLogEnd}, buffer);
  int count = 0;
  for (const RecordBatchView& batch : page->batches()) {
    if (batch.header().is_control()) continue;
    const auto records = read_records(batch);
    for (const RecordView& record : records->records) {
      ++count;
      check(record);
    }
  }
  return count;
}

/// Expects that the bytes decode, and to the same bytes again.
template <class Decode, class Encode>
void expect_same(const OptionalBytes& bytes, Decode decode, Encode encode) {
  if (!bytes) return;  // a tombstone
  const auto value = decode(*bytes);
  ASSERT_TRUE(value.ok()) << to_string(value.error()) << ": " << to_hex(*bytes);
  EXPECT_EQ(to_hex(view_of(encode(*value))), to_hex(*bytes));
}

TEST(InternalLogs, AreEncodedAsKafkaDoes) {
  int cases = 0;
  for (const GoldenCase& golden : golden_cases()) {
    SCOPED_TRACE(golden.name);
    int records = 0;
    if (golden.name == "transaction-state") {
      records = for_each_record(golden, [](const RecordView& record) {
        expect_same(record.key, decode_txn_log_key, encode_txn_log_key);
        expect_same(record.value, decode_txn_log_value, encode_txn_log_value);
      });
    } else if (golden.name == "consumer-offsets") {
      records = for_each_record(golden, [](const RecordView& record) {
        expect_same(record.key, decode_offset_log_key, encode_offset_log_key);
        if (to_hex(*record.key).starts_with("0002")) return;  // group metadata is not decoded
        expect_same(record.value, decode_offset_log_value, encode_offset_log_value);
      });
    } else {
      continue;
    }
    ++cases;
    EXPECT_GT(records, 0);
  }
  EXPECT_EQ(cases, 2);
}

}  // namespace
}  // namespace oncelog::test
