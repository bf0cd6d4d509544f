// Compaction of a log with so many small segments that several swaps share one sidecar.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/compaction/compaction_support.h"
#include "tests/txn/compaction/slow_pass.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

LogOptions three_batch_segments() {
  LogOptions options = compacted_options();
  options.segment_bytes = 250;
  return options;
}

/// Writes a unique key and a shared key, in one segment or in two that compaction merges.
void add_group(Log& log, int number, bool split) {
  put(log, "u" + std::to_string(number), "v");
  if (split) {
    ASSERT_TRUE(log.roll().ok());
  }
  put(log, "k", std::to_string(number));
  ASSERT_TRUE(log.roll().ok());
}

std::int64_t sidecar_bytes_of_pass(int segments) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(three_batch_segments());
  for (int i = 0; i < segments; ++i)
    add_group(*log, i, false);
  std::int64_t bytes = 0;
  store.io().on_operation([&](const SimOperation& operation) {
    const bool is_sidecar = operation.path.contains("sidecar");
    if (is_sidecar && operation.kind == SimOperationKind::kWrite) bytes += operation.bytes;
  });
  EXPECT_EQ(must_compact(*log).segments_written, static_cast<std::size_t>(segments) - 1);
  store.io().on_operation(nullptr);
  return bytes;
}

TEST(CompactionScaling, SidecarBytesAreLinearInTheSegmentCount) {
  const std::int64_t small = sidecar_bytes_of_pass(32);
  const std::int64_t large = sidecar_bytes_of_pass(320);
  RecordProperty("bytes", std::to_string(small) + " " + std::to_string(large));
  EXPECT_LT(large, 12 * small);
}

/// A pass rewrites five groups, three and then two at a time. An open transaction excludes the
/// other segments from it.
class CompactionPending : public ::testing::Test {
 protected:
  void SetUp() override {
    start(std::make_shared<SimDisk>(MetadataMode::kStrict));
    for (int i = 0; i < 6; ++i)
      add_group(*log_, i, i == 0);
    must_append(*log_,
                make_keyed({{"t", "v"}},
                           {.producer_id = 1, .epoch = 0, .sequence = 0, .transactional = true}));
    for (int i = 0; i < 90; ++i) {
      ASSERT_TRUE(log_->roll().ok());
      put(*log_, "later", "v");
    }
    table_ = table_of(contents_of(*log_));
    end_ = log_->offsets().log_end;
    store_->reopen(log_, three_batch_segments());
    image_ = store_->disk().clone();
  }
  void start(const std::shared_ptr<SimDisk>& disk) {
    log_.reset();
    store_ = std::make_unique<SimStore>(disk);
    log_ = store_->open_log(three_batch_segments());
  }
  std::shared_ptr<LogCore> core() { return StoreCore::of(store_->store())->find({"t", 0}).open; }
  std::int64_t count_files(const std::string& suffix) {
    return std::ranges::count_if(store_->disk().paths(),
                                 [&](const std::string& path) { return path.ends_with(suffix); });
  }
  void expect_intact() {
    ASSERT_NE(log_, nullptr);
    EXPECT_EQ(log_->offsets().log_end, end_);
    EXPECT_TRUE(log_->recovery_report().damage.empty());
    EXPECT_TRUE(log_->recovery_report().gaps.empty());
    EXPECT_EQ(table_of(contents_of(*log_)), table_);
    EXPECT_EQ(count_files(".cleaned") + count_files(".swap"), 0);
  }
  void reopen_and_expect_intact() {
    store_->kill_and_reopen(log_, three_batch_segments());
    expect_intact();
  }
  SlowPass save_two_copies() {
    SlowPass run(store_->store(), *log_);
    while (!run.has_ended() && count_files(".index.cleaned") < 2)
      run.run_for_ms(20);
    EXPECT_EQ(count_files(".index.cleaned"), 2);
    return run;
  }
  /// Runs a pass that `action` is expected to end during its first swap.
  void interrupt_first_swap(const std::function<void()>& action) {
    bool posted = false;
    Shard& shard = core()->shard();
    store_->io().on_operation([&](const SimOperation& operation) {
      if (posted || !operation.path.ends_with(".swap")) return;
      posted = true;
      shard.post(action);
    });
    EXPECT_FALSE(log_->compact().ok());
    store_->io().on_operation(nullptr);
  }
  /// The disk after each rename and directory sync of a pass.
  std::vector<std::shared_ptr<SimDisk>> states_of_pass() {
    using Kind = SimOperationKind;
    std::vector<std::shared_ptr<SimDisk>> states;
    bool changed = false;
    store_->io().on_operation([&](const SimOperation& operation) {
      if (changed) states.push_back(store_->disk().clone());
      changed = operation.kind == Kind::kRename || operation.kind == Kind::kSyncDirectory;
    });
    EXPECT_EQ(must_compact(*log_).segments_written, 5U);
    store_->io().on_operation(nullptr);
    return states;
  }
  void sweep(std::optional<PowerCut> loss) {
    std::uint64_t number = 0;
    for (const std::shared_ptr<SimDisk>& disk : states_of_pass()) {
      SCOPED_TRACE(++number);
      if (loss) disk->power_cut(*loss, number);
      start(disk);
      expect_intact();
      if (HasFailure()) return;
      EXPECT_TRUE(log_->recovery_report().sidecar_used);
    }
    EXPECT_GT(number, 70U);
  }
  void fail_each(FaultPoint point, const std::string& file) {
    for (int nth = 1; !HasFailure(); ++nth) {
      SCOPED_TRACE(std::string(to_string(point)) + " " + std::to_string(nth));
      start(image_->clone());
      ASSERT_TRUE(store_->faults().add({.on = point, .file = file, .nth = nth}).ok());
      static_cast<void>(log_->compact());
      const bool hit = store_->faults().hits() > 0;
      store_->faults().clear();
      if (!hit) {
        EXPECT_GT(nth, 2);
        return;
      }
      static_cast<void>(nth % 2 == 0 ? log_->close() : log_->compact().status());
      reopen_and_expect_intact();
    }
  }

