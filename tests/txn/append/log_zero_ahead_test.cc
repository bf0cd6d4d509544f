// Zeros that are written ahead of a log's batches: nobody reads them, and they are gone where they
// would mislead.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr int kAppends = 6;

LogOptions ahead_at_once() {
  LogOptions options;
  options.zero_ahead_commits = 0;
  return options;
}

/// Lets the background work run that appends began.
void run_background(SimStore& store) {
  while (store.store().poll(0) > 0) {
  }
}

void append_some(SimStore& store, Log& log, int count = kAppends) {
  for (int i = 0; i < count; ++i) {
    must_append(log, make_batch({}));
    run_background(store);
  }
}

std::vector<std::byte> content(SimStore& store, Offset base) {
  const auto bytes = store.disk().read_file(store.file(base, ".log"));
  EXPECT_TRUE(bytes.ok());
  return bytes.ok() ? *bytes : std::vector<std::byte>{};
}

bool all_zero(std::span<const std::byte> bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](std::byte b) { return b == std::byte{0}; });
}

std::size_t size_of(int batches) {
  return static_cast<std::size_t>(batches * batch_bytes());
}

std::vector<Offset> first_offsets(int count) {
  std::vector<Offset> offsets;
  for (Offset offset = 0; offset < count; ++offset)
    offsets.push_back(offset);
  return offsets;
}

TEST(LogZeroAhead, WritesThemBehindTheBatchesAndShowsNone) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(ahead_at_once());

  append_some(store, *log);

  const std::vector<std::byte> bytes = content(store, 0);
  ASSERT_GT(bytes.size(), size_of(kAppends));
  EXPECT_TRUE(all_zero(std::span(bytes).subspan(size_of(kAppends))));
  EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd), first_offsets(kAppends));
  EXPECT_EQ(log->offsets().log_end, kAppends);
}

TEST(LogZeroAhead, OneCommitBringsThoseOfTheNextOnes) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(ahead_at_once());
  append_some(store, *log, 1);
  const std::size_t size = content(store, 0).size();
  const std::uint64_t operations = store.io().operation_count();

  append_some(store, *log, kAppends);

  EXPECT_GT(size, size_of(1 + kAppends));
  EXPECT_EQ(content(store, 0).size(), size);
  EXPECT_EQ(store.io().operation_count(), operations + 2 * kAppends) << "a write and a sync each";
}

TEST(LogZeroAhead, BeginsAfterSomeCommitsOfASegment) {
  SimStore store;
  LogOptions options;
  options.zero_ahead_commits = 3;
  const std::shared_ptr<Log> log = store.open_log(options);

  append_some(store, *log, 3);
  EXPECT_EQ(content(store, 0).size(), size_of(3));
  append_some(store, *log, 1);

  EXPECT_GT(content(store, 0).size(), size_of(4));
}

// The log's position moves by the batch, whatever the file is padded with, and the next batch
// overwrites that.
TEST(LogZeroAhead, H087PaddingMovesNoPosition) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(ahead_at_once());
  append_some(store, *log, 2);
  const std::vector<std::byte> padded = content(store, 0);
  ASSERT_GT(padded.size(), size_of(3));
  ASSERT_TRUE(all_zero(std::span(padded).subspan(size_of(2))));

  append_some(store, *log, 1);

  const std::vector<std::byte> now = content(store, 0);
  EXPECT_EQ(log->state()->segments.back().size, static_cast<std::int64_t>(size_of(3)));
  EXPECT_EQ(now.at(size_of(2) + 7), std::byte{2}) << "its offset, at the beginning of a batch";
  EXPECT_TRUE(all_zero(std::span(now).subspan(size_of(3))));
}

TEST(LogZeroAhead, LeavesLogsAloneThatAcknowledgeWhenWritten) {
  SimStore store;
  LogOptions options = ahead_at_once();
  options.durability = Durability::kWritten;
  const std::shared_ptr<Log> log = store.open_log(options);

  append_some(store, *log);
  ASSERT_TRUE(log->flush().ok());
  run_background(store);

  EXPECT_EQ(content(store, 0).size(), size_of(kAppends));
}

TEST(LogZeroAhead, ARollAndACloseCutThemOff) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(ahead_at_once());
  append_some(store, *log);

  ASSERT_TRUE(log->roll().ok());
  EXPECT_EQ(content(store, 0).size(), size_of(kAppends));
  append_some(store, *log, 2);
  ASSERT_GT(content(store, kAppends).size(), size_of(2));
  ASSERT_TRUE(log->close().ok());

  EXPECT_EQ(content(store, kAppends).size(), size_of(2));
}

