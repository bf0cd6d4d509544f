// Compaction of whole logs: what stays, what readers and producers notice, what it does about time,
// memory and bad bytes.
#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

std::size_t count_files(SimStore& store, const std::string& ending) {
  const std::vector<std::string> paths = store.disk().paths();
  return static_cast<std::size_t>(std::count_if(
      paths.begin(), paths.end(), [&](const std::string& path) { return path.ends_with(ending); }));
}

TEST(LogCompaction, OfEachKeyTheNewestRecordStaysAtItsOffset) {
  for (const Restart how : kRestarts) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log(compacted_options());
    for (int i = 0; i < 100; ++i)
      put(*log, std::to_string(i % 7), "value " + std::to_string(i));
    ASSERT_TRUE(log->roll().ok());
    put(*log, "0", "last");
    const Table before = table_of(contents_of(*log));

    const CompactionResult result = must_compact(*log);

    EXPECT_EQ(result.cleaned_to, 100);
    EXPECT_EQ(result.records_read, 100);
    EXPECT_EQ(result.records_written, 7);
    EXPECT_LT(result.bytes_written, result.bytes_read);
    restart(store, log, how, compacted_options());
    const Contents after = contents_of(*log);
    EXPECT_EQ(offsets_of(after), (Offsets{93, 94, 95, 96, 97, 98, 99, 100}));
    EXPECT_EQ(table_of(after), before);
    EXPECT_EQ(log->offsets().log_end, 101);
    EXPECT_EQ(put(*log, "new", "1"), 101);
  }
}

TEST(LogCompaction, APassOverACleanLogChangesNothingAndNoFileStays) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  for (int i = 0; i < 60; ++i)
    put(*log, std::to_string(i % 5), std::string(100, 'x'));
  must_compact(*log);
  must_compact(*log);  // joins what the first one made small
  const std::vector<Offset> bases = bases_of(*log);

  const CompactionResult again = must_compact(*log);

  EXPECT_EQ(again.segments_written, 0U);
  EXPECT_EQ(bases_of(*log), bases);
  EXPECT_EQ(log->apply_retention().value(), 0U);
  EXPECT_EQ(
      count_files(store, ".deleted") + count_files(store, ".cleaned") + count_files(store, ".swap"),
      0U);
}

TEST(LogCompaction, NothingAtOrAboveTheLastStableOffsetIsTouched) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  put(*log, "k", "1");
  put(*log, "k", "2");
  ASSERT_TRUE(log->roll().ok());
  must_append(*log,
              make_keyed({{"open", "1"}},
                         {.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true}));
  put(*log, "k", "3");
  ASSERT_TRUE(log->roll().ok());

  const CompactionResult result = must_compact(*log);

  EXPECT_EQ(result.cleanable_to, 2);
  EXPECT_EQ(offsets_of(contents_of(*log, Isolation::kLogEnd)), (Offsets{1, 2, 3}));
}

TEST(LogCompaction, TooManyKeysForTheMemoryTakeSeveralPasses) {
  LogOptions options = compacted_options();
  options.cleaner_memory_bytes_max = 1024;  // 33 keys
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  for (int i = 0; i < 200; ++i)
    put(*log, std::to_string(i % 100), "v" + std::to_string(i));
  ASSERT_TRUE(log->roll().ok());
  const Table before = table_of(contents_of(*log));

  int passes = 0;
  for (CompactionResult result = must_compact(*log); result.cleaned_to < result.cleanable_to;
       result = must_compact(*log)) {
    ASSERT_LT(++passes, 20);
    ASSERT_EQ(table_of(contents_of(*log)), before);
  }

  EXPECT_GT(passes, 3);
  EXPECT_EQ(contents_of(*log).size(), 100U);
  EXPECT_EQ(table_of(contents_of(*log)), before);
}

TEST(LogCompaction, ItsRateIsLimited) {
  LogOptions options = compacted_options();
  options.segment_bytes = 8 << 20;
  options.cleaner_bytes_per_second_max = 1 << 20;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  for (int i = 0; i < 12; ++i)
    put(*log, std::to_string(i), std::string(1'000'000, 'x'));
  ASSERT_TRUE(log->roll().ok());
  const std::int64_t begin_ns = store.io().clock().monotonic_ns();

  const CompactionResult result = must_compact(*log);

  const std::int64_t seconds = (store.io().clock().monotonic_ns() - begin_ns) / 1'000'000'000;
  const std::int64_t megabytes = (2 * result.bytes_read + result.bytes_written) >> 20;
  EXPECT_GE(seconds, megabytes - 9) << "the last step does not wait";
  EXPECT_LE(seconds, megabytes + 1);
}

