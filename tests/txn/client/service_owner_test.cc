// A program that runs as root in the store of another user.
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "index/sidecar.h"
#include "storage/segment/derived_file.h"
#include "tests/storage/io/sandbox.h"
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

/// `data` is a closed store with the topic "a", in a directory of the service.
class ServiceStore : public ::testing::Test {
 protected:
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    ASSERT_OK(send_and_close());
    give_all_to_service();
  }

  void give_all_to_service() const {
    ASSERT_EQ(::chown(home_.path().c_str(), kService, kService), 0);
    for (const auto& entry : std::filesystem::recursive_directory_iterator(home_.path()))
      ASSERT_EQ(::lchown(entry.path().c_str(), kService, kService), 0);
  }
  void replace_with_link(const std::string& path, const std::string& target) const {
    std::filesystem::rename(path, target);
    std::filesystem::create_symlink(target, path);
    give_all_to_service();
  }
  Status send_and_close(const std::string& topic = "a") const {
    ONCELOG_TRY_ASSIGN(const Backend backend, Backend::open_at(data_, {{topic}}));
    ONCELOG_TRY(Producer::open(backend, {}).value()->send_to(topic, {.value = "v"}));
    return backend.close();
  }

  const test::TempDirectory home_;
  const std::string data_ = home_.path("data");
};

TEST_F(ServiceStore, RootRefusesALinkToItsOwnFile) {
  const std::string segment = data_ + "/a-0/00000000000000000000.log";
  replace_with_link(segment, home_.path("secret"));
  ASSERT_EQ(::chown(home_.path("secret").c_str(), 0, 0), 0);
  const auto size = std::filesystem::file_size(segment);

  const Status sent = send_and_close();

  ASSERT_FALSE(sent.ok());
  EXPECT_NE(sent.error().message.find("symbolic link " + segment), std::string::npos);
  EXPECT_EQ(std::filesystem::file_size(segment), size);
}

TEST_F(ServiceStore, RootUsesLinkedDataAndPartitionDirectories) {
  replace_with_link(data_ + "/a-0", home_.path("second-disk"));
  replace_with_link(data_, home_.path("first-disk"));

  EXPECT_OK(send_and_close("a"));
  EXPECT_OK(send_and_close("b"));

  EXPECT_EQ(owners_in(home_.string()), std::set<uid_t>{kService});
}

TEST_F(ServiceStore, TheServiceReplacesTemporaryFilesThatAKillLeftToRoot) {
  ASSERT_TRUE(std::filesystem::remove(data_ + "/a-0/" + std::string(kSidecarFile)));
  for (const std::string& path :
       {data_ + "/a-0/" + staged_file_name(kSidecarFile),
        data_ + '/' + staged_file_name("recovery-point-offset-checkpoint")})
    ASSERT_TRUE(std::ofstream(path).is_open());

  const int code = run_in_child([&] {
    if (::setuid(kService) != 0) return 1;
    const Status sent = send_and_close();
    return sent.ok() ? 0 : check(false, to_string(sent.error()));
  });

  EXPECT_EQ(code, 0);
}

}  // namespace
}  // namespace oncelog::testing::service_owner_test
