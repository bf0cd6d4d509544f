// A process dies after it has moved the journal's header past a log's entries, but before that
// header is durable. The entries must not return after a later power loss.
#include <cstdint>
#include <memory>

#include <gtest/gtest.h>

#include "oncelog/fault_io.h"
#include "oncelog/partition_copy.h"

#include "storage/journal/journal_reader.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr const char* kJournalPath = "/a/oncelog.journal";

/// The parameter is whether the header's sync was issued and failed.
class UnsyncedHeader : public ::testing::TestWithParam<bool> {
 protected:
  /// t-0 has three synced batches, of which /backup has two. `next_` passes their entries.
  void SetUp() override {
    machine_.options().commit = CommitStrategy::kSharedJournal;
    ASSERT_OK(machine_.start({"/a"}));
    const auto log = machine_.store().open_log({"t", 0}, {}).value();
    must_append(*log, make_batch({}));
    must_append(*log, make_batch({}));
    ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/backup"));
    must_append(*log, make_batch({}));
    ASSERT_OK(log->flush());
    JournalReader reader =
        JournalReader::open(machine_.io().files().open(kJournalPath, OpenMode::kRead).value())
            .value();
    int entries = 0;
    while (reader.next().value())
      ++entries;
    ASSERT_EQ(entries, 3);
    next_ = reader.header();
    ++next_.version;
    next_.start_position = reader.next_position();
    next_.start_sequence = reader.sequence() + 1;
    // This entry keeps the journal in place after its replay.
    must_append(*machine_.store().open_log({"u", 0}, {}).value(), make_batch({}));
  }

  void kill_after_writing_header() {
    machine_.kill();
    const auto faults = std::make_shared<FaultPlan>();
    ASSERT_OK(faults->add({.on = FaultPoint::kFsync}));
    FaultIo io(std::make_shared<SimIo>(disk_), faults);
    const auto journal = io.files().open(kJournalPath, OpenMode::kReadWrite).value();
    ASSERT_OK(journal->write_at(static_cast<std::int64_t>(next_.version % 2) * kJournalBlockBytes,
                                encode_journal_header(next_)));
    if (GetParam()) {
      EXPECT_ERROR(ErrorCode::kIo, journal->sync());
    }
  }

  Offset log_end_after_power_loss() {
    machine_.lose_power();
    EXPECT_OK(machine_.start({"/a"}));
    return machine_.store().open_log({"t", 0}, {}).value()->offsets().log_end;
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimMachine machine_{disk_};
  JournalHeader next_;
};

TEST_P(UnsyncedHeader, ARestoredLogDoesNotGetTheRecordsOfTheDeletedOne) {
  ASSERT_OK(machine_.store().delete_log({"t", 0}));
  kill_after_writing_header();

  ASSERT_OK(copy_partition_directory(machine_.io(), "/backup/t-0", "/a"));

  EXPECT_EQ(log_end_after_power_loss(), 2);
}

TEST_P(UnsyncedHeader, ATruncationAfterTheReplayIsNotUndone) {
  kill_after_writing_header();
  // Otherwise the journal is removed in the background before the truncation.
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kUnlink, .file = "*.journal"}));
  ASSERT_OK(machine_.start({"/a"}));

  ASSERT_OK(machine_.store().open_log({"t", 0}, {}).value()->truncate(1));

  EXPECT_EQ(log_end_after_power_loss(), 1);
}

INSTANTIATE_TEST_SUITE_P(SyncFailed, UnsyncedHeader, ::testing::Bool());

}  // namespace
}  // namespace oncelog::testing
