// What `write_page` does with a path that already exists.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tools/common/html/page.h"

namespace oncelog::html {
namespace {

class WritePage : public ::testing::Test {
 protected:
  static std::string text_in(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  const test::TempDirectory directory_;
  const std::string path_ = directory_.string() + "/report.html";
};

TEST_F(WritePage, KeepsThePermissionsOfTheFileThatItReplaces) {
  std::ofstream(path_) << "earlier and longer";
  const auto owner_only = std::filesystem::perms::owner_read | std::filesystem::perms::owner_write;
  std::filesystem::permissions(path_, owner_only);

  ASSERT_OK(write_page("new", path_));

  EXPECT_EQ(text_in(path_), "new");
  EXPECT_EQ(std::filesystem::status(path_).permissions(), owner_only);
}

TEST_F(WritePage, WritesThroughALink) {
  const std::string target = directory_.string() + "/target.html";
  std::filesystem::create_symlink(target, path_);

  ASSERT_OK(write_page("new", path_));

  EXPECT_TRUE(std::filesystem::is_symlink(path_));
  EXPECT_EQ(text_in(target), "new");
}

TEST_F(WritePage, WritesIntoAPipe) {
  ASSERT_EQ(::mkfifo(path_.c_str(), 0600), 0);
  const int reader = ::open(path_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  ASSERT_GE(reader, 0);

  EXPECT_OK(write_page("new", path_));

  std::array<char, 8> bytes{};
  EXPECT_EQ(::read(reader, bytes.data(), bytes.size() - 1), 3);
  EXPECT_STREQ(bytes.data(), "new");
  ::close(reader);
}

}  // namespace
}  // namespace oncelog::html
