// The setting user.data: any bytes, which only a call that names them can remove.
#include <cerrno>
#include <memory>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/backend.h"
#include "oncelog/log_settings.h"
#include "oncelog/partition_copy.h"
#include "oncelog/read_only_store.h"
#include "oncelog/state_file.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing::user_data_test {
namespace {

const TopicPartition kName{"t", 0};

/// The largest value, with every byte and with lines of a settings file.
std::string awkward_bytes() {
  std::string bytes = "  \nretention.ms=1\ncrc32c=0\n";
  while (bytes.size() < 4096)
    bytes += static_cast<char>(bytes.size() % 256);
  return bytes;
}

class UserData : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(machine_.start({"/a"})); }

  Store& store() { return machine_.store(); }
  std::shared_ptr<Log> create(const std::string& bytes) {
    return store().create_logs({{kName, {.user_data = bytes}}}).at(0).log.value();
  }
  std::string stored_in(const std::string& directory) {
    const auto stored = read_stored_options(machine_.io().files(), directory).value();
    return stored.value_or(LogOptions{.user_data = "no settings"}).user_data;
  }
  void expect_bytes(const Log& log, const std::string& bytes) {
    EXPECT_EQ(log.options().user_data, bytes);
    EXPECT_EQ(stored_in(log.directory()), bytes);
  }

  const std::string bytes_ = awkward_bytes();
  SimMachine machine_;
};

TEST_F(UserData, EveryCallStoresAnyBytes) {
  std::shared_ptr<Log> log = create(bytes_);
  expect_bytes(*log, bytes_);
  ASSERT_OK(log->configure({{"user.data", "=\n"}}));
  expect_bytes(*log, "=\n");
  ASSERT_OK(log->set_options({.user_data = "\xff"}));
  expect_bytes(*log, "\xff");
  ASSERT_OK(log->close());
  log = store().open_log_with(kName, {.config = {{"user.data", bytes_}}}).value();

  expect_bytes(*log, bytes_);
  EXPECT_EQ(log->options().retention_ms, -1);
}

TEST_F(UserData, IsLimitedTo4096Bytes) {
  const std::shared_ptr<Log> log = create("old");

  const Status changed = log->configure({{"user.data", bytes_ + 'x'}});

  EXPECT_EQ(changed.error().message, "user.data is 4097 bytes long, not at most 4096");
  EXPECT_EQ(store().open_log({"u", 0}, {.user_data = bytes_ + 'x'}).error().code,
            ErrorCode::kInvalidArgument);
  expect_bytes(*log, "old");
}

TEST_F(UserData, IsListedOnlyIfItIsNotEmpty) {
  EXPECT_FALSE(stored_config({}).contains("user.data"));
  EXPECT_EQ(stored_config({.user_data = bytes_}).at("user.data"), bytes_);
}

TEST_F(UserData, IsKeptByCallsThatReplaceAllOptions) {
  const SettingsOrigin broker{{{"segment.ms", "9"}}, {}, SettingsDefaults::kBroker};
  std::shared_ptr<Log> log = create(bytes_);

  ASSERT_OK(log->set_options({.segment_ms = 7}));
  expect_bytes(*log, bytes_);
  ASSERT_OK(log->close());
  log = store().open_log(kName, LogOptions{.segment_ms = 8}).value();
  expect_bytes(*log, bytes_);
  ASSERT_OK(log->close());
  log = open_logs_as(store(), {{{kName, {.segment_ms = 9}}, broker}}).at(0).log.value();
  expect_bytes(*log, bytes_);
  ASSERT_OK(set_log_settings(*log, {{.segment_ms = 10}, broker}));
  expect_bytes(*log, bytes_);
}

TEST_F(UserData, IsKeptByAChangeInMaintenance) {
  ASSERT_OK(create(bytes_)->close());
  machine_.options().maintenance = true;
  ASSERT_OK(machine_.start({"/a"}));
  const std::shared_ptr<Log> log = store().open_log(kName, LogOptions()).value();

  ASSERT_OK(log->configure({{"segment.ms", "7"}}));

  expect_bytes(*log, bytes_);
}

TEST_F(UserData, IsRemovedByName) {
  const std::shared_ptr<Log> log = create(bytes_);

  ASSERT_OK(log->configure({{"user.data", ""}}));

  expect_bytes(*log, "");
}

TEST_F(UserData, DoesNotChangeTheOriginThatABrokerCompares) {
  const SettingsOrigin broker{.defaults = SettingsDefaults::kBroker};
  const std::shared_ptr<Log> log = create_logs_as(store(), {{{kName}, broker}}).at(0).log.value();
  const SettingsOrigin before = log_settings(*log).origin;

  ASSERT_OK(log->configure({{"user.data", bytes_}}));

  EXPECT_EQ(log_settings(*log).origin, before);
  EXPECT_EQ(set_log_settings(*log, {{}, {.named = {{"user.data", "x"}}}}).error().code,
            ErrorCode::kInvalidArgument);
}

