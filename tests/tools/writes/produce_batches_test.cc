// Where the batches of `produce` end, and how many flushes they take.
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/support/waiting.h"
#include "tests/tools/writes/broker_directory.h"
#include "tools/common/partition/line_appender.h"

namespace oncelog::tools::produce_batches_test {
namespace {

/// Lines of 100 bytes with their ends, each starting with its number.
std::string numbered_lines(int count) {
  std::string lines;
  for (int line = 1; line <= count; ++line)
    lines += text("{:<99}\n", line);
  return lines;
}

class ProduceOnSimulatedDisk : public ::testing::Test {
 protected:
  void open(const LogOptions& options = {}) {
    ASSERT_OK(machine_.start({"/data"}));
    auto log = machine_.store().open_log({"t", 0}, options);
    ASSERT_OK(log);
    log_ = *std::move(log);
    machine_.on_operation([this](const SimOperation& operation) {
      using enum SimOperationKind;
      const SimOperationKind kind = operation.kind;
      if (kind == kSync || kind == kSyncDirectory || kind == kSyncFileSystem) ++flushes_;
    });
  }

  /// The input is a file, which is always ready.
  Status produce(const std::string& input, const LineAppenderOptions& options = {}) {
    const std::string path = temp_.path("input");
    std::ofstream(path, std::ios::binary) << input;
    std::FILE* const file = std::fopen(path.c_str(), "rb");
    if (file == nullptr) return make_error(ErrorCode::kIo, "cannot open the input");
    LineAppender appender(::fileno(file), *log_, machine_.io(), options);
    flushes_ = 0;
    Status status = appender.run();
    produced_ = appender.produced();
    std::fclose(file);
    return status;
  }

  std::string stored() const {
    std::string lines;
    EXPECT_OK(log_->read({}, [&](const RecordView& record) {
      lines.append(record.value_string()).push_back('\n');
      return true;
    }));
    return lines;
  }

