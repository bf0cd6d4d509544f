// Power losses and errors at every step of the operations that share flushes between logs.
#include <algorithm>
#include <cerrno>
#include <functional>
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "index/sidecar_file.h"
#include "storage/io/shared_sync.h"
#include "tests/txn/store/faulty_store.h"
#include "tests/txn/store/many_logs.h"

namespace oncelog::testing {
namespace {

class BatchCrash : public FaultyStore {
 protected:
  static constexpr int kLogs = 8;  // the smallest batch
  using Disks = std::vector<std::shared_ptr<SimDisk>>;
  using Files = std::map<std::string, std::vector<std::byte>>;

  /// Each log has an aborted record at 0, its marker, and a plain record at 2.
  void populate() {
    start_with_empty_disk();
    for (const std::shared_ptr<Log>& log : must_open(store_->create_logs(new_logs(kLogs)))) {
      must_append(*log,
                  make_batch({.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true}));
      must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
      must_append(*log, make_batch({}));
    }
  }

  /// The disks after a power loss before each change that `call` makes, with more of them before
  /// each sync. The last one lost everything that was unsynced when `call` returned.
  Disks crashes_during(const std::function<void()>& call, int expected_syncfs) {
    using Step = SimOperationKind;
    Disks disks;
    int syncfs = 0;
    const auto add = [&](PowerCut mode) {
      disks.emplace_back(disk_->clone())->power_cut(mode, ++seed_);
    };
    io_->on_operation([&](const SimOperation& operation) {
      const Step step = operation.kind;
      if (step == Step::kSyncFileSystem) ++syncfs;
      if (step == Step::kSyncFileSystem || step == Step::kSyncDirectory || step == Step::kSync) {
        for (const PowerCut mode :
             {PowerCut::kNoneKept, PowerCut::kAllKept, PowerCut::kTorn, PowerCut::kSubset})
          add(mode);
      } else if (step == Step::kRename || step == Step::kWrite || step == Step::kUnlink ||
                 step == Step::kCreate) {
        add(PowerCut::kSubset);
      }
    });
    call();
    io_->on_operation(nullptr);
    add(PowerCut::kNoneKept);
    EXPECT_EQ(syncfs, expected_syncfs);
    return disks;
  }

  /// Opens the logs on `disk`, expects each to be complete, and returns their number.
  std::ptrdiff_t recover(const std::shared_ptr<SimDisk>& disk, const Offsets& visible) {
    disk_ = disk;
    open();
    const ManyLogs logs = must_open(store_->open_logs(nullptr));
    for (const std::shared_ptr<Log>& log : logs) {
      EXPECT_EQ(log->topic_id(), kManyLogsTopicId);
      EXPECT_EQ(log->recovery_report().verdict, Verdict::kNone);
      EXPECT_EQ(read_offsets(*log, Isolation::kReadCommitted), visible);
    }
    for (const std::string& path : disk_->paths())
      EXPECT_FALSE(path.ends_with("-delete/")) << path;
    return std::ssize(logs);
  }

  static Files log_files(const SimDisk& disk) {
    Files files;
    for (const std::string& path : disk.paths()) {
      if (!path.starts_with("one/t-") || path.ends_with('/') || path.contains(".tmp.")) continue;
      files[path] = disk.read_file(path).value();
    }
    return files;
  }

  static void expect_old_or_new(const Files& found, const Files& before, const Files& after) {
    for (const auto& [path, bytes] : found)
      EXPECT_TRUE(bytes == after.at(path) || (before.contains(path) && bytes == before.at(path)))
          << path;
  }

