// The descriptor limit of a process that has several stores.
#include <sys/resource.h>

#include <cerrno>
#include <filesystem>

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

}  // namespace
}  // namespace oncelog::testing::shared_descriptors_test