TEST_F(UserData, ACrashLeavesANewLogWithItOrNoLog) {
  for (const bool by_name : {false, true}) {
    const TopicPartition name{"t", by_name ? 1 : 0};
    std::set<bool> existed;
    machine_.for_each_crash_state(
        [&] {
          if (by_name) {
            EXPECT_OK(store().open_log_with(name, {.config = {{"user.data", bytes_}}}));
          } else {
            const auto outcomes = store().create_logs({{name, {.user_data = bytes_}}});
            EXPECT_OK(outcomes.at(0).log);
          }
        },
        [&](SimMachine& crashed) {
          ASSERT_OK(crashed.start({"/a"}));
          const auto log = crashed.store().open_log(name, IfMissing::kFail);
          existed.insert(log.ok());
          EXPECT_TRUE(log.ok() ? (*log)->options().user_data == bytes_
                               : log.error().code == ErrorCode::kNotFound);
        });
    EXPECT_EQ(existed.size(), 2U);
  }
}

TEST_F(UserData, AnAcknowledgedChangeSurvivesAPowerLoss) {
  ASSERT_OK(create("old")->configure({{"user.data", bytes_}}));

  machine_.lose_power();
  ASSERT_OK(machine_.start({"/a"}));

  expect_bytes(*store().open_log(kName).value(), bytes_);
}

TEST_F(UserData, AChangeThatCannotBeStoredFails) {
  const std::shared_ptr<Log> log = create("old");
  ASSERT_OK(machine_.faults().add({.file = "*tmp*settings", .times = -1, .sys_errno = ENOSPC}));

  EXPECT_EQ(log->configure({{"user.data", "new"}}).error().code, ErrorCode::kDiskFull);
  expect_bytes(*log, "old");
  ASSERT_OK(log->close());
  EXPECT_EQ(store().open_log_with(kName, {.config = {{"user.data", "new"}}}).error().code,
            ErrorCode::kDiskFull);
}

TEST_F(UserData, FollowsTheLogThroughMovesBackupsAndCopies) {
  ASSERT_OK(machine_.start({"/a", "/b"}));
  const std::shared_ptr<Log> log = create(bytes_);
  ASSERT_OK(log->append_record({.value = "v"}));

  ASSERT_OK(store().move_log(kName, log->directory().starts_with("/a") ? "/b" : "/a"));
  ASSERT_OK(store().back_up("/backup"));
  ASSERT_OK(log->checkpoint_to("/checkpoint"));
  ASSERT_OK(copy_partition_directory(machine_.io(), log->directory(), "/copy"));

  expect_bytes(*log, bytes_);
  for (const char* const directory : {"/backup/t-0", "/checkpoint/t-0", "/copy/t-0"})
    EXPECT_EQ(stored_in(directory), bytes_) << directory;
}

TEST_F(UserData, IsNotInheritedByANewPartition) {
  ASSERT_OK(create(bytes_)->configure({{"segment.ms", "7"}}));
  StoreOptions options = machine_.options();
  ASSERT_OK(store().close());
  options.data_dirs = {"/a"};
  options.io = std::shared_ptr<Io>(std::shared_ptr<Io>(), &machine_.io());

  Backend backend = Backend::open(options, {{.name = "t", .partitions = 2}}).value();

  expect_bytes(*backend.store->find_log(kName).value(), bytes_);
  const std::shared_ptr<Log> added = backend.store->find_log({"t", 1}).value();
  expect_bytes(*added, "");
  EXPECT_EQ(added->options().segment_ms, 7);
  ASSERT_OK(backend.close());
}

TEST_F(UserData, IsStoredAsHexadecimalDigits) {
  constexpr StateFile kFile{.name = "oncelog.settings", .version_line = "version=2"};
  FileSystem& files = machine_.io().files();
  ASSERT_OK(create(std::string("\0\n\xfe", 3))->close());

  EXPECT_TRUE(kFile.load(files, "/a/t-0").value().lines.contains("\nuser.data=000afe\n"));
  for (const std::string digits : {"0", "0g", "-1", " 1"}) {
    ASSERT_OK(kFile.save(files, "/a/t-0", "user.data=" + digits));
    EXPECT_EQ(read_stored_options(files, "/a/t-0").error().code, ErrorCode::kDamaged) << digits;
  }
}

}  // namespace
}  // namespace oncelog::testing::user_data_test