  /// Runs `call` with a single error at its `nth` change, and returns whether that was reached.
  bool with_error(std::int64_t nth, const std::function<void()>& call) {
    const std::int64_t hits = faults_->hits();
    EXPECT_TRUE(faults_->add({.on = FaultPoint::kChange, .nth = nth}).ok());
    call();
    const bool reached = faults_->hits() > hits;
    faults_->clear();
    return reached;
  }
};

TEST_F(BatchCrash, ANewLogIsCompleteOrAbsent) {
  for (const int count : {2, kLogs}) {
    start_with_empty_disk();
    const Disks disks = crashes_during([&] { must_open(store_->create_logs(new_logs(count))); },
                                       count == kLogs ? 1 : 0);

    EXPECT_EQ(log_files(*disks.back()), log_files(*disk_));
    for (const std::shared_ptr<SimDisk>& disk : disks)
      recover(disk, {});
    EXPECT_EQ(std::ssize(store_->logs()), count);
  }
}

TEST_F(BatchCrash, TheCleanMarkerFollowsTheFilesOfAllLogs) {
  populate();
  const Files before = log_files(*disk_);
  // The logs have unsaved aborts, so one syncfs separates each .txnindex from its sidecar.
  const Disks disks = crashes_during([&] { EXPECT_TRUE(store_->close().ok()); }, 3);
  const Files after = log_files(*disk_);

  EXPECT_TRUE(disks.back()->read_file("one/.kafka_cleanshutdown").ok());
  for (const std::shared_ptr<SimDisk>& disk : disks) {
    const bool is_covered = disk->read_file("one/.kafka_cleanshutdown").ok() ||
                            disk->read_file("one/recovery-point-offset-checkpoint").ok();
    EXPECT_TRUE(!is_covered || log_files(*disk) == after);
    expect_old_or_new(log_files(*disk), before, after);
    EXPECT_EQ(recover(disk, {2}), kLogs);
  }
}

TEST_F(BatchCrash, ASidecarFollowsItsIndexes) {
  populate();
  // A sidecar's checkpoints are followed by append times, or by a torn checkpoint.
  const auto up_to_last_checkpoint = [&](const SimDisk& disk) {
    Files files = log_files(disk);
    for (auto& [path, bytes] : files) {
      if (!path.ends_with("/oncelog.sidecar")) continue;
      const SidecarFile file = decode_sidecar_file(std::as_bytes(std::span(bytes))).value();
      bytes.resize(static_cast<std::size_t>(file.stored.bytes));
    }
    return files;
  };
  const Files before = up_to_last_checkpoint(*disk_);
  const Disks disks = crashes_during([&] { pass_ms(11'000); }, 3);
  const Files after = up_to_last_checkpoint(*disk_);

  for (const std::shared_ptr<SimDisk>& disk : disks) {
    const Files found = up_to_last_checkpoint(*disk);
    expect_old_or_new(found, before, after);
    EXPECT_TRUE(found.at("one/t-0/oncelog.sidecar") == before.at("one/t-0/oncelog.sidecar") ||
                found.contains("one/t-0/00000000000000000000.txnindex"));
    EXPECT_EQ(recover(disk, {2}), kLogs);
  }
}

TEST_F(BatchCrash, ADeletedLogIsCompleteOrAbsent) {
  options_.commit = CommitStrategy::kSharedJournal;
  populate();
  const Disks disks = crashes_during([&] { store_->delete_logs(names_in(*store_)); }, 0);

  for (const std::shared_ptr<SimDisk>& disk : disks)
    recover(disk, {2});

  EXPECT_TRUE(store_->logs().empty());
}

TEST_F(BatchCrash, CreationCanBeCompletedAfterAnyError) {
  bool reached = true;
  for (std::int64_t nth = 1; reached; ++nth) {
    SCOPED_TRACE(nth);
    start_with_empty_disk();
    reached = with_error(nth, [&] { store_->create_logs(new_logs(kLogs)); });

    for (const NewLog& wanted : new_logs(kLogs)) {
      store_->create_logs({wanted});
      static_cast<void>(store_->open_log(wanted.name, {}));
      must_append(*store_->find_log(wanted.name).value(), make_batch({}));
    }

    lose_power();
    EXPECT_EQ(recover(disk_, {0}), kLogs);
  }
}

TEST_F(BatchCrash, AnErrorInABatchIsRepairedByWritingAlone) {
  bool reached = true;
  for (std::int64_t nth = 1; reached; ++nth) {
    SCOPED_TRACE(nth);
    populate();
    Status closed;
    reached = with_error(nth, [&] { closed = store_->close(); });
    const Files written = log_files(*disk_);

    lose_power();

    EXPECT_TRUE(closed.ok() || !closed.error().path.starts_with("one/t-"));
    EXPECT_EQ(std::ssize(written), 9 * kLogs);
    EXPECT_EQ(log_files(*disk_), written);
  }
}

TEST_F(BatchCrash, OneUnwritableLogDoesNotFailTheOthers) {
  populate();
  inject(FaultPoint::kCreate, "one/t-3/*");

  const Status closed = store_->close();
  lose_power();

  ASSERT_FALSE(closed.ok());
  EXPECT_TRUE(closed.error().path.starts_with("one/t-3/"));
  EXPECT_FALSE(has_file("one/.kafka_cleanshutdown"));
  EXPECT_TRUE(has_file("one/t-4/00000000000000000003.snapshot"));
  EXPECT_EQ(recover(disk_, {2}), kLogs);
}

TEST_F(BatchCrash, AFailedSyncfsFailsEveryBatchThatHadBegunOnItsDevice) {
  open();
  SharedSync shared(options_.io->files());
  const SharedSync::Batch overlapping = shared.begin("one", 1).value();
  const SharedSync::Batch on_other_device = shared.begin("one", 2).value();
  ASSERT_TRUE(faults_->add({.on = FaultPoint::kFsync}).ok());

  EXPECT_FALSE(shared.sync(shared.begin("one", 1).value()).ok());

  EXPECT_FALSE(shared.sync(overlapping).ok());
  EXPECT_TRUE(shared.sync(on_other_device).ok());
  EXPECT_TRUE(shared.sync(shared.begin("one", 1).value()).ok());
}

}  // namespace
}  // namespace oncelog::testing
