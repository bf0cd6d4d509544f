// A log that is known to have lost records does not open until someone accepts that.
#include <fstream>

#include <gtest/gtest.h>

#include "oncelog/backend.h"
#include "oncelog/consumer.h"
#include "oncelog/fault_io.h"
#include "oncelog/recorded_loss.h"

#include "storage/io/mount_points.h"
#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"

namespace oncelog::testing::known_loss_test {
namespace {

const TopicPartition kLog{"t", 0};
const TopicPartition kOther{"u", 0};

class KnownLoss : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    restart();
  }
  void restart() { ASSERT_OK(machine_.start({"/data"})); }
  void fill(const TopicPartition& name) {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = 1, .value = "v"});
    ASSERT_OK(machine_.store().open_log(name).value()->append(std::move(builder).finish()));
  }
  void lose(const TopicPartition& name) {
    ASSERT_OK(machine_.store().close());
    machine_.rename("/data/" + to_string(name), "/lost");
    restart();
  }
  void record_loss(const std::string& path) {
    ASSERT_OK(machine_.store().close());
    ASSERT_OK(files().open(path, OpenMode::kCreate));
    restart();
  }
  /// Returns the directory that the error names.
  static std::string expect_refusal(const Status& status) {
    if (status.ok()) return ADD_FAILURE() << "it opens", "";
    EXPECT_EQ(status.error().code, ErrorCode::kDamaged);
    EXPECT_NE(status.error().message.find("--accept-loss"), std::string::npos);
    return status.error().path;
  }
  Status open(const TopicPartition& name) { return machine_.store().open_log(name).status(); }
  Result<Backend> open_backend(const std::vector<TopicOptions>& topics) {
    EXPECT_OK(machine_.store().close());
    StoreOptions options = machine_.options();
    options.data_dirs = {"/data"};
    options.io = std::shared_ptr<Io>(&machine_.io(), [](Io*) {});
    return Backend::open(options, topics);
  }
  FileSystem& files() { return machine_.io().files(); }

  SimMachine machine_;
};

TEST_F(KnownLoss, OfADirectoryFailsEveryKindOfOpenAtEveryStart) {
  fill(kLog);
  lose(kLog);
  for (int start = 0; start < 2; ++start) {
    Store& store = machine_.store();
    EXPECT_EQ(expect_refusal(open(kLog)), "/data/t-0");
    expect_refusal(store.open_log(kLog, IfMissing::kFail).status());
    expect_refusal(store.create_logs({{kLog}}).at(0).log.status());
    expect_refusal(store.open_logs_with({}).at(0).log.status());
    ASSERT_OK(store.close());
    restart();
  }
  EXPECT_OK(open(kOther));
}

TEST_F(KnownLoss, OfADirectoryIsAcceptedWhileTheStoreIsOpen) {
  for (const char* const path : {"/data/t-0", "/data"}) {
    fill(kLog);
    lose(kLog);
    EXPECT_EQ(accept_recorded_losses(files(), path)->size(), 1U);
    EXPECT_EQ(machine_.store().open_log(kLog).value()->offsets().log_end, 0);
    machine_.rename("/lost", std::string("/lost") + std::to_string(std::string(path).size()));
    restart();
  }
}

TEST_F(KnownLoss, OfADirectoryEndsWithADeletionOrARestore) {
  fill(kLog);
  lose(kLog);
  machine_.rename("/lost", "/data/t-0");
  restart();
  EXPECT_EQ(machine_.store().open_log(kLog).value()->offsets().log_end, 1);
  lose(kLog);
  ASSERT_OK(machine_.store().delete_log(kLog));
  machine_.lose_power();
  restart();
  EXPECT_OK(open(kLog));
}

TEST_F(KnownLoss, IsNotTheDirectoryOfAnEmptyLog) {
  ASSERT_OK(open(kLog));
  lose(kLog);
  EXPECT_OK(open(kLog));
}

TEST_F(KnownLoss, IsNotCausedByACrashInADeletionOrACreation) {
  for (const TopicPartition& name : {kLog, TopicPartition{std::string(249, 'n'), 0}}) {
    fill(name);
    ASSERT_OK(machine_.store().close());
    restart();
    const auto replace = [&] {
      ASSERT_OK(machine_.store().delete_log(name));
      ASSERT_OK(open(name));
    };
    machine_.for_each_crash_state(replace, [&](SimMachine& state) {
      state.options().reserve_bytes = 0;
      ASSERT_OK(state.start({"/data"}));
      state.lose_power();
      ASSERT_OK(state.start({"/data"}));
      EXPECT_OK(state.store().open_log(name));
    });
  }
}

TEST_F(KnownLoss, DoesNotStopAReplica) {
  fill(kLog);
  fill(kOther);
  lose(kLog);
  record_loss("/data/u-0/oncelog-lost-1-4");
  const OpenLogOptions replica{.visibility = Visibility::kEmbedder};
  const std::vector<OpenOutcome> outcomes = machine_.store().open_logs_with(replica);
  ASSERT_EQ(outcomes.size(), 1U);
  EXPECT_FALSE(outcomes[0].log.value()->integrity().ok());
  EXPECT_OK(machine_.store().open_log_with(kLog, replica));
}