TEST(LogCompaction, IsDueWhenMuchIsDirtyOrSomethingIsOld) {
  LogOptions options = compacted_options();
  options.max_compaction_lag_ms = 60 * kMinute;
  options.segment_ms = kUnlimited;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  const auto is_due = [&] {
    const Result<CompactionResult> result = log->compact({.only_if_due = true});
    EXPECT_TRUE(result.ok()) << to_string(result.error());
    return result.ok() && result->segments_read > 0;
  };
  const auto fill = [&](int records) {
    for (int i = 0; i < records; ++i)
      put(*log, std::to_string(i), "v");
    ASSERT_TRUE(log->roll().ok());
    ASSERT_TRUE(log->flush().ok());
    for (int i = 0; i < 10; ++i) {
      store.io().executor().run_pending();
      store.store().poll();
    }
  };

  fill(20);
  EXPECT_TRUE(is_due()) << "all is dirty";
  EXPECT_FALSE(is_due());
  fill(5);
  EXPECT_FALSE(is_due()) << "a fifth is dirty";
  store.io().clock().advance_ms(61 * kMinute);
  EXPECT_TRUE(is_due()) << "an hour old";
}

TEST(LogCompaction, CleansOnlyBelowACorruptSegment) {
  LogOptions options = compacted_options();
  options.segment_bytes = 1000;
  options.delete_retention_ms = 0;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  for (int i = 0; i < 60; ++i)
    put(*log, std::to_string(i % 4), "v");
  put(*log, "0", std::nullopt);
  ASSERT_TRUE(log->roll().ok());
  put(*log, "x", "v");
  const std::vector<Offset> bases = bases_of(*log);
  ASSERT_GT(bases.size(), 4U);
  log.reset();
  ASSERT_TRUE(store.store().close().ok());
  const std::string path = store.file(bases[1], ".log");
  std::vector<std::byte> bytes = *store.disk().read_file(path);
  bytes[100] ^= std::byte{1};
  ASSERT_TRUE(store.disk().write_file(path, bytes).ok());
  store.open();
  log = store.open_log(options);

  for (int pass = 0; pass < 3; ++pass) {
    const CompactionResult result = must_compact(*log);
    ASSERT_EQ(result.skipped.size(), 1U);
    EXPECT_NE(result.skipped[0].what.find(path), std::string::npos) << result.skipped[0].what;
  }

  EXPECT_EQ(*store.disk().read_file(path), bytes);
  std::size_t left = 0;
  const LogState state = log->state().value();
  for (const SegmentInfo& segment : state.segments) {
    if (segment.base_offset < bases[1]) left += static_cast<std::size_t>(segment.size);
  }
  EXPECT_LT(left, 500U);
  const Result<FetchPage> tail = [&] {
    static FetchBuffer buffer;
    return log->fetch({.offset = bases[2]}, buffer);
  }();
  ASSERT_TRUE(tail.ok());
  bool has_delete = false;
  for (const RecordBatchView& batch : tail->batches())
    has_delete = has_delete || batch.header().base_offset == 60;
  EXPECT_TRUE(has_delete) << "what it deletes may lie in the bad segment";
}

TEST(LogCompaction, ALogWithoutThePolicyIsLeftAlone) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log({});
  EXPECT_EQ(log->compact().error().code, ErrorCode::kPolicyViolation);
}

TEST(LogCompaction, WithDeleteInThePolicyRetentionWorksOnWhatIsLeft) {
  LogOptions options = compacted_options();
  options.cleanup_delete = true;
  options.retention_ms = 60 * kMinute;
  options.timestamp_after_max_ms = kUnlimited;
  options.segment_ms = kUnlimited;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  // Without a usable timestamp the age of the file counts, which compaction must not renew.
  const TimestampMs future = kNow + 1'000'000 * kMinute;
  for (int i = 0; i < 40; ++i)
    must_append(*log, make_keyed({{std::to_string(i % 3), "v"}}, {.timestamp = future}));
  ASSERT_TRUE(log->roll().ok());
  store.io().clock().advance_ms(45 * kMinute);
  must_compact(*log);
  EXPECT_EQ(log->apply_retention().value(), 0U);
  store.io().clock().advance_ms(20 * kMinute);

  EXPECT_GE(log->apply_retention().value(), 1U);
  EXPECT_EQ(log->offsets().log_start, 40);
  EXPECT_GT(store.store().metrics().segments_untimed, 0U);
}

TEST(LogCompaction, AFullDiskCostsThePassAndNothingElse) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  for (int i = 0; i < 200; ++i)
    put(*log, std::to_string(i % 50), std::string(50, 'x'));
  const Contents before = contents_of(*log);
  store.disk().set_capacity(store.disk().used_bytes() + 4096);

  const Result<CompactionResult> full = log->compact();

  ASSERT_FALSE(full.ok());
  EXPECT_EQ(full.error().code, ErrorCode::kDiskFull) << to_string(full.error());
  EXPECT_EQ(table_of(contents_of(*log)), table_of(before));
  store.disk().set_capacity(-1);
  must_compact(*log);
  EXPECT_EQ(table_of(contents_of(*log)), table_of(before));
  EXPECT_EQ(count_files(store, ".cleaned"), 0U);
}

}  // namespace
}  // namespace oncelog::testing
