// What happens to a log while a compaction pass is under way.
#include <cerrno>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "tests/txn/compaction/compaction_support.h"
#include "tests/txn/compaction/slow_pass.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

// The pass went on, took what was cut for damage, and noted offsets as clean that were given again
// (H-107).
TEST(CompactionMeanwhile, ATruncationEndsThePass) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(compacted_options());
  for (int i = 0; i < 60; ++i)  // nothing to clean: each key once
    put(*log, "a" + std::to_string(i), std::string(100, 'x'));
  ASSERT_TRUE(log->roll().ok());
  const LogState state = log->state().value();
  ASSERT_GT(state.segments.size(), 3U);
  const Offset last_sealed = state.segments[state.segments.size() - 2].base_offset;
  SlowPass pass(store.store(), *log);
  pass.run_for_ms(500);  // the keys are read

  ASSERT_TRUE(log->truncate(last_sealed + 1).ok());

  const Result<CompactionResult> ended = pass.finish();
  ASSERT_FALSE(ended.ok());
  EXPECT_EQ(ended.error().code, ErrorCode::kBusy) << to_string(ended.error());
  for (int i = 0; i < 20; ++i)
    put(*log, "k", "v");
  ASSERT_TRUE(log->roll().ok());
  must_compact(*log);
  EXPECT_EQ(contents_of(*log).size(), static_cast<std::size_t>(last_sealed) + 2);
}

TEST(CompactionMeanwhile, ADeletionOfItsSegmentsIsNoErrorOfTheDisk) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(compacted_options());
  for (int i = 0; i < 100; ++i)
    put(*log, std::to_string(i % 7), std::string(100, 'x'));
  ASSERT_TRUE(log->roll().ok());
  SlowPass pass(store.store(), *log);
  pass.run_for_ms(500);
  ASSERT_TRUE(log->delete_records(50).ok());
  ASSERT_GT(log->apply_retention().value(), 1U);
  ASSERT_EQ(log->apply_retention().value(), 0U);  // removes the files, too

  const Result<CompactionResult> ended = pass.finish();

  ASSERT_FALSE(ended.ok());
  EXPECT_EQ(ended.error().code, ErrorCode::kBusy) << to_string(ended.error());
}

// After a clean shutdown the recovery point covers the active segment, so it says nothing about
// the indexes that a roll still has to write.
TEST(CompactionMeanwhile, ADelayedIndexWriteDoesNotOverwriteTheCompactedSegmentsIndex) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  for (int i = 0; i < 20; ++i)
    put(*log, "k", "v");
  log = store.reopen(log, compacted_options());
  const FaultRule shortage{.on = FaultPoint::kCreate,
                           .file = "*00000000000000000000.index.part",
                           .times = -1,
                           .sys_errno = EMFILE};
  ASSERT_TRUE(store.faults().add(shortage).ok());
  ASSERT_TRUE(log->roll().ok());

  must_compact(*log);
  store.faults().clear();
  put(*log, "other", "v");
  must_compact(*log);

  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{19, 20}));
  ASSERT_TRUE(log->close().ok());
  EXPECT_EQ(store.disk().read_file(store.file(0, ".index")).value().size(), 0U)
      << "a segment of one batch has no index entry";
}

TEST(CompactionMeanwhile, NoPassStartsWhileAScrubRewritesIndexes) {
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(compacted_options());
  put(*log, "k", "v");
  ASSERT_TRUE(log->roll().ok());
  must_compact(*log);
  const std::shared_ptr<LogCore> core = StoreCore::of(store.store())->find({"t", 0}).open;
  const auto indexes = std::make_shared<SegmentIndexes>(
      SegmentIndexes{std::make_unique<OffsetIndex>(0, 4096), std::make_unique<TimeIndex>(0, 4096),
                     std::make_unique<TxnIndex>(0)});
  std::optional<Result<CompactionResult>> during;

  const Status repaired = wait_for_status(core->route(), [&](const Done& done) {
    core->save_indexes(core->segments_to_scrub().front(), indexes, done);
    core->compact({}, [&](const Result<CompactionResult>& step) { during = step; });
  });

  ASSERT_TRUE(repaired.ok());
  ASSERT_TRUE(during && !during->ok());
  EXPECT_EQ(during->error().code, ErrorCode::kBusy);
  must_compact(*log);
}

}  // namespace
}  // namespace oncelog::testing
