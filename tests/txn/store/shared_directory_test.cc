// Two logs never use one directory, whether by a symbolic link or by letter case.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "oncelog/fault_io.h"
#include "oncelog/store.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"

namespace oncelog::testing {
namespace {

class SharedDirectory : public ::testing::Test {
 protected:
  void SetUp() override {
    const std::shared_ptr<Store> store = open("one");
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = 1, .value = "v"});
    ASSERT_OK(store->open_log({"a", 0}).value()->append(std::move(builder).finish()));
    ASSERT_OK(store->close());
  }
  std::string at(const std::string& name) const { return (root_.path() / name).string(); }
  std::shared_ptr<Store> open(const std::string& name, std::shared_ptr<Io> io = nullptr) const {
    return Store::open({.data_dirs = {at(name)}, .io = std::move(io), .reserve_bytes = 0}).value();
  }
  void link(const std::string& name, const std::string& target) const {
    std::filesystem::create_directories(std::filesystem::path(at(name)).parent_path());
    std::filesystem::create_directory_symlink(at(target), at(name));
  }
  void move_to_other_disk() const {
    std::filesystem::rename(at("one/a-0"), at("disk"));
    link("one/a-0", "disk");
  }
  static void expect_refused(const Status& status, const char* path, const char* other) {
    ASSERT_FALSE(status.ok());
    EXPECT_THAT(status.error().path, ::testing::EndsWith(path));
    EXPECT_THAT(status.error().message, ::testing::HasSubstr(other));
  }

  test::TempDirectory root_;
};

TEST_F(SharedDirectory, ASingleLinkOpensAgainAndIsDeleted) {
  move_to_other_disk();
  const auto store = open("one");
  ASSERT_OK(store->open_log({"a", 0}).value()->close());
  EXPECT_EQ(store->open_log({"a", 0}).value()->offsets().log_end, 1);
  EXPECT_OK(store->delete_log({"a", 0}));
}

TEST_F(SharedDirectory, ASecondLinkIsNeitherDeletedNorOpened) {
  move_to_other_disk();
  link("one/b-0", "disk");
  expect_refused(open("one")->delete_log({"b", 0}), "b-0", "one/a-0");
  const auto store = open("one");
  EXPECT_EQ(store->open_log({"a", 0}).value()->offsets().log_end, 1);
  expect_refused(store->open_log({"b", 0}).status(), "b-0", "one/a-0");
}

TEST_F(SharedDirectory, AToolRefusesEitherOfTwoLinks) {
  move_to_other_disk();
  link("one/b-0", "disk");
  const auto tool = Store::open({.data_dirs = {at("one")}, .maintenance = true}).value();
  expect_refused(tool->open_log({"b", 0}).status(), "b-0", "one/a-0");
}

TEST_F(SharedDirectory, ALinkToAnotherPartitionIsRefusedFirst) {
  link("one/b-0", "one/a-0");
  const auto store = open("one");
  expect_refused(store->open_log({"b", 0}).status(), "b-0", "one/a-0");
  expect_refused(store->delete_log({"b", 0}), "b-0", "one/a-0");
  EXPECT_EQ(store->open_log({"a", 0}).value()->offsets().log_end, 1);
}

TEST_F(SharedDirectory, TwoStoresTakeTurnsWithALinkedDirectory) {
  move_to_other_disk();
  link("two/a-0", "disk");
  const auto one = open("one");
  const auto two = open("two");
  ASSERT_OK(one->open_log({"a", 0}));
  expect_refused(two->open_log({"a", 0}).status(), "two/a-0", "disk");
  expect_refused(two->delete_log({"a", 0}), "two/a-0", "disk");
  ASSERT_OK(one->close());
  EXPECT_OK(two->open_log({"a", 0}));
}

TEST_F(SharedDirectory, ALinkIntoAnotherStoreConflictsInEitherOrder) {
  link("two/a-0", "one/a-0");
  const auto two = open("two");
  {
    const auto one = open("one");
    expect_refused(two->open_log({"a", 0}).status(), "two/a-0", "one/a-0");
  }
  ASSERT_OK(two->open_log({"a", 0}));
  expect_refused(open("one")->open_log({"a", 0}).status(), "one/a-0", "a link");
}

/// Finds "A-0" wherever "a-0" exists.
class CaseBlindIo : public ForwardingIo {
 public:
  using ForwardingIo::ForwardingIo;
  FileSystem& files() override { return files_; }

 private:
  struct Files : ForwardingFileSystem {
    using ForwardingFileSystem::ForwardingFileSystem;
    Result<FileStat> stat(const std::string& path) override {
      return base().stat(path.ends_with("/A-0") ? path.substr(0, path.size() - 3) + "a-0" : path);
    }
  };
  Files files_{base().files()};
};

TEST_F(SharedDirectory, ANameThatDiffersInCaseIsRefusedOnlyIfItIsTheSame) {
  const auto io = std::make_shared<CaseBlindIo>(make_system_io().value());
  expect_refused(open("one", io)->open_log({"A", 0}).status(), "A-0", "one/a-0");
  EXPECT_EQ(open("one")->open_log({"A", 0}).value()->offsets().log_end, 0);
}

}  // namespace
}  // namespace oncelog::testing
