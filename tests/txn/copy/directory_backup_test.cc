// What a copy of a data directory costs, and who may read it.
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/journal_view.h"
#include "oncelog/oncelog.h"
#include "oncelog/partition_copy.h"
#include "oncelog/partition_directory.h"

#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/copy/complete_backup.h"

namespace oncelog::testing::directory_backup {
namespace {

namespace fs = std::filesystem;

/// So few logs make large checkpoint files.
std::string long_topic() {
  std::string name(200, 't');
  return name;
}

Status append_record(Log& log) {
  RecordBatchBuilder batch;
  batch.add({.value = "v"});
  return log.append(std::move(batch).finish()).status();
}

Status fill_store(Store& store, int logs) {
  for (int i = 0; i < logs; ++i) {
    ONCELOG_TRY_ASSIGN(const auto log, store.open_log({long_topic(), i}));
    ONCELOG_TRY(append_record(*log));
    ONCELOG_TRY(log->roll().status());
    ONCELOG_TRY(append_record(*log));
  }
  return store.checkpoint();
}

/// The listings of data directories, and the reads and writes of their checkpoint files.
int count_shared_operations(int logs) {
  SimMachine machine;
  machine.options().commit = CommitStrategy::kSharedJournal;
  machine.options().journal_bytes_max = 256 << 10;
  EXPECT_OK(machine.start({"/a"}));
  EXPECT_OK(fill_store(machine.store(), logs));
  int count = 0;
  machine.on_operation([&count](const SimOperation& operation) {
    const bool transfers =
        operation.kind == SimOperationKind::kRead || operation.kind == SimOperationKind::kWrite;
    if (operation.kind == SimOperationKind::kList && operation.path.size() == 2) ++count;
    if (transfers && operation.path.ends_with("recovery-point-offset-checkpoint")) ++count;
  });
  EXPECT_OK(machine.store().back_up("/b"));
  EXPECT_OK(back_up_completely(machine.io(), "/b", "/c"));
  EXPECT_OK(back_up_completely(machine.io(), "/a", "/d"));  // in use, with a journal
  machine.on_operation(nullptr);
  return count;
}

TEST(DirectoryBackup, UsesTheSharedFilesEquallyOftenForAnyNumberOfLogs) {
  EXPECT_EQ(count_shared_operations(8), count_shared_operations(16));
}

TEST(DirectoryBackup, NoticesNewCheckpointsAndJournalsOfALargeSource) {
  SimMachine machine;
  ASSERT_OK(machine.start({"/a"}));
  ASSERT_OK(fill_store(machine.store(), 8));
  SimIo reader(std::shared_ptr<SimDisk>(&machine.disk(), [](SimDisk*) {}));
  const std::shared_ptr<FileSystem> cached = with_journal_cache(reader.files());
  const auto find = [&] { return find_partition(*cached, "/a/" + long_topic() + "-0").value(); };
  ASSERT_EQ(find().checkpoints.recovery_point, 1);
  ASSERT_OK(append_record(*machine.store().find_log({long_topic(), 0}).value()));
  ASSERT_OK(machine.store().close());

  EXPECT_EQ(find().checkpoints.recovery_point, 3);
  EXPECT_FALSE(find().has_journal);
  ASSERT_OK(reader.files().open("/a/oncelog.journal", OpenMode::kCreate));
  EXPECT_TRUE(find().has_journal);
}

/// A closed store in "/a" with enough logs to share their syncs.
class SharedSyncBackup : public ::testing::Test {
 protected:
  static constexpr int kLogs = 8;

  void SetUp() override {
    ASSERT_OK(machine_.start({"/a"}));
    ASSERT_OK(fill_store(machine_.store(), kLogs));
    ASSERT_OK(machine_.store().close());
  }
  /// The logs that open with both of their records. No other log may exist.
  static int count_whole_logs(Store& store) {
    const std::vector<OpenOutcome> outcomes = store.open_logs(nullptr);
    for (const OpenOutcome& opened : outcomes) {
      EXPECT_OK(opened.log);
      if (!opened.log.ok()) continue;
      EXPECT_EQ((*opened.log)->offsets().log_end, 2);
      EXPECT_EQ((*opened.log)->recovery_report().verdict, Verdict::kNone);
    }
    return static_cast<int>(outcomes.size());
  }
  template <class Copy>
  int count_operations(SimOperationKind kind, const Copy& copy) {
    int count = 0;
    machine_.on_operation([&](const SimOperation& one) { count += one.kind == kind ? 1 : 0; });
    EXPECT_OK(copy());
    machine_.on_operation(nullptr);
    return count;
  }