TEST_F(KnownLoss, OfRecordsStopsOnlyItsLog) {
  fill(kLog);
  record_loss("/data/t-0/oncelog-lost-1-4");
  EXPECT_OK(open(kOther));
  ASSERT_OK(accept_recorded_losses(files(), expect_refusal(open(kLog))));
  EXPECT_EQ(machine_.store().open_log(kLog).value()->offsets().log_end, 1);
}

TEST_F(KnownLoss, OfAJournalStopsItsDataDirectoryButNoDeletion) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  restart();
  fill(kLog);
  fill(kOther);
  machine_.kill();
  machine_.rename("/data/oncelog.journal", "/lost");
  restart();
  expect_refusal(open({"new", 0}));
  EXPECT_OK(machine_.store().delete_log(kOther));
  ASSERT_OK(accept_recorded_losses(files(), expect_refusal(open(kLog))));
  EXPECT_OK(open(kLog));
}

TEST_F(KnownLoss, StopsOnlyAJobThatUsesTheLog) {
  fill(kLog);
  fill({"t", 1});
  fill(kOther);
  lose({"t", 1});
  record_loss("/data/u-0/oncelog-lost-1-4");
  expect_refusal(open_backend({{"t"}}).status());
  expect_refusal(open_backend({{"u"}}).status());
  const Backend backend = open_backend({{"v"}}).value();
  expect_refusal(Consumer::subscribe(backend, {"t"}).status());
  EXPECT_OK(backend.close());
}

TEST_F(KnownLoss, OfAnyPartitionRefusesASubscriptionToItsTopic) {
  for (const int partition : {0, 1, 2})
    fill({"t", partition});
  lose({"t", 1});
  const Backend backend = open_backend({{"v"}}).value();

  expect_refusal(Consumer::subscribe(backend, {"t"}).status());

  ASSERT_OK(backend.store->delete_log({"t", 1}));
  EXPECT_OK(Consumer::subscribe(backend, {"t"}));
  EXPECT_OK(backend.close());
}

// The next startup would follow such a link, and empty whatever its target holds by then.
TEST(DeletionMarker, IsNeverTheLinkOfTheDeletedLog) {
  namespace fs = std::filesystem;
  const test::TempDirectory temp;
  const std::string root = temp.string();
  const auto faults = std::make_shared<FaultPlan>();
  const StoreOptions options{.data_dirs = {root + "/a", root + "/b"},
                             .io = std::make_shared<FaultIo>(make_system_io().value(), faults),
                             .background = false,  // or a tick could remove the log's entry in b
                             .reserve_bytes = 0};
  const TopicPartition name{"t", 0};
  std::shared_ptr<Store> store = Store::open(options).value();
  must_append(*store->open_log(name).value(), make_batch({}));
  ASSERT_OK(store->move_log(name, root + "/b"));
  ASSERT_OK(store->close());
  fs::rename(root + "/b/t-0", root + "/target");
  fs::create_directory_symlink(root + "/target", root + "/a/t-0");
  store = Store::open(options).value();
  ASSERT_OK(faults->add({.file = root + "/b/*", .times = -1, .sys_errno = ENOSPC}));

  ASSERT_OK(store->delete_log(name));

  EXPECT_TRUE(fs::is_empty(root + "/target"));
  int markers = 0;
  for (const fs::directory_entry& entry : fs::directory_iterator(root + "/a")) {
    EXPECT_FALSE(entry.is_symlink()) << entry.path();
    markers += entry.path().string().ends_with("-delete") ? 1 : 0;
  }
  EXPECT_EQ(markers, 1);
}

TEST(MountPoints, RefuseAStoreOnlyBelowOneThatIsListedAndNotMounted) {
  const test::TempDirectory temp;
  const std::string root = temp.string();
  const std::string wanted = root + "/fstab";
  const std::string mounted = root + "/mounts";
  std::ofstream(wanted) << "# disks\r\n/dev/a / ext4 defaults 0 1\n/dev/b " << root
                        << "/swap swap sw 0 0\n/dev/c " << root << "/a\\040b/ xfs nofail 0 0\n"
                        << "/dev/d " << root << "/up xfs defaults 0 0\n";
  std::ofstream(mounted) << "/dev/d " << root << "/up xfs rw 0 0\n";
  std::filesystem::create_directory(root + "/a b");
  std::filesystem::create_directory_symlink(root + "/a b", root + "/link");
  const MountTables tables{wanted.c_str(), mounted.c_str()};
  for (const char* const path : {"/a b", "/a b/data", "/link/x/data", "/up/../a b/data"})
    EXPECT_FALSE(check_mounted(root + path, tables).ok()) << path;
  for (const char* const path : {"/a bc", "/swap/data", "/up/data", "/data"})
    EXPECT_OK(check_mounted(root + path, tables)) << path;
  EXPECT_OK(check_mounted(root + "/a b", {"/nonexistent", mounted.c_str()}));
}

}  // namespace
}  // namespace oncelog::testing::known_loss_test
