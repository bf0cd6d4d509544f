// A copy of a partition directory never silently has less than recovery of the source would.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/forwarding_io.h"
#include "oncelog/partition_copy.h"
#include "oncelog/recorded_loss.h"

#include "storage/journal/journal_loss.h"
#include "storage/segment/derived_file.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/copy/complete_backup.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr const char* kFirstSegment = "/a/t-0/00000000000000000000.log";

class DirectoryCopy : public ::testing::Test {
 protected:
  void start_with_batches(int count, const LogOptions& options = {}) {
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, options).value();
    for (int i = 0; i < count; ++i)
      must_append(*log_, make_batch({}));
    machine_.run_until_idle();
  }
  /// Afterwards the sidecar lists every batch.
  void restart_cleanly() {
    ASSERT_OK(machine_.store().close());
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, {}).value();
  }
  void write_at(std::int64_t position, std::span<const std::byte> bytes) {
    SimIo io(disk_);
    ASSERT_OK(
        io.files().open(kFirstSegment, OpenMode::kReadWrite).value()->write_at(position, bytes));
  }
  void corrupt_batch(int index) {
    write_at(index * batch_bytes() + 30, std::vector{std::byte{0xA5}});
  }
  Result<PartitionCopy> copy(const std::string& data_dir = "/backup") {
    return copy_partition_directory(machine_.io(), "/a/t-0", data_dir);
  }
  void set_checkpoint(const std::string& path, Offset offset) {
    const std::string text = "0\n1\nt 0 " + std::to_string(offset) + '\n';
    ASSERT_OK(write_file(machine_.io().files(), path, std::as_bytes(std::span(text))));
  }
  std::string losses_in(const std::string& directory) {
    const auto losses = list_recorded_losses(machine_.io().files(), directory).value();
    std::string names;
    for (const RecordedLoss& loss : losses)
      names += loss.file;
    return names;
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimMachine machine_{disk_};
  std::shared_ptr<Log> log_;
};

TEST_F(DirectoryCopy, ThatWasInterruptedIsRefusedAsASource) {
  start_with_batches(2);
  ASSERT_OK(machine_.store().open_log({"u", 0}));
  ASSERT_OK(machine_.store().close());
  int partial = 0;

  machine_.for_each_crash_state(
      [&] { EXPECT_OK(back_up_completely(machine_.io(), "/a", "/backup")); },
      [&](SimMachine& crashed) {
        ASSERT_OK(crashed.start({"/other"}));
        if (crashed.paths_with("backup/t-0/").empty()) return;
        const auto restored = back_up_completely(crashed.io(), "/backup", "/restored");
        partial += restored.ok() ? 0 : 1;
        EXPECT_TRUE(restored.ok() ? restored->size() == 2
                                  : restored.error().code == ErrorCode::kDamaged);
      });

  EXPECT_GT(partial, 0);
  EXPECT_OK(back_up_completely(machine_.io(), "/backup", "/restored"));
}

TEST_F(DirectoryCopy, ReportsCorruptSettings) {
  start_with_batches(1);
  ASSERT_OK(disk_->write_file("/a/t-0/oncelog.settings", std::vector{std::byte{'x'}}));

  EXPECT_EQ(copy().value().corruption.value().path, "/backup/t-0/oncelog.settings");
}

TEST_F(DirectoryCopy, RecordsThatTheJournalWasCorrupt) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  start_with_batches(0);
  for (int i = 0; i < 5; ++i)
    must_append(*log_, make_batch({}));
  machine_.kill();
  std::vector<std::byte> journal = disk_->read_file("/a/oncelog.journal").value();
  journal.at(3 * 4096 + 100) ^= std::byte{1};  // in the second frame
  ASSERT_OK(disk_->write_file("/a/oncelog.journal", journal));

  EXPECT_TRUE(copy().value().corruption.has_value());
  EXPECT_EQ(losses_in("/backup"), "oncelog-lost-journal-0-0.corrupt");
}