  std::unique_ptr<SimStore> store_;
  std::shared_ptr<Log> log_;
  std::shared_ptr<SimDisk> image_;
  Table table_;
  Offset end_ = 0;
};

TEST_F(CompactionPending, APassThatADeletionEndsLeavesNoCopy) {
  auto run = save_two_copies();
  ASSERT_TRUE(log_->delete_records(3).ok());
  ASSERT_TRUE(log_->apply_retention().ok());

  EXPECT_FALSE(run.finish().ok());
  EXPECT_EQ(count_files(".cleaned"), 0);
}

TEST_F(CompactionPending, SurvivesAKill) {
  sweep(std::nullopt);
}

TEST_F(CompactionPending, SurvivesAPowerLoss) {
  sweep(PowerCut::kSubset);
}

TEST_F(CompactionPending, SurvivesRenameErrors) {
  fail_each(FaultPoint::kRename, "*.log*");
  fail_each(FaultPoint::kRename, "*.index.swap");
}

TEST_F(CompactionPending, SurvivesDirectorySyncErrors) {
  fail_each(FaultPoint::kFsyncDir, "t-0");
}

TEST_F(CompactionPending, SurvivesFileErrors) {
  for (const FaultPoint point : {FaultPoint::kOpen, FaultPoint::kWrite, FaultPoint::kFsync})
    fail_each(point, "*.log.cleaned");
  fail_each(FaultPoint::kWrite, "*sidecar*");
}

TEST_F(CompactionPending, AWriteErrorRemovesTheCopies) {
  ASSERT_TRUE(store_->faults().add({.file = "*.log.cleaned", .nth = 3}).ok());
  EXPECT_FALSE(log_->compact().ok());
  expect_intact();
}

TEST_F(CompactionPending, CloseRemovesTheCopies) {
  auto run = save_two_copies();
  ASSERT_TRUE(log_->close().ok());
  EXPECT_FALSE(run.finish().ok());
  EXPECT_EQ(count_files(".cleaned"), 0);
  reopen_and_expect_intact();
}

TEST_F(CompactionPending, AbandonedCopiesAreRemovedEvenAfterAFailedAttempt) {
  auto run = save_two_copies();
  core()->route().post([this] { core()->gate().cancel_for(LogOperation::kClose); });
  ASSERT_FALSE(run.finish().ok());
  ASSERT_EQ(count_files(".index.cleaned"), 2);
  ASSERT_TRUE(log_->delete_records(4).ok());  // no later group has their bases
  ASSERT_EQ(log_->apply_retention().value(), 3U);
  table_ = table_of(contents_of(*log_));
  ASSERT_TRUE(store_->faults().add({.on = FaultPoint::kUnlink, .file = "*.cleaned"}).ok());
  EXPECT_FALSE(log_->compact().ok());
  must_compact(*log_);
  expect_intact();
}

TEST_F(CompactionPending, RetentionEndsThePass) {
  auto run = save_two_copies();
  ASSERT_TRUE(log_->delete_records(1).ok());
  ASSERT_EQ(log_->apply_retention().value(), 1U);
  table_.erase("u0");
  EXPECT_FALSE(run.finish().ok());
  EXPECT_EQ(count_files(".index.cleaned"), 0);
  must_compact(*log_);
  reopen_and_expect_intact();
}

TEST_F(CompactionPending, TruncationEndsThePass) {
  auto run = save_two_copies();
  ASSERT_TRUE(log_->truncate(--end_).ok());
  EXPECT_FALSE(run.finish().ok());
  expect_intact();
}

TEST_F(CompactionPending, TruncationBetweenSwapsEndsThePass) {
  --end_;
  interrupt_first_swap([this] { core()->truncate({end_}, [](const Status&) {}); });
  ASSERT_TRUE(log_->truncate(end_).ok());  // waits for the first one
  expect_intact();
  must_compact(*log_);
  reopen_and_expect_intact();
}

TEST_F(CompactionPending, CloseBetweenSwapsEndsThePass) {
  interrupt_first_swap(
      [this] { core()->close([](const Status&) {}, std::make_shared<CloseGroup>()); });
  ASSERT_TRUE(log_->close().ok());
  EXPECT_EQ(count_files(".cleaned"), 0);
  reopen_and_expect_intact();
}

}  // namespace
}  // namespace oncelog::testing