  SimMachine machine_;
};

TEST_F(SharedSyncBackup, IsDurableOnReturn) {
  ASSERT_OK(back_up_completely(machine_.io(), "/a", "/b"));
  machine_.lose_power();

  ASSERT_OK(machine_.start({"/b"}));
  EXPECT_EQ(count_whole_logs(machine_.store()), kLogs);
}

TEST_F(SharedSyncBackup, APowerLossLeavesAWholeCopyOrAnUnfinishedOneWithOnlyWholeLogs) {
  int finished = 0;
  int unfinished_with_logs = 0;
  const auto check = [&](SimMachine& crashed) {
    FileSystem& files = crashed.io().files();
    if (files.stat("/b/oncelog.restore").ok()) {
      EXPECT_ERROR(ErrorCode::kPolicyViolation, crashed.start({"/b"}));
      if (crashed.paths_with("b/" + long_topic() + "-0/").empty()) return;
      ++unfinished_with_logs;
      // As an operator would, who wants the partitions that it has.
      ASSERT_OK(crashed.io().files().unlink("/b/oncelog.restore"));
      ASSERT_OK(crashed.start({"/b"}));
      for (const LogSummary& log : crashed.store().logs())
        EXPECT_EQ(crashed.store().open_log(log.name).value()->offsets().log_end, 2);
    } else if (!crashed.paths_with("b/" + long_topic()).empty()) {
      ++finished;
      ASSERT_OK(crashed.start({"/b"}));
      EXPECT_EQ(count_whole_logs(crashed.store()), kLogs);
    }
  };

  machine_.for_each_crash_state([&] { ASSERT_OK(back_up_completely(machine_.io(), "/a", "/b")); },
                                check);

  EXPECT_GT(finished, 0);
  EXPECT_GT(unfinished_with_logs, 0);
}

TEST_F(SharedSyncBackup, StaysUnfinishedAndWithoutLogsIfTheSyncFails) {
  const auto faults = std::make_shared<FaultPlan>();
  ASSERT_OK(faults->add({.on = FaultPoint::kFsync, .file = "/b", .sys_errno = EIO}));
  FaultIo io(std::shared_ptr<Io>(&machine_.io(), [](Io*) {}), faults);

  EXPECT_ERROR(ErrorCode::kIo, back_up_data_directory(io, "/a", "/b"));

  EXPECT_OK(machine_.io().files().stat("/b/oncelog.restore"));
  EXPECT_ERROR(ErrorCode::kNotFound, machine_.io().files().stat("/b/" + long_topic() + "-0"));
}

TEST_F(SharedSyncBackup, IsTheOnlyCopyThatSyncsTheFileSystem) {
  constexpr SimOperationKind kSyncfs = SimOperationKind::kSyncFileSystem;
  const std::string first = "/a/" + long_topic() + "-0";
  SimIo& io = machine_.io();
  EXPECT_EQ(count_operations(kSyncfs, [&] { return back_up_completely(io, "/a", "/b"); }), 1);
  EXPECT_EQ(count_operations(kSyncfs, [&] { return copy_partition_directory(io, first, "/c"); }),
            0);
  ASSERT_OK(machine_.start({"/a"}));
  EXPECT_EQ(count_operations(kSyncfs, [&] { return machine_.store().back_up("/d"); }), 0);
}

TEST_F(SharedSyncBackup, SyncsEachFileWhereSyncfsIsUnreliable) {
  struct WithoutSyncfs final : ForwardingIo, ForwardingFileSystem {
    explicit WithoutSyncfs(Io& io)
        : ForwardingIo(std::shared_ptr<Io>(&io, [](Io*) {})), ForwardingFileSystem(io.files()) {}
    FileSystem& files() override { return *this; }
    Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(
        const std::string& /*path*/) override {
      return std::unique_ptr<FileSystemSync>();
    }
  };
  {
    WithoutSyncfs io(machine_.io());
    EXPECT_EQ(count_operations(SimOperationKind::kSyncFileSystem,
                               [&] { return back_up_completely(io, "/a", "/b"); }),
              0);
  }
  machine_.lose_power();

  ASSERT_OK(machine_.start({"/b"}));
  EXPECT_EQ(count_whole_logs(machine_.store()), kLogs);
}

class CopyPermissions : public ::testing::Test {
 protected:
  void SetUp() override {
    store_ = Store::open({.data_dirs = {source_}, .io = io_, .background = false}).value();
    ASSERT_OK(fill_store(*store_, 1));
  }
  void TearDown() override {
    set_modes(0700, 0600);
    ::umask(umask_);
  }
  void set_modes(unsigned of_directories, unsigned of_files) const {
    fs::permissions(source_, static_cast<fs::perms>(of_directories));
    for (const fs::directory_entry& entry : fs::recursive_directory_iterator(source_))
      fs::permissions(entry,
                      static_cast<fs::perms>(entry.is_directory() ? of_directories : of_files));
  }
  static unsigned mode_of(const fs::path& path) {
    return static_cast<unsigned>(fs::status(path).permissions());
  }
  void expect_modes(const std::string& copy, unsigned of_directories, unsigned of_files) const {
    for (const fs::directory_entry& entry : fs::recursive_directory_iterator(temp_.path(copy)))
      EXPECT_EQ(mode_of(entry), entry.is_directory() ? of_directories : of_files) << entry;
  }