TEST_F(DirectoryCopy, FailsIfValidBatchesFollowAnInvalidOne) {
  start_with_batches(20);
  corrupt_batch(4);

  EXPECT_ERROR(ErrorCode::kDamaged, copy("/running"));
  machine_.kill();
  EXPECT_ERROR(ErrorCode::kDamaged, copy("/killed"));
}

/// Runs an action before the first segment is opened for the first time.
class InterruptedReader final : public ForwardingIo {
 public:
  InterruptedReader(const std::shared_ptr<Io>& io, std::function<void()> action)
      : ForwardingIo(io), files_(io->files(), std::move(action)) {}
  FileSystem& files() override { return files_; }

 private:
  class Files final : public ForwardingFileSystem {
   public:
    Files(FileSystem& inner, std::function<void()> action)
        : ForwardingFileSystem(inner), action_(std::move(action)) {}
    Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
      if (path == kFirstSegment && action_) std::exchange(action_, nullptr)();
      return ForwardingFileSystem::open(path, mode);
    }

   private:
    std::function<void()> action_;
  };
  Files files_;
};

TEST_F(DirectoryCopy, HasTheRecordForWhichCompactionRemovedAnOlderOne) {
  const auto append_segment = [this](std::string_view key) {
    RecordBatchBuilder batch;
    batch.add({.timestamp_ms = SimClock::kStartMs, .key = key, .value = "v"});
    ASSERT_OK(log_->append(std::move(batch).finish()));
    ASSERT_OK(log_->roll());
    machine_.run_until_idle();
  };
  start_with_batches(0, {.segment_bytes = 100, .cleanup_delete = false, .cleanup_compact = true});
  append_segment("a");
  InterruptedReader reader(std::make_shared<SimIo>(disk_), [&] {
    append_segment("b");
    append_segment("a");
    ASSERT_OK(log_->compact());
  });

  EXPECT_EQ(copy_partition_directory(reader, "/a/t-0", "/backup").value().log_end, 3);
}

TEST_F(DirectoryCopy, FinishesIfTheLogRollsAndExpiresDuringEachPass) {
  start_with_batches(0, {.retention_bytes = 20 * batch_bytes()});
  const auto append_segments = [this](int count) {
    for (int i = 0; i < count; ++i) {
      must_append(*log_, make_batch({}));
      ASSERT_OK(log_->roll());
    }
    machine_.run_until_idle();
    ASSERT_OK(log_->apply_retention());
  };
  append_segments(20);
  SimIo reader(disk_);
  bool is_due = false;
  reader.on_operation([&](const SimOperation& operation) {
    if (operation.path == "/a/log-start-offset-checkpoint") is_due = true;
    if (operation.kind == SimOperationKind::kRead && operation.path.starts_with("/a/") &&
        operation.path.ends_with(".log") && std::exchange(is_due, false))
      append_segments(2);
  });

  const Result<PartitionCopy> copied = copy_partition_directory(reader, "/a/t-0", "/backup");

  ASSERT_OK(copied);
  EXPECT_FALSE(copied->corruption.has_value());
  EXPECT_GT(copied->log_end, 20);
  EXPECT_GE(copied->segments, 15);
}

TEST_F(DirectoryCopy, FinishesIfTheLogRollsBeforeEachListing) {
  start_with_batches(1);
  SimIo reader(disk_);
  int rolls = 0;
  reader.on_operation([&](const SimOperation& operation) {
    if (operation.kind != SimOperationKind::kList || operation.path != "/a/t-0") return;
    must_append(*log_, make_batch({}));
    ASSERT_OK(log_->roll());
    machine_.run_until_idle();
    ++rolls;
  });

  const Result<PartitionCopy> copied = copy_partition_directory(reader, "/a/t-0", "/backup");

  ASSERT_OK(copied);
  EXPECT_FALSE(copied->corruption.has_value());
  EXPECT_GT(rolls, 2);
}

