// What is said about flushes, from figures that disks have shown.
#include "tools/bench/host/disk_facts.h"

#include <cstdint>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "tools/common/mounts.h"

namespace oncelog::tools::bench {
namespace {

std::string joined(const std::vector<std::string>& sentences) {
  std::string out;
  for (const std::string& sentence : sentences)
    out += sentence + '\n';
  return out;
}

// A consumer's SSD: its cache has to be written out.
TEST(FlushVerdict, BelievesAFlushThatTakesLongerForMoreData) {
  const std::string verdict =
      joined(judge_flushes({.write_cache = "write back"}, {.write_us = 30,
                                                           .flush_us = 900,
                                                           .after_much_us = 12000,
                                                           .after_little_us = 1000,
                                                           .much_mib = 128}));

  EXPECT_EQ(verdict.find("suspicious"), std::string::npos) << verdict;
  EXPECT_NE(verdict.find("real"), std::string::npos) << verdict;
}

// A virtual disk: 20 us after 1 MiB, 25 us after 128 MiB.
TEST(FlushVerdict, SuspectsAFlushThatTakesNoLongerForMoreData) {
  const std::string verdict =
      joined(judge_flushes({.write_cache = "write back"}, {.write_us = 15,
                                                           .flush_us = 20,
                                                           .after_much_us = 25,
                                                           .after_little_us = 20,
                                                           .much_mib = 128}));

  EXPECT_NE(verdict.find("suspicious: after 128 MiB"), std::string::npos) << verdict;
  EXPECT_NE(verdict.find("oncelog torture power"), std::string::npos) << verdict;
}

TEST(FlushVerdict, SuspectsAFlushThatIsShorterThanAWrite) {
  const std::string verdict = joined(judge_flushes({}, {.write_us = 15,
                                                        .flush_us = 2,
                                                        .after_much_us = 9000,
                                                        .after_little_us = 2,
                                                        .much_mib = 128}));

  EXPECT_NE(verdict.find("less than the write"), std::string::npos) << verdict;
}

TEST(FlushVerdict, TakesTheWordOfADeviceWithoutACache) {
  const std::string verdict = joined(judge_flushes(
      {.write_cache = "write through"},
      {.write_us = 15, .flush_us = 2, .after_much_us = 2, .after_little_us = 2, .much_mib = 128}));

  EXPECT_EQ(verdict.find("suspicious"), std::string::npos) << verdict;
}

TEST(DiskFacts, KnowTheFileSystemOfAFolder) {
  EXPECT_EQ(facts_of("/proc").file_system, "proc");
  EXPECT_EQ(facts_of("/nowhere").file_system, "");
}

TEST(Mounts, SelectTheLineByItsIdAndNotByItsDeviceOrMountPoint) {
  const auto entry = [](std::uint64_t id) {
    std::istringstream table(
        "30 3 0:45 /a /mnt rw shared:1 master:2 - btrfs /dev/sda rw,subvol=/a\n"
        "3 1 0:45 /b /mnt/x\\040-\\040y rw - btrfs /dev/sda rw,nobarrier,subvol=/b\n"
        "31 30 0:46 / /mnt rw - tmpfs  rw,size=4k\n"
        "32 30 0:47 / /truncated\n");
    const MountEntry found = find_mount(table, id).value_or(MountEntry());
    return found.file_system + '|' + found.source + '|' + found.options;
  };

  EXPECT_EQ(entry(30), "btrfs|/dev/sda|rw,subvol=/a");
  EXPECT_EQ(entry(3), "btrfs|/dev/sda|rw,nobarrier,subvol=/b");
  EXPECT_EQ(entry(31), "tmpfs||rw,size=4k");
  EXPECT_EQ(entry(32), "||");
  EXPECT_EQ(entry(1), "||");
}

TEST(Mounts, FindNoBlockDeviceForAVirtualFileSystem) {
  EXPECT_FALSE(block_device_of("/proc").has_value());
  EXPECT_FALSE(block_device_of("/nowhere").has_value());
}

TEST(DiskFacts, NameStorageThatIsNotDurable) {
  EXPECT_EQ(why_not_durable({.file_system = "ext4", .options = "rw,barrier=1"}), "");
  EXPECT_NE(why_not_durable({.file_system = "tmpfs"}), "");
  EXPECT_NE(why_not_durable({.file_system = "ext4", .options = "rw,nobarrier"}), "");
  EXPECT_NE(why_not_durable({.file_system = "ext4", .device = "/dev/zram0"}), "");
}

}  // namespace
}  // namespace oncelog::tools::bench