  const mode_t umask_ = ::umask(022);
  const test::TempDirectory temp_;
  const std::string source_ = temp_.path("source");
  const std::shared_ptr<Io> io_ = make_system_io().value();
  std::shared_ptr<Store> store_;
};

TEST_F(CopyPermissions, AreThoseOfTheSourceInEveryKindOfCopy) {
  set_modes(0750, 0640);

  ASSERT_OK(store_->back_up(temp_.path("store")));
  ASSERT_OK(store_->find_log({long_topic(), 0}).value()->checkpoint_to(temp_.path("log")));
  ASSERT_OK(back_up_completely(*io_, source_, temp_.path("directory/")));

  for (const char* const copy : {"store", "log", "directory"}) {
    EXPECT_EQ(mode_of(temp_.path(copy)), 0750U) << copy;
    expect_modes(copy, 0750, 0640);
  }
}

TEST_F(CopyPermissions, KeepOtherUsersOutOfANewStoreAndOfTheCopyOfAPublicOne) {
  EXPECT_EQ(mode_of(source_), 0750U);
  set_modes(0755, 0644);

  ASSERT_OK(store_->back_up(temp_.path("copy")));

  EXPECT_EQ(mode_of(temp_.path("copy")), 0750U);
  EXPECT_EQ(mode_of(source_), 0755U);
}

TEST_F(CopyPermissions, LetOnlyTheOwnerReadTheAclsAndUsers) {
  std::ofstream(source_ + "/oncelog.security") << "keys";
  set_modes(0755, 0644);

  ASSERT_OK(store_->back_up(temp_.path("copy")));

  std::string copied;
  std::ifstream(temp_.path("copy/oncelog.security")) >> copied;
  EXPECT_EQ(copied, "keys");
  EXPECT_EQ(mode_of(temp_.path("copy/oncelog.security")), 0600U);
}

TEST_F(CopyPermissions, FollowAPrivateDataDirectoryIntoOneThatExists) {
  fs::permissions(source_, fs::perms::owner_all);
  fs::create_directory(temp_.path("copy"));

  ASSERT_OK(store_->back_up(temp_.path("copy")));

  EXPECT_EQ(mode_of(temp_.path("copy")), 0755U);
  expect_modes("copy", 0700, 0600);
}

TEST_F(CopyPermissions, LetTheOwnerWriteTheCopyOfAReadOnlySource) {
  ASSERT_OK(store_->close());
  set_modes(0555, 0444);

  ASSERT_OK(back_up_completely(*io_, source_, temp_.path("copy"), {.hard_links = true}));

  expect_modes("copy", 0755, 0644);
}

}  // namespace
}  // namespace oncelog::testing::directory_backup