TEST(LogZeroAhead, AnIdleLogGivesThemBack) {
  const auto disk = std::make_shared<SimDisk>();
  StoreOptions options;
  options.data_dirs = {"data"};
  options.io = std::make_shared<SimIo>(disk);
  options.driver = Driver::kCaller;
  const auto store = Store::open(options);
  ASSERT_TRUE(store.ok());
  const auto log = (*store)->open_log({"t", 0}, ahead_at_once());
  ASSERT_TRUE(log.ok());
  const auto file_bytes = [&] {
    const auto bytes = disk->read_file("data/t-0/00000000000000000000.log");
    return bytes.ok() ? bytes->size() : 0;
  };
  constexpr std::int64_t kTickNs = 50'000'000;
  for (int i = 0; i < kAppends; ++i) {
    must_append(**log, make_batch({}));
    (*store)->poll(kTickNs);
  }
  ASSERT_GT(file_bytes(), size_of(kAppends));

  for (int i = 0; i < 40; ++i)
    (*store)->poll(kTickNs);

  EXPECT_EQ(file_bytes(), size_of(kAppends));
  EXPECT_EQ(must_append(**log, make_batch({})), kAppends);
}

// A broker takes a segment that does not end in a batch for the end of the log, and deletes all
// that follow: with two such segments a kill would lose what was acknowledged.
TEST(LogZeroAhead, OnlyTheLastSegmentEverEndsInZeros) {
  SimStore store;
  LogOptions options = ahead_at_once();
  options.segment_bytes = 4 * batch_bytes();
  const std::shared_ptr<Log> log = store.open_log(options);
  int found = 0;
  store.io().on_operation([&](const SimOperation&) {
    std::vector<std::string> files;
    for (const std::string& path : store.disk().paths()) {
      if (path.ends_with(".log")) files.push_back(path);
    }
    for (std::size_t i = 0; i + 1 < files.size(); ++i) {
      const auto bytes = store.disk().read_file(files[i]);
      if (!bytes.ok() || bytes->size() < size_of(1)) continue;  // is being removed
      if (all_zero(std::span(*bytes).last(size_of(1)))) ++found;
    }
  });

  append_some(store, *log, 30);

  store.io().on_operation(nullptr);
  EXPECT_EQ(found, 0);
  EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd), first_offsets(30));
}

TEST(LogZeroAhead, AnOpeningAfterACrashCutsThemAndKeepsWhatWasAcknowledged) {
  for (const Restart how : {Restart::kKill, Restart::kPower}) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log(ahead_at_once());
    append_some(store, *log);
    ASSERT_GT(content(store, 0).size(), size_of(kAppends));

    restart(store, log, how);

    EXPECT_EQ(log->recovery_report().verdict, Verdict::kNone);
    EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd), first_offsets(kAppends));
    EXPECT_EQ(content(store, 0).size(), size_of(kAppends));
    EXPECT_EQ(must_append(*log, make_batch({})), kAppends);
  }
}

// In zeros a torn batch is followed by more of the file, where it used to be its end.
TEST(LogZeroAhead, ATornBatchInThemIsATornTail) {
  constexpr std::uint64_t kSeeds = 60;
  int torn = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SimStore store(nullptr, seed);
    std::shared_ptr<Log> log = store.open_log(ahead_at_once());
    append_some(store, *log);
    log->append(make_batch({.value = std::string(9000, 'x')}), {}, nullptr);
    log->append(make_batch({}), {}, nullptr);
    for (std::uint64_t i = 0; i < seed % 4; ++i)
      store.store().poll(0);

    log.reset();
    store.power_cut(PowerCut::kTorn, seed);
    store.open();
    log = store.open_log();

    ASSERT_NE(log, nullptr) << "seed " << seed;
    const std::vector<Offset> found = read_offsets(*log, Isolation::kLogEnd);
    ASSERT_GE(found.size(), std::size_t{kAppends}) << "seed " << seed;
    EXPECT_EQ(found, first_offsets(static_cast<int>(found.size()))) << "seed " << seed;
    if (log->recovery_report().verdict != Verdict::kNone) ++torn;
  }
  EXPECT_GT(torn, 0);
}

TEST(LogZeroAhead, AFullDiskEndsThemAndNotTheLog) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(ahead_at_once());
  must_append(*log, make_batch({}));
  store.disk().set_capacity(store.disk().used_bytes() + 3 * 4096);

  append_some(store, *log, 20);

  EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd), first_offsets(21));
}

TEST(LogZeroAhead, TruncationLeavesNone) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(ahead_at_once());
  append_some(store, *log);

  ASSERT_TRUE(log->truncate(2).ok());

  EXPECT_EQ(content(store, 0).size(), size_of(2));
  EXPECT_EQ(must_append(*log, make_batch({})), 2);
}

}  // namespace
}  // namespace oncelog::testing
