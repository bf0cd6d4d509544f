// The real descriptor limit, which a store shares with the rest of its process.
#include <fcntl.h>
#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "oncelog/forwarding_io.h"

#include "storage/io/unique_fd.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing::shared_descriptors_test {
namespace {

class SharedDescriptors : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before_), 0);
    const rlimit lowered{200, before_.rlim_max};
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &lowered), 0);
  }
  void TearDown() override { ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before_), 0); }

  rlimit before_{};
};

TEST_F(SharedDescriptors, RefuseATopicThatDoesNotFitWithTheLogsOfAnotherStore) {
  const test::TempDirectory home;
  const Backend first = Backend::open_at(home.path() / "first", {{"a", 110}}).value();

  EXPECT_EQ(Backend::open_at(home.path() / "second", {{"b", 110}}).error().sys_errno, EMFILE);

  EXPECT_FALSE(std::filesystem::exists(home.path() / "second/b-109"));
  EXPECT_OK(Backend::open_at(home.path() / "second", {{"b", 20}}));
  EXPECT_OK(first.close());
}

TEST_F(SharedDescriptors, TheWidestAcceptedTopicOpensAgainWithSeveralDataDirectories) {
  const test::TempDirectory home;
  StoreOptions options;
  for (int directory = 0; directory < 8; ++directory)
    options.data_dirs.push_back(home.path("data" + std::to_string(directory)));
  const auto open_and_close = [&options](std::int32_t partitions) -> Status {
    ONCELOG_TRY_ASSIGN(const Backend backend, Backend::open(options, {{"t", partitions}}));
    return backend.close();
  };
  const auto has_partitions = [&options] {
    return std::ranges::any_of(options.data_dirs, [](const std::string& directory) {
      return std::filesystem::exists(directory + "/t-0");
    });
  };

  std::int32_t partitions = 160;
  while (partitions > 100 && !open_and_close(partitions).ok()) {
    ASSERT_FALSE(has_partitions()) << partitions << " partitions were accepted, but did not open";
    --partitions;
  }

  EXPECT_GT(partitions, 100);
  EXPECT_OK(open_and_close(partitions));
}

/// A store on a file system without shared syncs, whose logs need no other descriptors.
class FreeDescriptors : public SharedDescriptors {
 protected:
  class Files final : public ForwardingFileSystem {
   public:
    using ForwardingFileSystem::ForwardingFileSystem;
    Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(const std::string&) override {
      return std::unique_ptr<FileSystemSync>();
    }
  };
  class Machine final : public ForwardingIo {
   public:
    explicit Machine(const std::shared_ptr<Io>& io) : ForwardingIo(io), files_(io->files()) {}
    FileSystem& files() override { return files_; }

   private:
    Files files_;
  };

  StoreOptions options() const {
    StoreOptions options;
    options.data_dirs = {home_.path("data")};
    options.io = machine_;
    options.driver = Driver::kCaller;
    options.background = false;
    options.recovery_threads = 1;
    return options;
  }
  /// The descriptors that are free while the empty store is open.
  std::int32_t count_free() const {
    const std::shared_ptr<Store> store = Store::open(options()).value();
    std::vector<UniqueFd> taken;
    do {
      taken.emplace_back(::open(home_.path().c_str(), O_PATH | O_CLOEXEC));
    } while (taken.back().valid());
    return static_cast<std::int32_t>(taken.size()) - 1;
  }
  static Status create_topic(Store& store, std::int32_t partitions) {
    std::vector<NewLog> logs;
    logs.reserve(static_cast<std::size_t>(partitions));
    for (std::int32_t partition = 0; partition < partitions; ++partition)
      logs.push_back({.name = {"t", partition}});
    for (const OpenOutcome& outcome : store.create_logs(logs))
      ONCELOG_TRY(outcome.log.status());
    return {};
  }

  const test::TempDirectory home_;
  const std::shared_ptr<Io> machine_ =
      std::make_shared<Machine>(make_system_io({.backend = IoBackend::kPosix}).value());
};

TEST_F(FreeDescriptors, AllButOneCanHoldNewLogs) {
  const std::int32_t available = count_free();
  const std::shared_ptr<Store> store = Store::open(options()).value();

  EXPECT_EQ(create_topic(*store, available).error().sys_errno, EMFILE);
  EXPECT_TRUE(store->logs().empty());
  EXPECT_OK(create_topic(*store, available - 1));
}

TEST_F(FreeDescriptors, ABackendKeepsTwoMoreForItsInternalTopics) {
  const std::int32_t available = count_free();

  EXPECT_EQ(Backend::open(options(), {{"t", available - 2}}).error().sys_errno, EMFILE);
  EXPECT_FALSE(std::filesystem::exists(home_.path("data/t-0")));
  EXPECT_OK(Backend::open(options(), {{"t", available - 3}}));
}

TEST_F(FreeDescriptors, OneIsKeptForEachThreadThatOpensLogs) {
  const std::int32_t available = count_free();
  StoreOptions with_threads = options();
  with_threads.recovery_threads = 4;
  const std::shared_ptr<Store> store = Store::open(with_threads).value();

  EXPECT_FALSE(create_topic(*store, available - 3).ok());
  EXPECT_TRUE(store->logs().empty());
  EXPECT_OK(create_topic(*store, available - 4));
}

TEST_F(FreeDescriptors, NoneIsKeptForThreadsThatHaveNoLogToOpen) {
  std::vector<UniqueFd> taken;
  for (std::int32_t available = count_free(); available > 20; --available)
    taken.emplace_back(::open(home_.path().c_str(), O_PATH | O_CLOEXEC));
  StoreOptions with_threads = options();
  with_threads.recovery_threads = 64;
  const std::shared_ptr<Store> store = Store::open(with_threads).value();

  EXPECT_FALSE(create_topic(*store, 11).ok());
  EXPECT_OK(create_topic(*store, 10));
}

TEST_F(FreeDescriptors, AreNotReducedByOneAboveTheLimit) {
  const std::int32_t available = count_free();
  ASSERT_NO_FATAL_FAILURE(TearDown());
  const UniqueFd inherited(::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 250));
  ASSERT_NO_FATAL_FAILURE(SetUp());

  ASSERT_TRUE(inherited.valid());
  EXPECT_OK(create_topic(*Store::open(options()).value(), available - 1));
}

}  // namespace
}  // namespace oncelog::testing::shared_descriptors_test