TEST_F(DirectoryCopy, AnOldCopyUnderANewerHighWatermarkIsALoss) {
  start_with_batches(3);
  ASSERT_OK(copy());
  set_checkpoint("/backup/replication-offset-checkpoint", 6);

  ASSERT_OK(machine_.start({"/backup"}));
  EXPECT_ERROR(ErrorCode::kDamaged, machine_.store().open_log({"t", 0}));

  EXPECT_EQ(losses_in("/backup/t-0"), "oncelog-lost-3-5");
}

TEST_F(DirectoryCopy, RecordsThatTheSourceEndsBelowItsHighWatermark) {
  start_with_batches(3);
  set_checkpoint("/a/replication-offset-checkpoint", 6);

  EXPECT_TRUE(copy().value().corruption);
  EXPECT_EQ(losses_in("/backup/t-0"), "oncelog-lost-3-5");
}

TEST_F(DirectoryCopy, RecordsALostSegmentWithOrWithoutASidecar) {
  start_with_batches(3, {.segment_bytes = batch_bytes()});
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(disk_->remove_file("/a/t-0/00000000000000000001.log"));
  ASSERT_OK(copy("/with"));
  ASSERT_OK(disk_->remove_file("/a/t-0/oncelog.sidecar"));
  set_checkpoint("/a/replication-offset-checkpoint", 3);
  ASSERT_OK(copy("/without"));

  EXPECT_EQ(losses_in("/with/t-0"), "oncelog-lost-1-1");
  EXPECT_EQ(losses_in("/without/t-0"), "oncelog-lost-1-1");
}

TEST_F(DirectoryCopy, KeepsTheRecordOfALostJournal) {
  start_with_batches(1);
  ASSERT_OK(record_journal_loss(machine_.io().files(), "/a", {JournalLoss::Cause::kMissing}));

  ASSERT_OK(back_up_completely(machine_.io(), "/a", "/backup"));

  EXPECT_TRUE(losses_in("/backup").starts_with("oncelog-lost-journal-"));
}

TEST_F(DirectoryCopy, ALogThatEndsBelowItsStartKeepsThatStart) {
  start_with_batches(3);
  set_checkpoint("/a/log-start-offset-checkpoint", 9);
  ASSERT_OK(copy());

  ASSERT_OK(machine_.start({"/backup"}));

  EXPECT_EQ(must_append(*machine_.store().open_log({"t", 0}).value(), make_batch({})), 9);
}

TEST_F(DirectoryCopy, FailsIfValidBatchesFollowZeros) {
  start_with_batches(20);
  write_at(4 * batch_bytes(), std::vector<std::byte>(static_cast<std::size_t>(batch_bytes())));

  EXPECT_ERROR(ErrorCode::kDamaged, copy());
}

TEST_F(DirectoryCopy, FailsIfTheSidecarCoversAnInvalidLastBatch) {
  start_with_batches(3);
  restart_cleanly();
  // Only the sidecar is left to show that the batch was durable.
  static_cast<void>(disk_->remove_file("/a/recovery-point-offset-checkpoint"));
  corrupt_batch(2);

  EXPECT_ERROR(ErrorCode::kDamaged, copy());
}

TEST_F(DirectoryCopy, LeavesOutAnUnfinishedWriteAndZeroFill) {
  start_with_batches(3);
  write_at(3 * batch_bytes(), std::vector<std::byte>(4096));
  write_at(3 * batch_bytes(), numbered(make_batch({}), 3).bytes().first(40));

  const Result<PartitionCopy> copied = copy();

  ASSERT_OK(copied);
  EXPECT_EQ(copied->log_end, 3);
  EXPECT_FALSE(copied->corruption.has_value());
}

TEST_F(DirectoryCopy, KeepsUpWithAWriterThatIsAlwaysInTheMiddleOfABatch) {
  start_with_batches(3);
  write_at(3 * batch_bytes(), std::vector<std::byte>(1 << 16));
  Offset next = 3;
  machine_.io().on_operation([&](const SimOperation& operation) {
    if (operation.kind != SimOperationKind::kRead || operation.path != kFirstSegment) return;
    const Buffer two = joined(numbered(make_batch({}), next), numbered(make_batch({}), next + 1));
    write_at(next++ * batch_bytes(), two.bytes().first(two.bytes().size() - 20));
  });

  const Result<PartitionCopy> copied = copy();

  machine_.io().on_operation(nullptr);
  ASSERT_OK(copied);
  EXPECT_GT(copied->log_end, 3);
  EXPECT_FALSE(copied->corruption.has_value());
}

