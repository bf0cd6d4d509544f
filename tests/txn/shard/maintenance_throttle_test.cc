// How much upkeep leaves to appends.
#include "txn/engine/shard/maintenance_throttle.h"

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include "oncelog/sim.h"

#include "tests/support/golden.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kMs = 1'000'000;
constexpr std::int64_t kPieceBytes = 64 << 10;

class UpkeepPaceTest : public ::testing::Test {
 protected:
  SimIo io_{std::make_shared<SimDisk>()};
  MetricsRecorder metrics_{io_.clock()};
  MaintenanceThrottle pace_{metrics_};
};

TEST_F(UpkeepPaceTest, LeavesFivePartsOfSixToOthers) {
  io_.clock().advance_ms(2);
  metrics_.count_append(1000);

  EXPECT_EQ(pace_.pause_after(kPieceBytes, 2 * kMs), 10 * kMs);
}

TEST_F(UpkeepPaceTest, HandlesTwiceAsMuchAsIsAppended) {
  io_.clock().advance_ms(2);
  metrics_.count_append(2 * kPieceBytes);  // half a piece takes half a millisecond

  EXPECT_EQ(pace_.pause_after(kPieceBytes, 2 * kMs), kMs / 2);
}

TEST_F(UpkeepPaceTest, KnowsForASecondThatThereWereAppends) {
  EXPECT_FALSE(pace_.has_recent_appends());
  io_.clock().advance_ms(1);
  static_cast<void>(pace_.pause_after(kPieceBytes, kMs));
  EXPECT_FALSE(pace_.has_recent_appends());

  metrics_.count_append(1);
  static_cast<void>(pace_.pause_after(kPieceBytes, kMs));
  EXPECT_TRUE(pace_.has_recent_appends());
  io_.clock().advance_ms(999);
  static_cast<void>(pace_.pause_after(kPieceBytes, kMs));
  EXPECT_TRUE(pace_.has_recent_appends());
  io_.clock().advance_ms(1);
  static_cast<void>(pace_.pause_after(kPieceBytes, kMs));
  EXPECT_FALSE(pace_.has_recent_appends());
}

// Waits of all kinds lie between two pieces.
TEST_F(UpkeepPaceTest, NeverPausesForLong) {
  io_.clock().advance_ms(1'000'000);
  metrics_.count_append(1);
  const std::int64_t before_ns = io_.clock().monotonic_ns();

  pace_.pause(kPieceBytes);

  EXPECT_EQ(io_.clock().monotonic_ns() - before_ns, 10 * kMs);
  EXPECT_TRUE(pace_.has_recent_appends());
}

// With pauses and smaller pieces, on threads and a disk that are real.
TEST(CompactionBesideAppends, KeepsTheNewestValueOfEachKey) {
  const test::TempDirectory directory;
  const auto store = Store::open({.data_dirs = {directory.string()}}).value();
  LogOptions options = compacted_options();
  options.segment_bytes = 1 << 20;
  const auto log = store->open_log({"t", 0}, options).value();
  for (int i = 0; i < 300; ++i)
    put(*log, std::to_string(i % 70), std::string(20'000, static_cast<char>('a' + i % 26)));
  ASSERT_TRUE(log->roll().ok());
  const Table before = table_of(contents_of(*log));
  const auto other = store->open_log({"other", 0}, LogOptions{}).value();
  std::atomic<bool> ended{false};
  std::thread appends([&] {
    while (!ended)
      put(*other, "k", "v");
  });

  const CompactionResult result = must_compact(*log);
  ended = true;
  appends.join();

  EXPECT_LT(result.records_written, result.records_read);
  EXPECT_EQ(table_of(contents_of(*log)), before);
}

}  // namespace
}  // namespace oncelog::testing
