// FetchRequest::end_offset, in every form of a fetch.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/txn/read/record_read_support.h"

namespace oncelog::testing::fetch_end_test {
namespace {

TEST(FetchEnd, EndsThePageBeforeTheFirstBatchAtOrAfterIt) {
  for (const CommitStrategy commit : {CommitStrategy::kPerLog, CommitStrategy::kSharedJournal}) {
    ReadMachine world({.index_interval_bytes = 100}, commit);
    const std::int64_t batch = std::ssize(make_batch({.count = 3}).bytes());
    for (int i = 0; i < 8; ++i) {
      must_append(*world.log, make_batch({.count = 3}));
      if (i == 3) {
        ASSERT_OK(world.log->roll());
      }
    }
    FetchBuffer buffer;
    for (Offset from = 0; from <= 24; ++from) {
      for (Offset end = -1; end <= 26; ++end) {
        const Offset next = end <= from ? from : std::min<Offset>((end + 2) / 3 * 3, 24);
        for (const bool as_ranges : {false, true}) {
          const FetchPage page =
              world.log
                  ->fetch({.offset = from, .file_ranges_only = as_ranges, .end_offset = end},
                          buffer)
                  .value();
          ASSERT_EQ(page.next_offset, next) << from << ".." << end;
          ASSERT_EQ(page.bytes, (next / 3 - from / 3) * batch) << from << ".." << end;
        }
      }
    }
  }
}

TEST(FetchEnd, AnEmptyPageAdvancesOverAGap) {
  ReadMachine world({.cleanup_compact = true});
  for (const Offset base : {0, 10})
    must_append(*world.log, numbered(make_batch({}), base), as_replica());
  FetchBuffer buffer;

  const FetchPage page = world.log->fetch({.offset = 1, .end_offset = 5}, buffer).value();

  EXPECT_TRUE(page.batches().empty());
  EXPECT_EQ(page.next_offset, 10);
}

TEST(FetchEnd, DoesNotHideAnOffsetOutsideTheLog) {
  const ReadMachine world;
  FetchBuffer buffer;

  EXPECT_EQ(world.log->fetch({.offset = 1, .end_offset = 0}, buffer).error().code,
            ErrorCode::kOffsetOutOfRange);
}

TEST(FetchEnd, LimitsTheReadAhead) {
  ReadMachine world;
  for (int i = 0; i < 300; ++i)
    must_append(*world.log, make_batch({.value = std::string(1000, 'v')}));

  for (const bool as_ranges : {false, true}) {
    FetchBuffer buffer;
    const auto fetch = [&] {
      EXPECT_OK(world.log->fetch({.offset = 10, .file_ranges_only = as_ranges, .end_offset = 20},
                                 buffer));
    };
    EXPECT_LE(bytes_read_by(world.machine.io(), fetch), 32 << 10);
    EXPECT_LE(buffer.memory_bytes(), 32 << 10);
  }
}

TEST(FetchEnd, AppliesToTheFetchesThatDoNotBlock) {
  ReadMachine world;
  for (int i = 0; i < 5; ++i)
    must_append(*world.log, make_batch({}));
  const FetchRequest request{.offset = 1, .end_offset = 3};
  FetchBuffer buffer;
  Offset next = kNoOffset;
  const auto note = [&next](const Result<FetchPage>& page) { next = page.value().next_offset; };

  if (const auto page = world.log->fetch_async(request, buffer, note)) note(*page);
  world.machine.run_until_idle();
  EXPECT_EQ(std::exchange(next, kNoOffset), 3);
  if (const auto page = world.log->try_fetch(request, buffer)) note(*page);
  EXPECT_EQ(next, 3);
}

}  // namespace
}  // namespace oncelog::testing::fetch_end_test
