// `dump` with a range of offsets or times selects the same batches as a scan of everything.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/run_program.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools::dump_range {
namespace {

namespace fs = std::filesystem;

constexpr std::int64_t kFirstTimestampMs = 1'700'000'000'000;
constexpr std::int64_t kBatches = 120;  // of two records, in three segments

Json dump_document(const std::string& arguments) {
  const Result<Json> document = parse_json(run_program("dump --json " + arguments).out);
  EXPECT_TRUE(document.ok()) << arguments;
  return document.ok() ? *document : Json();
}

class DumpRange : public ::testing::Test {
 protected:
  /// The timestamps are not in order. Without a close, the last batches are only in the journal.
  void write_log(bool closes) {
    StoreOptions options{.data_dirs = {root_.path("data")}, .background = false};
    options.commit = CommitStrategy::kSharedJournal;
    options.journal_bytes_max = 2 << 20;
    store_ = Store::open(options).value();
    log_ = store_->open_log({"t", 0}, {.segment_bytes = 100'000}).value();
    for (std::int64_t i = 0; i < kBatches; ++i) {
      const TimestampMs timestamp = kFirstTimestampMs + 10 * i + below(150);
      RecordBatchBuilder batch;
      batch.add({.timestamp_ms = timestamp, .value = std::string(2000, 'v')});
      batch.add({.timestamp_ms = timestamp - 5, .value = "v"});
      ASSERT_OK(log_->append(std::move(batch).finish()));
    }
    if (closes) {
      ASSERT_OK(store_->close());
    }
  }

  std::int64_t below(std::int64_t end) {
    return static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(end));
  }
  std::string partition() const { return root_.path("data/t-0"); }
  std::string first_file(const std::string& suffix) const {
    return partition() + "/00000000000000000000" + suffix;
  }
  static void flip(const std::string& path, std::int64_t position) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const int byte = file.seekg(position).get();
    file.seekp(position).put(static_cast<char>(byte ^ 0x10));
  }

  /// Tries random ranges among the first `batches`.
  void expect_same_batches(const std::string& path, std::int64_t batches = kBatches) {
    const Json all = dump_document(path);
    ASSERT_FALSE(all["batches"].items().empty());
    for (int round = 0; round < 9; ++round) {
      const Offset from = round % 3 == 0 ? 0 : below(2 * batches);
      const Offset to = round < 6 ? from + below(2 * batches) : kUnlimited;
      const TimestampMs time = round % 3 == 1 ? -1 : kFirstTimestampMs + below(10 * batches);
      Json::Array wanted;
      for (const Json& batch : all["batches"].items()) {
        if (batch["lastOffset"].as_integer() >= from && batch["baseOffset"].as_integer() < to &&
            batch["maxTimestamp"].as_integer() >= time)
          wanted.push_back(batch);
      }
      const std::string range = text("--from {} --to {} --from-time {} {}", from, to, time, path);
      EXPECT_EQ(to_text(dump_document(range)["batches"]), to_text(Json(wanted))) << range;
    }
  }

  const test::TempDirectory root_;
  std::mt19937_64 random_{1};
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
};

TEST_F(DumpRange, SelectsTheSameBatchesOfAClosedLogAndOfAFile) {
  write_log(true);
  expect_same_batches(partition());
  expect_same_batches(first_file(".log"), 50);
}

TEST_F(DumpRange, SelectsTheSameBatchesOfARunningLog) {
  write_log(false);
  expect_same_batches(partition());
}

TEST_F(DumpRange, SelectsTheSameBatchesWithoutASidecar) {
  write_log(true);
  fs::remove(partition() + "/oncelog.sidecar");
  expect_same_batches(partition());
}

TEST_F(DumpRange, SelectsTheSameBatchesWithWrongIndexes) {
  write_log(true);
  for (const char* const suffix : {".index", ".timeindex"}) {
    const auto size = static_cast<std::int64_t>(fs::file_size(first_file(suffix)));
    for (int i = 0; i < 12; ++i)
      flip(first_file(suffix), below(size - 12));
  }
  expect_same_batches(partition(), 50);
  expect_same_batches(first_file(".log"), 50);
}

TEST_F(DumpRange, SelectsTheSameBatchesOfACorruptSegment) {
  write_log(true);
  flip(first_file(".log"), 45'000);
  expect_same_batches(partition(), 50);
  expect_same_batches(first_file(".log"), 50);
}

TEST_F(DumpRange, DoesNotTakeARaisedBaseOffsetForTheEndOfTheRange) {
  write_log(true);
  const Json all = dump_document(partition());
  flip(first_file(".log"), all["batches"].items().at(5)["position"].as_integer() + 6);

  const Json range = dump_document("--to 40 " + partition());

  const std::int64_t next = all["batches"].items().at(6)["position"].as_integer();
  const std::string reported = to_text(range["findings"]) + to_text(range["notes"]);
  EXPECT_TRUE(reported.contains(text(".log at byte {}:", next))) << reported;
}

TEST_F(DumpRange, ShowsTheBatchesBetweenTwoCorruptOnes) {
  write_log(true);
  const Json all = dump_document(partition());
  for (const std::size_t batch : {5U, 20U})
    flip(first_file(".log"), all["batches"].items().at(batch)["position"].as_integer() + 100);

  EXPECT_EQ(std::ssize(dump_document(partition())["batches"].items()), kBatches - 2);
}

TEST_F(DumpRange, ShowsTheBatchesBetweenARaisedLengthAndACorruptBatch) {
  write_log(true);
  const Json all = dump_document(partition());
  flip(first_file(".log"), all["batches"].items().at(5)["position"].as_integer() + 10);
  flip(first_file(".log"), all["batches"].items().at(20)["position"].as_integer() + 100);

  EXPECT_EQ(std::ssize(dump_document(partition())["batches"].items()), kBatches - 2);
}

TEST_F(DumpRange, ReportsARaisedBaseOffsetAndShowsTheRestOfItsSegment) {
  write_log(true);
  const Json all = dump_document(partition());
  flip(first_file(".log"), all["batches"].items().at(5)["position"].as_integer() + 6);

  const Json dumped = dump_document(partition());

  EXPECT_EQ(dumped["findings"].items().size(), 1U);
  EXPECT_EQ(std::ssize(dumped["batches"].items()), kBatches);
}

TEST_F(DumpRange, DoesNotCountTheBatchesOfASegmentThatItSkips) {
  write_log(true);
  const Json all = dump_document(partition());
  const Json& last = all["segments"].items().back();

  const Json range =
      dump_document(text("--from {} {}", last["baseOffset"].as_integer(), partition()));

  EXPECT_TRUE(range["segments"].items().front()["batches"].is_null());
  EXPECT_EQ(range["segments"].items().back(), last);
  EXPECT_TRUE(range["notes"].items().at(0).as_string().starts_with("skipped "));
}

}  // namespace
}  // namespace oncelog::tools::dump_range
