// The benchmarks' record values: their compression, and the batches and lines made of them.
#include "tools/bench/workloads/record_values.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "storage/format/codec.h"
#include "tests/support/assert_ok.h"
#include "tests/tools/run_program.h"
#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/batch_cycle.h"
#include "tools/bench/workloads/event_script.h"
#include "tools/bench/workloads/fill_log.h"
#include "tools/bench/workloads/value_lines.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::bench {
namespace {

/// Joins 1 MiB of the results of `next`, and expects it to compress as real records do.
template <class Next>
void expect_realistic_compression(const Next& next) {
  std::vector<std::byte> all;
  while (all.size() < std::size_t{1} << 20) {
    const auto piece = next();
    const std::span<const std::byte> bytes = std::as_bytes(std::span(piece.data(), piece.size()));
    all.insert(all.end(), bytes.begin(), bytes.end());
  }
  for (const Codec codec : {Codec::kLz4, Codec::kZstd}) {
    const double factor =
        static_cast<double>(all.size()) / static_cast<double>(compress(codec, all, 0).size());
    EXPECT_GT(factor, 1.4);
    EXPECT_LT(factor, 3.5);
  }
}

std::vector<std::byte> bytes_of_batch(const Buffer& batch) {
  return {batch.bytes().begin(), batch.bytes().end()};
}

TEST(RecordValues, CompressRealisticallyAtAnySize) {
  for (const std::int64_t bytes : {1, 16, 100, 1024, 300'000}) {
    SCOPED_TRACE(bytes);
    RecordValues values(bytes);

    expect_realistic_compression([&] { return values.next(); });
  }
}

TEST(RecordValues, ContinueAcrossTheEndOfTheCycleAndMayExceedIt) {
  const RecordValues huge(static_cast<std::int64_t>(2 * kValueCycleBytes));
  const std::string_view whole = huge.slice(0, SIZE_MAX);
  ASSERT_EQ(whole.size(), 2 * kValueCycleBytes);
  RecordValues values(1'000'000);

  for (std::size_t at = 0; at < 6'000'000; at += 1'000'000)
    EXPECT_TRUE(values.next() == whole.substr(at, 1'000'000)) << at;
}

TEST(RecordValues, InterleavedCallersOfAnAppendLoadDoNotRepeatEachOther) {
  for (const bool transactional : {false, true}) {
    SCOPED_TRACE(transactional);
    std::vector<BatchSource> callers;
    callers.reserve(64);
    for (std::size_t caller = 0; caller < 64; ++caller)
      callers.emplace_back(AppendWork{.transactional = transactional}, caller);
    std::size_t turn = 0;

    expect_realistic_compression([&] { return bytes_of_batch(callers[turn++ % 64].next().bytes); });
  }
}

TEST(RecordValues, FilledLogsAndEventsCompressRealistically) {
  const FillShape shape;
  RecordValues values(shape.value_bytes);
  expect_realistic_compression([&] { return bytes_of_batch(batch_of_shape(shape, values)); });

  std::size_t count = 0;
  expect_realistic_compression([&] {
    std::string event(500, '\0');
    ++count;
    fill_event(event, {count % 100, static_cast<std::int64_t>(count / 100)});
    return event;
  });
}

TEST(BatchCycle, IsSharedOnlyByCallersOfTheSameShape) {
  const auto first = BatchCycle::shared({.records = 2});

  EXPECT_EQ(BatchCycle::shared({.records = 2}), first);
  const auto other = BatchCycle::shared({.records = 3});
  const Result<RecordBatchView> batch = RecordBatchView::parse(other->batch(1'000'000));
  ASSERT_OK(batch);
  EXPECT_EQ(batch->header().record_count, 3);
}

TEST(BenchValues, PrintsTheLinesThatThePeersGet) {
  const Result<TemporaryDirectory> directory = TemporaryDirectory::make("oncelog-test");
  ASSERT_OK(directory);
  ASSERT_OK(save_value_lines(directory->path() + "/values", 1000));

  const ProgramRun all = tools::run_program("bench values --record-bytes 1000");
  const ProgramRun two = tools::run_program("bench values --record-bytes 1000 --count 2");

  ASSERT_EQ(all.exit_code, 0) << all.errors;
  EXPECT_EQ(static_cast<std::size_t>(std::ranges::count(all.out, '\n')), values_per_cycle(1000));
  EXPECT_TRUE(all.out == read_text_file(directory->path() + "/values").value());
  RecordValues values(1000);
  const std::string first(values.next());
  EXPECT_EQ(two.out, first + '\n' + std::string(values.next()) + '\n');
}

TEST(BenchValues, NamesAFileThatCannotBeWritten) {
  const Status saved = save_value_lines("/nowhere/values", 100);

  ASSERT_FALSE(saved.ok());
  EXPECT_TRUE(to_string(saved.error()).contains("/nowhere/values"));
}

}  // namespace
}  // namespace oncelog::tools::bench
