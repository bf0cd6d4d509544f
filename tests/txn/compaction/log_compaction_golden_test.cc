// Kafka's own cleaner and ours leave the same bytes, under the same clock.
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/golden/replay.h"
#include "tests/support/golden.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

using test::GoldenCase;

/// What two encoders packed differs in bytes; then records and all header fields but size and CRC
/// are compared.
void expect_same_batches(std::span<const std::byte> ours, std::span<const std::byte> kafkas) {
  while (!ours.empty() && !kafkas.empty()) {
    const RecordBatchView our = RecordBatchView::parse(ours).value();
    const RecordBatchView kafka = RecordBatchView::parse(kafkas).value();
    SCOPED_TRACE("batch at offset " + std::to_string(kafka.header().base_offset));
    BatchHeader header = our.header();
    if (kafka.header().codec_bits() != 0) {
      header.batch_length = kafka.header().batch_length;
      header.crc = kafka.header().crc;
      const Records our_records = read_records(our).value();
      const Records kafka_records = read_records(kafka).value();
      ASSERT_EQ(our_records.records.size(), kafka_records.records.size());
      for (std::size_t i = 0; i < our_records.records.size(); ++i) {
        const RecordView& a = our_records.records[i];
        const RecordView& b = kafka_records.records[i];
        EXPECT_EQ(a.offset, b.offset);
        EXPECT_EQ(a.timestamp, b.timestamp);
        EXPECT_TRUE(std::equal(a.key->begin(), a.key->end(), b.key->begin(), b.key->end()));
        EXPECT_TRUE(std::equal(a.value->begin(), a.value->end(), b.value->begin(), b.value->end()));
      }
    }
    EXPECT_EQ(header, kafka.header());
    ours = ours.subspan(our.bytes().size());
    kafkas = kafkas.subspan(kafka.bytes().size());
  }
  EXPECT_EQ(ours.size(), kafkas.size());
}

/// Every segment file of the case is there with these bytes, and no other.
void expect_same_files(const GoldenCase& golden, SimStore& store) {
  const std::string directory = "data/t-0/";
  std::set<std::string> ours;
  for (const std::string& path : store.disk().paths()) {
    const bool is_segment = path.ends_with(".log") || path.ends_with("index");
    if (path.starts_with(directory) && is_segment) ours.insert(path.substr(directory.size()));
  }
  for (const auto& [name, bytes] : golden.image().files) {
    if (!name.ends_with(".log") && !name.ends_with("index")) continue;
    SCOPED_TRACE(name);
    EXPECT_EQ(ours.erase(name), 1U);
    const auto written = store.disk().read_file(directory + name);
    ASSERT_TRUE(written.ok());
    if (name.ends_with(".log")) {
      expect_same_batches(*written, bytes);
    } else {
      EXPECT_EQ(*written, bytes);
    }
  }
  EXPECT_TRUE(ours.empty()) << *ours.begin();
}

void replay_and_compare(const GoldenCase& golden, SimStore& store, std::size_t first_operation) {
  std::shared_ptr<Log> log = store.open_log(test::options_of(golden));
  const auto set_clock = [&](TimestampMs now) { store.io().clock().set_wall_ms(now); };
  ASSERT_NO_FATAL_FAILURE(test::replay_operations(golden, *log, set_clock, first_operation));
  log.reset();
  ASSERT_TRUE(store.store().close().ok());
  expect_same_files(golden, store);
}

class CompactionGolden : public ::testing::TestWithParam<const char*> {};

TEST_P(CompactionGolden, LeavesWhatKafkasCleanerLeaves) {
  SimStore store;
  replay_and_compare(test::golden_case(GetParam()), store, 0);
}

INSTANTIATE_TEST_SUITE_P(Cases, CompactionGolden,
                         ::testing::Values("compacted", "compacted-txn", "compacted-empty-batches",
                                           "compacted-tombstones-expired",
                                           "compacted-markers-expired", "consumer-offsets",
                                           "transaction-state"),
                         [](const ::testing::TestParamInfo<const char*>& name) {
                           std::string out = name.param;
                           std::erase(out, '-');
                           return out;
                         });

/// The operations of `output` begin with those of `input`, whose last is a cleaner pass.
void continue_from_kafka(const GoldenCase& input, const GoldenCase& output) {
  SCOPED_TRACE(output.name);
  SimStore store;
  ASSERT_TRUE(store.store().close().ok());
  for (const auto& [name, bytes] : input.image().files) {
    ASSERT_TRUE(store.disk().write_file("data/t-0/" + name, bytes).ok());
  }
  const nlohmann::json& done = input.expect().at("ops");
  const std::string cleaned_to = done.back().at("cleanedTo").dump();
  const auto checkpoint = test::bytes_of("0\n1\nt 0 " + cleaned_to + '\n');
  ASSERT_TRUE(store.disk().write_file("data/cleaner-offset-checkpoint", checkpoint).ok());
  store.io().clock().set_wall_ms(input.now_ms());
  store.open();
  replay_and_compare(output, store, done.size());
}

TEST(CompactionGolden, GoesOnFromKafkasOwnFiles) {
  continue_from_kafka(test::golden_case("compacted"),
                      test::golden_case("compacted-tombstones-expired"));
  continue_from_kafka(test::golden_case("compacted-txn"),
                      test::golden_case("compacted-markers-expired"));
}

}  // namespace
}  // namespace oncelog::testing
