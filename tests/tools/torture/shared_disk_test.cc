// Which paths and devices depend on the same disk.
#include "tools/torture/power/shared_disk.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"

namespace oncelog::torture {
namespace {

namespace fs = std::filesystem;

TEST(SharedDisk, FindsTheFileSystemOfPathsThatDoNotExistYet) {
  const test::TempDirectory folder;

  EXPECT_EQ(shared_storage(folder.string() + "/acks", folder.string() + "/new/data"),
            "the same file system");
  EXPECT_EQ(shared_storage(folder.string() + "/acks", "/proc/new"), std::nullopt);
}

TEST(SharedDisk, FollowsALinkToAMissingFile) {
  const test::TempDirectory folder;
  fs::create_symlink("/proc/missing", folder.path() / "acks");

  EXPECT_EQ(shared_storage(folder.string() + "/acks", folder.string()), std::nullopt);
}

TEST(SharedDisk, FollowsPartitionsAndVolumesToTheirDisks) {
  const test::TempDirectory sysfs;
  const fs::path& root = sysfs.path();
  for (const char* directory : {"sda/sda1", "sdb", "md0/slaves", "dm-0/slaves"})
    fs::create_directories(root / directory);
  std::ofstream(root / "sda/sda1/partition") << "1\n";
  fs::create_directory_symlink(root / "sda/sda1", root / "md0/slaves/sda1");
  fs::create_directory_symlink(root / "sdb", root / "md0/slaves/sdb");
  fs::create_directory_symlink(root / "md0", root / "dm-0/slaves/md0");

  EXPECT_EQ(disks_under(root / "sda/sda1"), (std::set<std::string>{"sda"}));
  EXPECT_EQ(disks_under(root / "dm-0"), (std::set<std::string>{"sda", "sdb"}));
  EXPECT_TRUE(disks_under(root / "missing").empty());
}

}  // namespace
}  // namespace oncelog::torture
