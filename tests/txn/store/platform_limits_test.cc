// Stores on a machine with few descriptors, or with a kernel whose syncfs hides errors.
#include <cerrno>
#include <set>

#include <gtest/gtest.h>

#include "oncelog/backend.h"

#include "storage/io/os_error.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// A simulated machine with adjustable limits.
class LimitedMachine final : public Io, public FileSystem {
 public:
  std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>();
  SimIo sim{disk};
  std::size_t limit = 1024;
  std::size_t used_by_application = 0;
  bool trusts_syncfs = true;
  int syncfs_calls = 0;
  std::string directory_without_syncfs;

  FileSystem& files() override { return *this; }
  Executor& executor() override { return sim.executor(); }
  Clock& clock() override { return sim.clock(); }
  Result<std::unique_ptr<IoQueue>> make_queue() override { return sim.make_queue(); }
  std::string description() const override { return sim.description(); }
  bool has_threads() const noexcept override { return false; }

  std::size_t descriptor_limit() override { return limit; }
  bool sync_file_system_reports_errors() override { return trusts_syncfs; }
  Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(
      const std::string& path) override {
    if (path == directory_without_syncfs) return std::unique_ptr<FileSystemSync>();
    return FileSystem::prepare_file_system_sync(path);
  }
  Status sync_file_system(const std::string& path) override {
    ++syncfs_calls;
    return sim.files().sync_file_system(path);
  }
  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    ONCELOG_TRY(need_descriptor(path));
    return sim.files().open(path, mode);
  }
  Result<std::vector<DirEntry>> list(const std::string& path) override {
    ONCELOG_TRY(need_descriptor(path));
    return sim.files().list(path);
  }
  Status sync_directory(const std::string& path) override {
    ONCELOG_TRY(need_descriptor(path));
    return sim.files().sync_directory(path);
  }
  Result<FileStat> stat(const std::string& path) override { return sim.files().stat(path); }
  Result<std::int64_t> free_bytes(const std::string& path) override {
    return sim.files().free_bytes(path);
  }
  Status rename(const std::string& from, const std::string& to) override {
    return sim.files().rename(from, to);
  }
  Status link(const std::string& from, const std::string& to) override {
    return sim.files().link(from, to);
  }
  Status unlink(const std::string& path) override { return sim.files().unlink(path); }
  Status make_directory(const std::string& path) override {
    return sim.files().make_directory(path);
  }
  Status remove_directory(const std::string& path) override {
    return sim.files().remove_directory(path);
  }

 private:
  Status need_descriptor(const std::string& path) const {
    if (disk->open_files() + used_by_application < limit) return {};
    return os_error(EMFILE, "cannot open", path);
  }
};

class PlatformLimits : public ::testing::Test {
 protected:
  static constexpr std::size_t kSegments = 40;

  void SetUp() override { reopen(); }

  /// Drops the store, if any, without closing it.
  void reopen() {
    store_.reset();
    StoreOptions options;
    options.data_dirs = {"data"};
    options.io = machine_;
    options.driver = Driver::kCaller;
    options.background = false;
    store_ = Store::open(options).value();
  }

  /// A log with sealed segments of one record each, none of them open.
  std::shared_ptr<Log> segmented_log() {
    const auto log = store_->open_log({"t", 0}, {}).value();
    for (std::size_t i = 0; i < kSegments; ++i) {
      must_append(*log, make_batch({}));
      EXPECT_TRUE(log->roll().ok());
    }
    EXPECT_TRUE(log->close().ok());
    return store_->open_log({"t", 0}, {}).value();
  }
  static std::size_t records_of(const Log& log) {
    return read_offsets(log, Isolation::kReadUncommitted).size();
  }
  void leave_descriptors(std::size_t count) {
    machine_->used_by_application = machine_->limit - machine_->disk->open_files() - count;
  }

  std::shared_ptr<LimitedMachine> machine_ = std::make_shared<LimitedMachine>();
  std::shared_ptr<Store> store_;
};

TEST_F(PlatformLimits, TheSegmentCacheFollowsTheCurrentDescriptorLimit) {
  const auto log = segmented_log();
  const std::size_t before = machine_->disk->open_files();

  for (const std::size_t limit : {64U, 128U, 32U}) {
    machine_->limit = limit;
    EXPECT_EQ(records_of(*log), kSegments);
    EXPECT_EQ(machine_->disk->open_files() - before, limit / 4);
  }
}

