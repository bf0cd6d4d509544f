// Operations that overlap or fail halfway, on a log whose files are intact.
#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

using OverlappingOperations = CorruptLog;

TEST_F(OverlappingOperations, ATruncationMayStartAtAnyStepOfAJournaledCompaction) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  machine_.options().journal_bytes_max = 256 << 10;
  bool has_started = true;
  for (int step = 0; has_started; ++step) {
    SCOPED_TRACE(step);
    if (log_) {
      ASSERT_OK(machine_.store().delete_log(name_));
    }
    fill(3);
    put(*log_, "key", "in the journal");
    std::optional<Status> truncated;
    int steps = 0;
    machine_.on_operation([&](const SimOperation&) {
      if (steps++ == step) log_->truncate(32, [&](const Status& status) { truncated = status; });
    });

    const Result<CompactionResult> compacted = log_->compact();

    machine_.on_operation(nullptr);
    machine_.run_until_idle();
    has_started = steps > step;
    ASSERT_TRUE(compacted.ok() || compacted.error().code == ErrorCode::kBusy);
    ASSERT_EQ(truncated.has_value(), has_started);
    ASSERT_OK(truncated.value_or(Status()));
    ASSERT_EQ(log_->offsets().log_end, has_started ? 32 : kEnd + 1);
    ASSERT_OK(log_->integrity());
  }
}

TEST_F(OverlappingOperations, ALogWhoseLoadFailsAfterAMoveIsReadInItsNewDirectory) {
  int failed_loads = 0;
  bool is_moved = false;
  for (std::int64_t nth = 1; !is_moved; ++nth) {
    SCOPED_TRACE(nth);
    if (log_) {
      ASSERT_OK(start());
      ASSERT_OK(machine_.store().delete_log(name_));
    }
    fill();
    ASSERT_OK(machine_.faults().add({.on = FaultPoint::kOpen, .file = "/b/t-0/*.log", .nth = nth}));

    is_moved = machine_.store().move_log(name_, "/b").ok();

    machine_.faults().clear();
    if (!is_moved && log_->directory() == "/b/t-0") ++failed_loads;
    ASSERT_OK(fetch({.offset = 0}));
    ASSERT_OK(log_->integrity());
  }
  EXPECT_GT(failed_loads, 0);
}

TEST_F(OverlappingOperations, AFileRangeKeepsItsBatchesAcrossAReopenAndATruncation) {
  fill();
  const FetchPage page = fetch({.offset = 33, .file_ranges_only = true}).value();
  const auto read = [&range = page.file_ranges().front()] {
    std::vector<std::byte> bytes(static_cast<std::size_t>(range.bytes));
    bytes.resize(range.file->read_at(range.position, bytes).value());
    return bytes;
  };
  const std::vector<std::byte> fetched = read();
  ASSERT_OK(log_->close());
  log_ = machine_.store().open_log(name_, options_).value();

  ASSERT_OK(log_->truncate(33));
  put(*log_, "key", "another value");
  ASSERT_OK(log_->flush());

  EXPECT_EQ(read(), fetched);
}

}  // namespace
}  // namespace oncelog::testing
