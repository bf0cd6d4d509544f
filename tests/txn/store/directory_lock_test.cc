// A store does no I/O after it has released its directory lock, although Log handles keep it alive.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/txn/store/faulty_store.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

class DirectoryLock : public FaultyStore {
 protected:
  DirectoryLock() { options_.commit = CommitStrategy::kSharedJournal; }

  /// Ends the store, runs its remaining tasks and timers, and lists their I/O after the unlock.
  std::vector<std::string> io_after_unlock(bool closes) {
    const std::shared_ptr<StoreCore> core = StoreCore::of(*store_);
    std::vector<std::string> late;
    bool is_unlocked = false;
    io_->on_operation([&](const SimOperation& operation) {
      if (is_unlocked)
        late.push_back(std::string(to_string(operation.kind)) + ' ' + operation.path);
      is_unlocked |= operation.kind == SimOperationKind::kClose && operation.path == "one/.lock";
    });
    EXPECT_TRUE(!closes || store_->close().ok());
    store_.reset();
    EXPECT_TRUE(is_unlocked);
    for (int i = 0; i < 100; ++i) {
      io_->clock().advance_ms(50);
      io_->executor().run_pending();
      core->poll(0);
    }
    io_->on_operation(nullptr);
    return late;
  }
};

// The queued task used to replace the journal of the next store, whose commits were then lost.
TEST_F(DirectoryLock, IsHeldWhileTheCreationOfTheJournalIsQueued) {
  open();
  ASSERT_GT(io_->executor().pending(), 0U);

  EXPECT_EQ(io_after_unlock(false), std::vector<std::string>{});
}

TEST_F(DirectoryLock, OutlivesTheTimerThatEmptiesAnIdleJournal) {
  open();
  pass_ms(50);
  ASSERT_TRUE(log_with("t", 3)->close().ok());

  EXPECT_EQ(io_after_unlock(false), std::vector<std::string>{});
}

TEST_F(DirectoryLock, OutlivesAppendsRollsRetentionAndTheReserveAtEveryStep) {
  options_.retention_interval_ms = 50;
  options_.reserve_bytes = 64 << 10;
  LogOptions small;
  small.segment_bytes = 1024;
  small.retention_bytes = 1024;
  small.file_delete_delay_ms = 0;
  for (int steps = 0; steps < 80; ++steps) {
    SCOPED_TRACE(steps);
    start_with_empty_disk();
    const std::shared_ptr<Log> log = store_->open_log({"t", 0}, small).value();
    for (int i = 0; i < steps; ++i) {
      log->append(make_batch({.count = 20}), {}, [](const Result<AppendResult>&) {});
      io_->clock().advance_ms(50);
      store_->poll();
      io_->executor().run_one();
    }

    ASSERT_EQ(io_after_unlock(steps % 3 == 0), std::vector<std::string>{});
  }
}

TEST_F(DirectoryLock, FencesTheFileSystemOfAClosedStore) {
  open();
  FileSystem& files = StoreCore::of(*store_)->shard().io().files();
  ASSERT_TRUE(store_->close().ok());

  EXPECT_EQ(files.unlink("one/meta.properties").error().code, ErrorCode::kNotOpen);
  EXPECT_EQ(files.rename("one/meta.properties", "one/x").error().code, ErrorCode::kNotOpen);
  EXPECT_EQ(files.open("one/x", OpenMode::kCreate).error().code, ErrorCode::kNotOpen);
  EXPECT_TRUE(files.open("one/meta.properties", OpenMode::kRead).ok());
}

}  // namespace
}  // namespace oncelog::testing