TEST_F(PlatformLimits, OnlyATopicThatCannotBeOpenedIsNotCreated) {
  machine_->limit = 64;
  std::vector<NewLog> wanted;
  for (std::int32_t partition = 0; partition < 70; ++partition) {
    wanted.push_back({.name = {"broad", partition}});
    if (partition < 40) wanted.push_back({.name = {"fitting", partition}});
  }

  const std::vector<OpenOutcome> outcomes = store_->create_logs(wanted);

  ASSERT_EQ(outcomes.size(), wanted.size());
  for (const OpenOutcome& outcome : outcomes)
    ASSERT_EQ(outcome.log.ok(), outcome.name.topic == "fitting");
  EXPECT_EQ(outcomes.at(0).log.error().sys_errno, EMFILE);
  EXPECT_NE(outcomes.at(0).log.error().message.find("limit is 64"), std::string::npos);
  EXPECT_EQ(store_->logs().size(), 40U);
  EXPECT_FALSE(machine_->stat("data/broad-69").ok());
}

TEST_F(PlatformLimits, AListThatCannotBeOpenedCreatesNoTopic) {
  machine_->limit = 64;
  StoreOptions options;
  options.data_dirs = {"other"};
  options.io = machine_;
  options.driver = Driver::kCaller;
  options.background = false;

  EXPECT_EQ(Backend::open(options, {{"a", 40}, {"b", 40}}).error().sys_errno, EMFILE);

  EXPECT_FALSE(machine_->stat("other/a-39").ok());
  EXPECT_TRUE(Backend::open(options, {{"b", 40}}).ok());
}

TEST_F(PlatformLimits, AFetchNeedsOneFreeDescriptor) {
  const auto log = segmented_log();
  FetchBuffer buffer;

  leave_descriptors(0);
  EXPECT_EQ(log->fetch({}, buffer).error().sys_errno, EMFILE);
  leave_descriptors(1);
  EXPECT_EQ(records_of(*log), kSegments);
}

TEST_F(PlatformLimits, WritersTakeDescriptorsFromTheSegmentCache) {
  const auto log = segmented_log();
  ASSERT_EQ(records_of(*log), kSegments);
  must_append(*log, make_batch({}));

  leave_descriptors(0);
  EXPECT_TRUE(log->roll().ok());
  leave_descriptors(0);
  EXPECT_TRUE(store_->open_log({"other", 0}, {}).ok());
}

TEST(SharedFlushes, AreChosenForEachDataDirectory) {
  const auto machine = std::make_shared<LimitedMachine>();
  machine->directory_without_syncfs = "fuse";
  std::set<std::string> synced;
  machine->sim.on_operation([&](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kSyncFileSystem) synced.insert(operation.path);
  });
  StoreOptions options;
  options.data_dirs = {"ext4", "fuse"};
  options.io = machine;
  options.driver = Driver::kCaller;
  const std::shared_ptr<Store> store = Store::open(options).value();
  std::vector<NewLog> logs(20);
  for (std::size_t i = 0; i < logs.size(); ++i)
    logs[i].name = {"t", static_cast<std::int32_t>(i)};

  for (const auto& created : store->create_logs(logs))
    must_append(*created.log.value(), make_batch({}));
  ASSERT_TRUE(store->close().ok());

  machine->sim.on_operation(nullptr);
  EXPECT_EQ(synced, std::set<std::string>{"ext4"});
}

TEST_F(PlatformLimits, LogsAreSyncedIndividuallyWhereSyncfsHidesErrors) {
  LogOptions unsynced;
  unsynced.durability = Durability::kWritten;
  std::size_t records = 0;
  for (const bool trusted : {true, false}) {
    must_append(*store_->open_log({"t", 0}, unsynced).value(), make_batch({}));
    machine_->trusts_syncfs = trusted;
    machine_->syncfs_calls = 0;
    reopen();

    const auto opened = store_->open_logs([](const TopicPartition&) { return LogOptions{}; });

    EXPECT_EQ(machine_->syncfs_calls > 0, trusted);
    const auto disk = machine_->disk->clone();
    disk->power_cut(PowerCut::kNoneKept, 1);
    SimStore after(disk);
    EXPECT_EQ(records_of(*after.open_log()), ++records);
    ASSERT_TRUE(opened.at(0).log.value()->close().ok());
  }
}

}  // namespace
}  // namespace oncelog::testing
