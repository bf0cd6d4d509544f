// A segment that is hard-linked into a backup is copied before the log changes it.
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "recovery/apply/writable_segment.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/compaction/compaction_support.h"
#include "tests/txn/journal_support.h"

namespace oncelog::testing {
namespace {

/// Content and modification time, by name.
using Backup = std::map<std::string, std::pair<std::vector<std::byte>, std::int64_t>>;

Backup read_backup(SimStore& store) {
  Backup backup;
  const std::vector<DirEntry> entries = store.io().files().list("backup").value();
  for (const DirEntry& entry : entries) {
    const std::string path = "backup/" + entry.name;
    backup[entry.name] = {store.disk().read_file(path).value(),
                          store.io().files().stat(path)->modified_ms};
  }
  return backup;
}

/// Like `cp -al`. The time of each file is set back, so that any later write is visible.
Backup link_all_files(SimStore& store) {
  FileSystem& files = store.io().files();
  EXPECT_OK(files.make_directory("backup"));
  const std::vector<DirEntry> entries = files.list("data/t-0").value();
  for (const DirEntry& entry : entries) {
    const std::string path = "backup/" + entry.name;
    EXPECT_OK(files.link("data/t-0/" + entry.name, path));
    EXPECT_OK(files.open(path, OpenMode::kReadWrite).value()->set_modified_ms(kNow - 1));
  }
  return read_backup(store);
}

TEST(HardLinkedBackup, IsUnchangedByATruncationAtAnyOffsetOfACompactedLog) {
  for (Offset offset = 0; offset < 5; ++offset) {
    SimStore store;
    LogOptions options = compacted_options();
    options.segment_bytes = 400;  // two batches
    const std::shared_ptr<Log> log = store.open_log(options);
    for (const char* key : {"w", "x", "x", "y", "z"})
      put(*log, key, std::string(100, '.'));
    must_compact(*log);
    ASSERT_OK(log->roll());
    const Backup before = link_all_files(store);

    ASSERT_OK(log->truncate(offset));
    EXPECT_EQ(put(*log, "new", "v"), offset);
    ASSERT_OK(log->close());

    EXPECT_TRUE(read_backup(store) == before) << "truncated to " << offset;
  }
}

TEST(HardLinkedBackup, IsUnchangedByRecoveryAndLaterAppends) {
  for (const Restart how : {Restart::kClean, Restart::kKill}) {
    SimStore store;
    std::shared_ptr<Log> log = store.open_log();
    must_append(*log, make_batch({}));
    if (how == Restart::kClean) log = store.reopen(log);  // removes the zero-fill
    const Backup before = link_all_files(store);

    restart(store, log, how);
    must_append(*log, make_batch({}));

    EXPECT_TRUE(read_backup(store) == before) << static_cast<int>(how);
    restart(store, log, Restart::kPower);
    EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted), (Offsets{0, 1}));
  }
}

TEST_F(LogWithJournal, ReplayDoesNotWriteToAHardLinkedBackup) {
  must_append(*log_, make_batch({}));
  ASSERT_OK(log_->roll());
  must_append(*log_, make_batch({}));
  const Backup before = link_all_files(store_);

  store_.kill_and_reopen(log_);

  EXPECT_TRUE(read_backup(store_) == before);
  EXPECT_EQ(read_offsets(*log_, Isolation::kReadUncommitted), (Offsets{0, 1, 2}));
}

TEST(WritableSegment, KeepsTheModificationTimeOfAFileThatItCopies) {
  SimStore store;
  must_append(*store.open_log(), make_batch({}));
  link_all_files(store);

  const auto file = open_writable_segment(store.io().files(), store.file(0, ".log")).value();

  EXPECT_EQ(file->stat()->link_count, 1);
  EXPECT_EQ(file->stat()->modified_ms, kNow - 1);
}

TEST(WritableSegment, ASyncedWriteSurvivesPowerLossAfterAnInterruptedCopy) {
  const std::vector<std::byte> old_bytes(10, std::byte{1});
  const std::vector<std::byte> new_bytes(10, std::byte{2});
  bool was_killed = true;
  for (std::uint64_t at = 0; was_killed; ++at) {
    const auto disk = std::make_shared<SimDisk>();
    ASSERT_OK(disk->write_file("d/0.log", old_bytes));
    SimIo first(disk);
    ASSERT_OK(first.files().link("d/0.log", "d/backup"));
    ASSERT_OK(first.files().sync_directory("d"));
    first.crash_at(first.operation_count() + at);
    was_killed = !open_writable_segment(first.files(), "d/0.log").ok();
    disk->kill(at);

    SimIo second(disk);
    const auto file = open_writable_segment(second.files(), "d/0.log").value();
    ASSERT_OK(file->write_at(0, new_bytes));
    ASSERT_OK(file->sync());
    disk->power_cut(PowerCut::kNoneKept, at);

    EXPECT_EQ(disk->read_file("d/0.log").value(), new_bytes) << "killed at " << at;
    EXPECT_EQ(disk->read_file("d/backup").value(), old_bytes) << "killed at " << at;
  }
}

}  // namespace
}  // namespace oncelog::testing
