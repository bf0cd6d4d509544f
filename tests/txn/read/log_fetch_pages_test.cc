// Pages: what a reader's buffer remembers, CRCs, bytes that rotted, sizes of every kind.
#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <random>
#include <set>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"
#include "txn/log/read/fetch_page_builder.h"

namespace oncelog::testing {
namespace {

Result<FetchPage> page_at(const Log& log, FetchBuffer& buffer, Offset offset,
                          std::int64_t bytes_max = 1 << 20) {
  FetchRequest request;
  request.offset = offset;
  request.bytes_max = bytes_max;
  return log.fetch(request, buffer);
}

std::uint64_t seed_of_tests() {
  const char* const given = std::getenv("ONCELOG_SEED");
  return given == nullptr ? std::random_device()() : std::strtoull(given, nullptr, 10);
}

/// Changes one byte of a log file while the log is open.
void rot(SimStore& store, Offset base, std::size_t position) {
  std::vector<std::byte> bytes = *store.disk().read_file(store.file(base, ".log"));
  bytes.at(position) ^= std::byte{0x55};
  ASSERT_TRUE(store.disk().write_file(store.file(base, ".log"), bytes).ok());
}

TEST(LogFetch, ChecksCrcsWhenAsked) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log();
  for (int i = 0; i < 4; ++i)
    must_append(*log, make_batch({}));
  rot(store, 0, static_cast<std::size_t>(3 * batch_bytes() - 1));
  FetchBuffer buffer;
  FetchRequest request;
  request.verify_crc = false;
  EXPECT_EQ(log->fetch(request, buffer)->batches().size(), 4U) << "left to the reader";

  request.verify_crc = true;
  const FetchPage before = log->fetch(request, buffer).value();
  EXPECT_EQ(before.batches().size(), 2U);
  EXPECT_EQ(before.next_offset, 2);
  request.offset = 2;
  EXPECT_EQ(log->fetch(request, buffer).error().code, ErrorCode::kDamaged);
  request.offset = 3;
  EXPECT_EQ(log->fetch(request, buffer)->next_offset, 4);
}

// Once: the next batch was given instead, as if nothing had been there.
TEST(LogFetch, SaysThatAnOffsetLiesInBytesThatRotted) {
  LogOptions options;
  options.index_interval_bytes = 0;
  for (const bool ranges : {false, true}) {
    SimStore store;
    const std::shared_ptr<Log> log = store.open_log(options);
    for (int i = 0; i < 6; ++i)
      must_append(*log, make_batch({}));
    rot(store, 0, static_cast<std::size_t>(3 * batch_bytes()) + 16);  // the magic
    FetchBuffer buffer;
    FetchRequest request;
    request.file_ranges_only = ranges;
    for (Offset offset = 0; offset < 6; ++offset) {
      request.offset = offset;
      const Result<FetchPage> page = log->fetch(request, buffer);
      ASSERT_EQ(page.ok(), offset != 3);
      if (!page.ok()) {
        EXPECT_EQ(page.error().code, ErrorCode::kDamaged);
      } else {
        EXPECT_EQ(page->next_offset, offset < 3 ? 3 : 6);
      }
    }
  }
}

TEST(LogFetch, AdvancesOverAGapThatEndsAtTheLastStableOffset) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log();
  const BatchSpec open{.producer_id = 1, .epoch = 0, .sequence = 0, .transactional = true};
  must_append(*log, numbered(make_batch({}), 0), as_replica());
  must_append(*log, numbered(make_batch(open), 10), as_replica());

  for (int mode = 0; mode < 3; ++mode) {
    FetchBuffer buffer;
    const FetchRequest request{.offset = 1,
                               .isolation = Isolation::kReadCommitted,
                               .verify_crc = mode == 1,
                               .file_ranges_only = mode == 2};
    const FetchPage page = log->fetch(request, buffer).value();

    EXPECT_EQ(page.bytes, 0);
    EXPECT_EQ(page.next_offset, 10);
  }
}

TEST(LogFetch, PinsABoundedNumberOfFiles) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log();
  for (int i = 0; i < 20; ++i) {
    must_append(*log, make_batch({}));
    ASSERT_TRUE(log->roll().ok());
  }
  FetchBuffer buffer;
  FetchRequest request{.file_ranges_only = true};

  for (const Offset end : {8, 16, 20}) {
    const FetchPage page = log->fetch(request, buffer).value();
    EXPECT_EQ(std::ssize(page.file_ranges()), end - request.offset);
    EXPECT_EQ(page.next_offset, end);
    request.offset = end;
  }
}

TEST(LogFetch, GrowsItsBufferGeometrically) {
  FetchBuffer buffer;
  const FetchRequest request;
  DiskAccess access;
  FetchPageBuilder page(buffer, request, access);
  std::set<std::size_t> sizes;

  for (std::size_t bytes = 100; bytes <= 100'000; bytes += 100)
    sizes.insert(page.memory(bytes, bytes).size());

  EXPECT_LT(sizes.size(), 30U);
}

// The buffer knows where its last page ended.
TEST(LogFetch, TakesABufferFromOneLogToAnother) {
  SimStore store;
  const std::shared_ptr<Log> one = store.open_log({}, "one");
  const std::shared_ptr<Log> other = store.open_log({}, "other");
  for (int i = 0; i < 4; ++i) {
    must_append(*one, make_batch({.value = "short"}));
    must_append(*other, make_batch({.value = std::string(1000, 'x')}));
  }
  FetchBuffer buffer;
  for (Offset offset = 0; offset < 4; ++offset) {
    const std::int64_t short_bytes = page_at(*one, buffer, offset, 1)->bytes;
    const std::int64_t long_bytes = page_at(*other, buffer, offset, 1)->bytes;
    EXPECT_GT(long_bytes, short_bytes + 900);
  }
}

TEST(LogFetch, GoesOnInWhatReplacedTheCutEnd) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log();
  for (int i = 0; i < 4; ++i)
    must_append(*log, make_batch({}));
  FetchBuffer buffer;
  ASSERT_EQ(page_at(*log, buffer, 0, 2 * batch_bytes())->next_offset, 2);
  ASSERT_TRUE(log->truncate(1).ok());
  must_append(*log, make_batch({.value = std::string(3000, 'x')}));
  must_append(*log, make_batch({.value = "new"}));

  const FetchPage page = page_at(*log, buffer, 2).value();

  ASSERT_EQ(page.batches().size(), 1U);
  EXPECT_EQ(page.batches()[0].header().base_offset, 2);
  EXPECT_TRUE(page.batches()[0].crc_matches());
}

