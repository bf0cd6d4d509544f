// A read-only store sees what a running writer has acknowledged, and changes nothing.
#include "oncelog/read_only_store.h"

#include <atomic>
#include <thread>

#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

const TopicPartition kRead{"t", 0};

Offsets offsets_in(ReadOnlyLog& log, const RecordReadOptions& options = {}) {
  Offsets found;
  EXPECT_OK(log.read(options, [&](const RecordView& record) {
    found.push_back(record.offset);
    return true;
  }));
  return found;
}

class ReadOnlyStoreTest : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  void SetUp() override {
    machine_.options().commit = GetParam();
    machine_.options().journal_bytes_max = 1 << 20;
    ASSERT_OK(machine_.start({"/a", "/b"}));
    log_ = machine_.store().open_log(kRead, {.file_delete_delay_ms = 0}).value();
  }
  Result<std::shared_ptr<ReadOnlyStore>> open(ReadOnlyOptions options = {{"/a", "/b"}}) {
    options.io = std::shared_ptr<Io>(std::shared_ptr<void>(), &machine_.io());
    return ReadOnlyStore::open(options);
  }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
};

TEST_P(ReadOnlyStoreTest, SeesAcknowledgedRecordsAndChangesNothing) {
  must_append(*log_, make_batch({.count = 2}));
  ASSERT_OK(machine_.store().checkpoint());
  must_append(*log_, make_batch({}));
  const std::uint64_t before = machine_.disk().digest();

  const auto store = open().value();
  const auto log = store->open_log(kRead).value();

  EXPECT_EQ(store->logs().value(), std::vector{kRead});
  EXPECT_EQ(offsets_in(*log), (Offsets{0, 1, 2}));
  EXPECT_EQ(log->options().value().file_delete_delay_ms, 0);
  EXPECT_EQ(log->offset_for_time(kNow).value(), 0);
  EXPECT_ERROR(ErrorCode::kNotFound, store->open_log({"other", 0}));
  EXPECT_EQ(machine_.disk().digest(), before);
}

TEST_P(ReadOnlyStoreTest, RefreshShowsATransactionOnceItCommits) {
  must_append(*log_,
              make_batch({.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true}));
  const auto log = open().value()->open_log(kRead).value();
  EXPECT_EQ(log->state().value().open_txns.size(), 1U);
  must_append(*log_, make_marker(7, 0, ControlType::kCommit), as_coordinator());
  EXPECT_EQ(offsets_in(*log), Offsets{});

  ASSERT_OK(log->refresh());

  EXPECT_EQ(offsets_in(*log), Offsets{0});
}

TEST_P(ReadOnlyStoreTest, FollowsRetentionAndAMove) {
  must_append(*log_, make_batch({}));
  ASSERT_OK(log_->roll());
  must_append(*log_, make_batch({}));
  ASSERT_OK(log_->flush());
  const auto log = open().value()->open_log(kRead).value();

  ASSERT_OK(log_->delete_records(1));
  ASSERT_EQ(log_->apply_retention().value(), 1U);
  ASSERT_OK(machine_.store().move_log(kRead, log_->directory().starts_with("/a") ? "/b" : "/a"));

  EXPECT_EQ(offsets_in(*log).back(), 1);
  EXPECT_EQ(log->options().value().file_delete_delay_ms, 0);
  EXPECT_EQ(log->offsets().log_start, 1);
}

TEST_P(ReadOnlyStoreTest, OneReadOutlastsAnyNumberOfMoves) {
  for (int i = 0; i < 20; ++i) {
    must_append(*log_, make_batch({}));
    ASSERT_OK(log_->roll());
  }
  const auto log = open().value()->open_log(kRead).value();
  Offset expected = 0;

  const Result<Offset> next = log->read({}, [&](const RecordView& record) {
    EXPECT_EQ(record.offset, expected++);
    return machine_.store().move_log(kRead, log_->directory().starts_with("/a") ? "/b" : "/a").ok();
  });

  ASSERT_OK(next);
  EXPECT_EQ(expected, 20);
}

TEST_P(ReadOnlyStoreTest, AReplicaIsReadOnlyUpToItsCheckpointedHighWatermark) {
  ASSERT_OK(log_->set_high_watermark(0));
  must_append(*log_, make_batch({}));
  must_append(*log_, make_batch({}));
  const auto store = open({.data_dirs = {"/a", "/b"}, .checkpointed_high_watermark = true}).value();
  EXPECT_EQ(offsets_in(*store->open_log(kRead).value()), Offsets{});

  ASSERT_OK(log_->set_high_watermark(1));
  ASSERT_OK(machine_.store().close());
  EXPECT_EQ(offsets_in(*store->open_log(kRead).value()), Offsets{0});
}

TEST_P(ReadOnlyStoreTest, AMissingStoreIsNotCreated) {
  EXPECT_ERROR(ErrorCode::kNotFound, open({{"/a", "/typo"}}));
  EXPECT_ERROR(ErrorCode::kNotFound, open({{"/"}}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, open(ReadOnlyOptions{}));
  EXPECT_TRUE(machine_.paths_with("typo").empty());
}

TEST_P(ReadOnlyStoreTest, TailsAWriterOnARealDiskWithoutGapsOrRepeats) {
  constexpr Offset kRecords = 400;
  const test::TempDirectory root;
  const auto store = Store::open({.data_dirs = {root.path("data")},
                                  .commit = GetParam(),
                                  .journal_bytes_max = 64 << 10,
                                  .reserve_bytes = 0})
                         .value();
  const auto written =
      store
          ->open_log(kRead,
                     {.segment_bytes = 20'000, .retention_ms = -1, .file_delete_delay_ms = 0})
          .value();
  const auto log = ReadOnlyStore::open({{root.path("data")}}).value()->open_log(kRead).value();
  std::atomic<Offset> acknowledged = 0;
  std::atomic<Offset> next = 0;
  const std::jthread writer([&] {
    while (acknowledged < kRecords) {
      acknowledged = must_append(*written, make_batch({.value = std::string(900, 'x')})) + 1;
      if (acknowledged % 50 != 0) continue;
      EXPECT_OK(written->delete_records(std::min(next.load(), acknowledged.load())));
      EXPECT_OK(written->apply_retention());
    }
  });
  while (next < kRecords) {
    const Offset expected = acknowledged;
    ASSERT_OK(log->refresh());
    for (const Offset offset : offsets_in(*log, {.from = next.load()}))
      ASSERT_EQ(offset, next++);
    ASSERT_GE(next, expected);
  }
}

INSTANTIATE_TEST_SUITE_P(Commit, ReadOnlyStoreTest,
                         ::testing::Values(CommitStrategy::kPerLog, CommitStrategy::kSharedJournal),
                         [](const auto& run) { return run.index == 0 ? "PerLog" : "Journal"; });

}  // namespace
}  // namespace oncelog::testing
