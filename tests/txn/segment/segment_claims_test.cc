// The conflict table of segment claims, and a log's work under it.
#include "txn/engine/segment/segment_claims.h"

#include <array>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"
#include "txn/engine/store/store_core.h"

namespace oncelog::testing {
namespace {

using Use = SegmentUse;

constexpr std::array<Use, kSegmentUseCount> kUses{Use::kIndexWrite, Use::kIndexRepair,
                                                  Use::kCompaction, Use::kSwap, Use::kDeletion};

/// The rules in other words than the table's.
bool must_wait(Use wanted, Use held, bool same_segment) {
  const auto is_rewrite = [](Use use) { return use == Use::kIndexRepair || use == Use::kSwap; };
  if (is_rewrite(held) && wanted != Use::kIndexWrite) return true;
  if (held == Use::kCompaction) return wanted == Use::kCompaction || wanted == Use::kIndexRepair;
  if (wanted == Use::kIndexWrite && held == Use::kIndexWrite) return false;
  if (wanted == Use::kCompaction && held == Use::kDeletion) return false;
  return same_segment || (wanted == Use::kDeletion && held == Use::kDeletion);
}

void check_pair(Use wanted, Use held) {
  SCOPED_TRACE(::testing::Message()
               << "wanted " << static_cast<int>(wanted) << ", held " << static_cast<int>(held));
  const std::array<std::pair<SegmentRange, bool>, 7> ranges{{{{}, false},
                                                             {{0, 9}, false},
                                                             {{0, 10}, true},
                                                             {{15, 15}, true},
                                                             {{0, 30}, true},
                                                             {{20, 30}, true},
                                                             {{21, 30}, false}}};
  for (const auto& [range, overlaps] : ranges) {
    SegmentClaims claims;
    SegmentClaim claim = claims.acquire(held, {10, 20});
    const bool waits = must_wait(wanted, held, overlaps);

    EXPECT_EQ(claims.blocker(wanted, range), waits ? std::optional(held) : std::nullopt)
        << range.first_base << " to " << range.last_base;
    EXPECT_EQ(claims.available_end(wanted, 0) == 10,
              must_wait(wanted, held, true) && !must_wait(wanted, held, false));
    EXPECT_EQ(claims.available_end(wanted, 21), std::numeric_limits<Offset>::max());
    claim = {};
    EXPECT_EQ(claims.blocker(wanted, range), std::nullopt);
  }
}

TEST(SegmentClaims, FollowTheRulesForEveryPairOfUsesAndRanges) {
  for (const Use wanted : kUses) {
    for (const Use held : kUses)
      check_pair(wanted, held);
  }
}

TEST(SegmentClaims, AWaiterRunsOnceWhenItsBlockerIsReleased) {
  SegmentClaims claims;
  SegmentClaim pass = claims.acquire(Use::kCompaction);
  SegmentClaim swap = claims.acquire(Use::kSwap, {0, 0});
  int runs = 0;
  claims.when_unblocked(Use::kDeletion, [&] { ++runs; });

  pass = {};
  SegmentClaim moved = std::move(swap);
  swap = {};
  EXPECT_EQ(runs, 0);
  moved = {};
  EXPECT_EQ(runs, 1);
  moved = claims.acquire(Use::kSwap, {0, 0});
  moved = {};
  EXPECT_EQ(runs, 1);
}

TEST(SegmentClaims, ARevokedClaimNeitherBlocksNorReleasesItsSuccessor) {
  SegmentClaims claims;
  SegmentClaim first = claims.acquire(Use::kCompaction);
  claims.revoke(Use::kCompaction);
  EXPECT_TRUE(first.is_revoked());

  const SegmentClaim second = claims.acquire(Use::kCompaction);
  first = {};

  EXPECT_FALSE(second.is_revoked());
  EXPECT_EQ(claims.blocker(Use::kCompaction), Use::kCompaction);
}

/// A simulated process whose executor can hold a task back.
class StallingIo final : public Io, private Executor {
 public:
  FileSystem& files() override { return sim.files(); }
  Executor& executor() override { return *this; }
  Clock& clock() override { return sim.clock(); }
  Result<std::unique_ptr<IoQueue>> make_queue() override { return sim.make_queue(); }
  std::string description() const override { return sim.description(); }
  bool has_threads() const noexcept override { return false; }

  SimIo sim{std::make_shared<SimDisk>()};
  bool stalls_next_task = false;
  std::function<void()> stalled_task;

 private:
  void run(std::function<void()> task) override {
    if (!std::exchange(stalls_next_task, false)) return sim.executor().run(std::move(task));
    stalled_task = std::move(task);
  }
  bool run_one() override { return sim.executor().run_one(); }
};

// A stalled repair would otherwise recreate the indexes of the deleted segment.
TEST(SegmentClaims, RetentionWaitsForAScrubsRepair) {
  const auto io = std::make_shared<StallingIo>();
  StoreOptions options;
  options.data_dirs = {"data"};
  options.io = io;
  options.driver = Driver::kCaller;
  options.background = false;
  const std::shared_ptr<Store> store = Store::open(options).value();
  const auto settle = [&] {
    do
      io->sim.executor().run_pending();
    while (store->poll() > 0);
  };
  const std::shared_ptr<Log> log = store->open_log({"t", 0}, LogOptions{}).value();
  must_append(*log, make_batch({}));
  ASSERT_OK(log->roll());
  ASSERT_OK(log->delete_records(1));
  settle();
  const std::shared_ptr<LogCore> core = StoreCore::of(*store)->find({"t", 0}).open;
  const auto indexes = std::make_shared<SegmentIndexes>(
      SegmentIndexes{std::make_unique<OffsetIndex>(0, 4096), std::make_unique<TimeIndex>(0, 4096),
                     std::make_unique<TxnIndex>(0)});
  std::optional<Status> repaired;
  std::optional<Result<std::size_t>> deleted;
  const std::string stem = "data/t-0/00000000000000000000";

  core->route().post([&] {
    io->stalls_next_task = true;
    core->save_indexes(core->segments_to_scrub().front(), indexes,
                       [&](const Status& status) { repaired = status; });
    core->apply_retention([&](const Result<std::size_t>& count) { deleted = count; });
  });
  settle();
  EXPECT_FALSE(repaired || deleted);
  EXPECT_OK(io->sim.disk().read_file(stem + ".log"));
  ASSERT_TRUE(io->stalled_task);
  io->sim.executor().run(std::exchange(io->stalled_task, nullptr));
  settle();

  ASSERT_TRUE(repaired && repaired->ok() && deleted);
  EXPECT_EQ(deleted->value(), 1U);
  EXPECT_FALSE(io->sim.disk().read_file(stem + ".log").ok());
  EXPECT_FALSE(io->sim.disk().read_file(stem + ".index").ok());
}

}  // namespace
}  // namespace oncelog::testing