/// A log of batches of very different sizes, with gaps, over several segments; and its headers.
std::vector<BatchHeader> fill_at_random(Log& log, std::mt19937_64& random) {
  std::vector<BatchHeader> all;
  Offset next = 0;
  for (int i = 0; i < 150; ++i) {
    const std::size_t sizes[] = {1, 200, 5000, 40'000, 120'000};
    const std::string value(sizes[random() % (random() % 8 == 0 ? 5 : 3)], 'x');
    const int count = 1 + static_cast<int>(random() % 3);
    if (random() % 5 == 0) next += static_cast<Offset>(random() % 4);
    Buffer batch = numbered(make_batch({.count = count, .value = value}), next);
    all.push_back(RecordBatchView::parse(batch.bytes())->header());
    must_append(log, std::move(batch), as_replica());
    next += count;
  }
  return all;
}

TEST(LogFetch, GivesWhatAWalkFromTheStartWouldGive) {
  const std::uint64_t seed = seed_of_tests();
  SCOPED_TRACE(::testing::Message() << "ONCELOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  for (int round = 0; round < 8; ++round) {
    LogOptions options;
    options.segment_bytes = round % 2 == 0 ? 1 << 20 : 400'000;
    options.index_interval_bytes = round % 3 == 0 ? 0 : 4096;
    SimStore store;
    std::shared_ptr<Log> log = store.open_log(options);
    const std::vector<BatchHeader> all = fill_at_random(*log, random);
    if (round % 4 >= 2) store.reopen(log, options);
    const Offset end = all.back().next_offset();
    FetchBuffer buffer;
    FetchRequest request;
    for (int i = 0; i < 300; ++i) {
      if (request.offset >= end || random() % 3 == 0) {  // else go on behind the last page
        request.offset = static_cast<Offset>(random() % static_cast<std::uint64_t>(end));
      }
      request.bytes_max =
          static_cast<std::int64_t>(random() % (random() % 2 == 0 ? 600'000 : 9000));
      request.verify_crc = random() % 2 == 0;
      request.file_ranges_only = random() % 8 == 0;

      const FetchPage page = log->fetch(request, buffer).value();

      auto batch = std::find_if(all.begin(), all.end(), [&](const BatchHeader& header) {
        return header.last_offset() >= request.offset;
      });
      std::int64_t bytes = 0;
      std::size_t count = 0;
      while (batch != all.end() &&
             (count == 0 || bytes + batch->size_bytes() <= request.bytes_max)) {
        if (!request.file_ranges_only) {
          ASSERT_LT(count, page.batches().size());
          ASSERT_EQ(page.batches()[count].header(), *batch);
          ASSERT_TRUE(page.batches()[count].crc_matches());
        }
        ++count;
        bytes += batch->size_bytes();
        ++batch;
      }
      ASSERT_EQ(page.bytes, bytes);
      ASSERT_EQ(page.batches().size(), request.file_ranges_only ? 0 : count);
      ASSERT_GE(page.next_offset, std::prev(batch)->next_offset());
      ASSERT_LE(page.next_offset, batch == all.end() ? end : batch->base_offset);
      request.offset = page.next_offset;
    }
  }
}

// Summaries kept with the segments tell which of them to ask.
TEST(LogFetch, PassesSegmentsOfAbortedTransactionsWithoutReadingThem) {
  constexpr int kSegments = 30;
  LogOptions options;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  const auto data = [&](ProducerId id, Sequence sequence) {
    must_append(
        *log,
        make_batch({.producer_id = id, .epoch = 0, .sequence = sequence, .transactional = true}));
  };
  data(100, 0);  // open all the time
  for (int i = 0; i < kSegments; ++i) {
    data(1, i);
    must_append(*log, make_marker(1, 0, ControlType::kAbort), as_coordinator());
    ASSERT_TRUE(log->roll().ok());
  }
  must_append(*log, make_marker(100, 0, ControlType::kAbort), as_coordinator());
  store.reopen(log, options);
  FetchBuffer buffer;
  FetchRequest request;
  request.offset = 21;  // the transaction of offsets 21 and 22
  request.bytes_max = 1;
  request.isolation = Isolation::kReadCommitted;
  const std::uint64_t before = store.io().operation_count();

  const FetchPage page = log->fetch(request, buffer).value();

  ASSERT_EQ(page.aborted().size(), 2U);
  EXPECT_EQ(page.aborted()[0].producer_id, 100);
  EXPECT_EQ(page.aborted()[1].first_offset, 21);
  EXPECT_LT(store.io().operation_count() - before, std::uint64_t{kSegments});
}

}  // namespace
}  // namespace oncelog::testing