  int flushes_ = 0;
  Produced produced_;
  test::TempDirectory temp_;
  oncelog::testing::SimMachine machine_;
  std::shared_ptr<Log> log_;
};

TEST_F(ProduceOnSimulatedDisk, FlushesOnceForEachFullBatch) {
  ASSERT_NO_FATAL_FAILURE(open());
  ASSERT_OK(produce("the first append\n"));

  // A record takes 108 bytes, so about 8,700 fit into 90% of max.message.bytes.
  for (const auto& [lines, batches] : {std::pair{5'000, 1}, std::pair{50'000, 6}}) {
    ASSERT_OK(produce(numbered_lines(lines)));

    EXPECT_EQ(produced_.records, lines);
    EXPECT_EQ(flushes_, batches);
  }
}

TEST_F(ProduceOnSimulatedDisk, ReportsExactlyTheStoredLinesWhenTheDiskIsFull) {
  ASSERT_NO_FATAL_FAILURE(open({.message_bytes_max = 100'000}));
  machine_.disk().set_capacity(500'000);

  const Status status = produce(numbered_lines(10'000));

  ASSERT_FALSE(status.ok());
  EXPECT_EQ(status.error().code, ErrorCode::kDiskFull);
  EXPECT_GT(produced_.records, 0);
  EXPECT_TRUE(mentions(status.error().message, text("(input lines {} to ", produced_.records + 1)));
  EXPECT_EQ(stored(), numbered_lines(static_cast<int>(produced_.records)));
}

class ProduceBatches : public BrokerDirectory {
 protected:
  using Numbers = std::vector<std::int64_t>;

  /// One member of each batch of the partition.
  static Numbers of_batches(const std::string& partition, std::string_view member) {
    const Json dump = parse_json(run("dump --json " + partition)).value();
    Numbers numbers;
    for (const Json& batch : dump["batches"].items())
      numbers.push_back(batch[member].as_integer());
    return numbers;
  }
};

TEST_F(ProduceBatches, EndAtNineTenthsOfTheSmallestLimit) {
  put("input", numbered_lines(500));

  for (const std::string limit : {"max.message.bytes", "segment.bytes", "decompressed.bytes.max"}) {
    const std::string partition = text("own/{}-0", limit.substr(0, 3));
    run(text("produce {} --config {}=10000 <input", partition, limit));

    const Numbers sizes = of_batches(partition, "sizeInBytes");
    ASSERT_EQ(sizes.size(), 7U) << limit;
    EXPECT_LE(std::ranges::max(sizes), 9000) << limit;
    EXPECT_GT(*std::min_element(sizes.begin(), sizes.end() - 1), 8700) << limit;
    EXPECT_EQ(run("consume " + partition), contents("input"));
  }
}

TEST_F(ProduceBatches, FollowTheLimitOfABrokersTopic) {
  put("input", numbered_lines(500));
  run("produce own/t-0 <lines");
  put("own/oncelog.topics", R"({"version":1,"topics":[{"name":"t","partitions":1,"config":)"
                            R"({"max.message.bytes":"10000"}}]})");

  run("produce own/t-0 <input");

  EXPECT_LE(std::ranges::max(of_batches("own/t-0", "sizeInBytes")), 9000);
}

TEST_F(ProduceBatches, ARecordAboveNineTenthsGetsABatchOfItsOwn) {
  put("input", text("a\n{}\nb\n", std::string(9500, 'x')));

  run("produce own/t-0 --config max.message.bytes=10000 <input");

  EXPECT_EQ(of_batches("own/t-0", "count"), (Numbers{1, 1, 1}));
}

TEST_F(ProduceBatches, BatchRecordsLimitsThemAndSequencesContinue) {
  put("input", numbered_lines(250));

  run("produce own/t-0 --producer-id 7 --batch-records 100 <input");
  run("produce own/t-0 --producer-id 7 <input");

  EXPECT_EQ(of_batches("own/t-0", "count"), (Numbers{100, 100, 50, 250}));
  EXPECT_EQ(of_batches("own/t-0", "baseSequence"), (Numbers{0, 100, 200, 250}));
}

TEST_F(ProduceBatches, NothingIsStoredAfterARejectedBatchAndItsErrorComesFirst) {
  const std::string value(5000, 'x');
  const std::string good = text("{{\"value\":\"{}\"}}\n", value);
  const std::string too_old = text("{{\"value\":\"{}\",\"timestamp\":1}}\n", value);
  run("produce own/t-0 --config max.message.bytes=10000 "
      "--config message.timestamp.before.max.ms=86400000 </dev/null");
  std::string expected;

  // Each line is a full batch, and the next is parsed while it is appended.
  for (const std::string& rest : {good, good + good, good + "invalid\n"}) {
    put("input", good + too_old + rest);
    const std::string output = run("produce own/t-0 --input-format json <input", 2);

    expected += value + '\n';
    EXPECT_TRUE(output.starts_with("1 record at offset")) << output;
    EXPECT_TRUE(mentions(output, "(input line 2)"));
    EXPECT_EQ(run("consume own/t-0"), expected);
  }
}

TEST_F(ProduceBatches, ATransactionOfManyBatchesIsCommittedAfterTheLast) {
  put("input", numbered_lines(500));

  EXPECT_EQ(run("produce own/t-0 --transaction --codec lz4 --config max.message.bytes=2000 <input"),
            "500 records at offsets 0 to 499, committed\n");

  EXPECT_EQ(run("consume own/t-0"), contents("input"));
}

TEST_F(ProduceBatches, LinesOfAQuietPipeAreStoredWhileItIsOpen) {
  struct Case {
    const char* format;
    const char* before_pause;
    const char* after_pause;
  };
  for (const auto& [format, before_pause, after_pause] :
       {Case{"raw", "a\n", "bc\n"}, Case{"text", "a\nb", "c\n"},
        Case{"json", "{\"value\":\"a\"}\n\n", "{\"value\":\"bc\"}\n"}}) {
    const std::string partition = text("own/{}-0", format);
    const std::string command =
        text("{} produce {} --input-format {} >output", ONCELOG_PROGRAM, partition, format);
    std::FILE* const pipe = ::popen(command.c_str(), "w");
    ASSERT_NE(pipe, nullptr);

    std::fputs(before_pause, pipe);
    std::fflush(pipe);
    EXPECT_TRUE(test::eventually([&] { return run_program("consume " + partition).out == "a\n"; }));
    std::fputs(after_pause, pipe);

    EXPECT_EQ(::pclose(pipe), 0);
    EXPECT_EQ(run("consume " + partition), "a\nbc\n");
  }
}

}  // namespace
}  // namespace oncelog::tools::produce_batches_test