TEST_F(DirectoryCopy, ReportsALostSegmentThatTheSidecarDoesNotListYet) {
  start_with_batches(7, {.segment_bytes = 2 * batch_bytes() + 20});
  machine_.run_until_idle();
  ASSERT_OK(machine_.store().checkpoint());
  ASSERT_OK(disk_->remove_file("/a/t-0/00000000000000000002.log"));

  const Result<PartitionCopy> copied = copy();

  ASSERT_OK(copied);
  EXPECT_EQ(copied->corruption.value_or(Error{}).offset, 2);
  ASSERT_OK(machine_.start({"/a"}));
  EXPECT_ERROR(ErrorCode::kDamaged, machine_.store().open_log({"t", 0}, {}));
}

TEST_F(DirectoryCopy, DoesNotLinkASegmentWhoseSyncFailed) {
  start_with_batches(3, {.durability = Durability::kWritten});
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "*.log"}));
  EXPECT_ERROR(ErrorCode::kIo, log_->flush());
  ASSERT_OK(disk_->write_file("/a/t-0/00000000000000000003.log", {}));

  ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/backup", {.hard_links = true}));

  machine_.lose_power();
  ASSERT_OK(machine_.start({"/backup"}));
  const auto restored = machine_.store().open_log({"t", 0}, {});
  ASSERT_OK(restored);
  EXPECT_EQ(read_offsets(**restored, Isolation::kReadUncommitted), (Offsets{0, 1, 2}));
}

TEST_F(DirectoryCopy, ReportsASegmentThatARunningLogHasLost) {
  start_with_batches(7, {.segment_bytes = 2 * batch_bytes() + 20});
  restart_cleanly();
  ASSERT_OK(disk_->remove_file("/a/t-0/00000000000000000002.log"));

  const Result<PartitionCopy> copied = copy();

  ASSERT_OK(copied);
  EXPECT_EQ(copied->corruption.value_or(Error{}).offset, 2);
  EXPECT_TRUE(machine_.paths_with("backup/t-0/oncelog.sidecar").empty());
}

TEST_F(DirectoryCopy, IncludesRecordsThatAreOnlyInAJournal) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  start_with_batches(5);
  machine_.kill();
  EXPECT_EQ(copy("/killed").value().log_end, 5);
  machine_.lose_power();

  const Result<PartitionCopy> copied = copy();

  ASSERT_OK(copied);
  EXPECT_EQ(copied->log_end, 5);
  EXPECT_FALSE(copied->corruption.has_value());
}

TEST_F(DirectoryCopy, NeverCopiesTheObsoleteSourceOfAMove) {
  start_with_batches(2);
  ASSERT_OK(machine_.start({"/a", "/b"}));
  log_ = machine_.store().open_log({"t", 0}, {}).value();
  ASSERT_OK(machine_.faults().add(
      {.on = FaultPoint::kRename, .file = "/a/*-delete", .times = -1, .sys_errno = ENOSPC}));
  ASSERT_OK(machine_.store().move_log({"t", 0}, "/b"));
  must_append(*log_, make_batch({}));
  machine_.kill();

  EXPECT_ERROR(ErrorCode::kInvalidArgument, copy());
  const DataDirectoryCopy whole = back_up_data_directory(machine_.io(), "/a", "/whole").value();
  EXPECT_TRUE(whole.partitions.empty());
  ASSERT_EQ(whole.missing.size(), 1U);
  EXPECT_NE(whole.missing[0].reason.message.find("the log is in /b"), std::string::npos);
  EXPECT_EQ(copy_partition_directory(machine_.io(), "/b/t-0", "/current").value().log_end, 3);
}

}  // namespace
}  // namespace oncelog::testing
