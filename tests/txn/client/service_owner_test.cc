// The owners of the files that a program creates as root.
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <set>

#include "tests/support/temp_directory.h"
#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing::service_owner_test {
namespace {

constexpr uid_t kService = 4321;

std::set<uid_t> owners_in(const std::string& directory) {
  std::set<uid_t> owners;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    struct stat file {};
    if (::lstat(entry.path().c_str(), &file) == 0) owners.insert(file.st_uid);
  }
  return owners;
}

TEST(RunAsRoot, InheritsOnlyWithinAStoreOfAnotherUser) {
  const test::TempDirectory home;
  const std::string data = home.path() / "data";
  std::filesystem::create_directory(data);
  if (::geteuid() != 0 || ::chown(data.c_str(), kService, kService) != 0)
    GTEST_SKIP() << "needs root";
  ASSERT_OK(Backend::open_at(data, {{"a"}}).value().close());
  EXPECT_EQ(owners_in(data), std::set<uid_t>{0});
  ASSERT_EQ(::chown(home.path().c_str(), kService, kService), 0);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(data))
    ASSERT_EQ(::chown(entry.path().c_str(), kService, kService), 0);

  const Backend backend = Backend::open_at(data + "/", {{"b"}}).value();
  ASSERT_OK(Producer::open(backend, {}).value()->send_to("b", {.value = "v"}));
  ASSERT_OK(backend.back_up(data + "-backup"));
  ASSERT_OK(backend.close());

  EXPECT_EQ(owners_in(data), std::set<uid_t>{kService});
  EXPECT_EQ(owners_in(data + "-backup"), std::set<uid_t>{0});
}

}  // namespace
}  // namespace oncelog::testing::service_owner_test
