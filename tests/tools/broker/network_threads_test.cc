// The default number of network threads.
#include "tools/broker/net/network_threads.h"

#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"

namespace oncelog::tools::broker {
namespace {

class DefaultNetworkThreads : public ::testing::Test {
 protected:
  void put(const std::string& path, const std::string& contents) const {
    const std::filesystem::path file = root_.string() + path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << contents;
  }
  std::int32_t with_cpus(std::int32_t cpus) const {
    return NetworkThreads::default_count(cpus, root_.string());
  }

  const test::TempDirectory root_;
};

TEST_F(DefaultNetworkThreads, FollowTheCpusWithoutAValidQuota) {
  put("/proc/self/cgroup", "0::/app\n");
  for (const char* const quota : {"max 100000\n", "5000 0\n", "x\n", ""}) {
    put("/sys/fs/cgroup/app/cpu.max", quota);
    EXPECT_EQ(with_cpus(1), 1) << quota;
    EXPECT_EQ(with_cpus(16), 15) << quota;
    EXPECT_EQ(with_cpus(128), 32) << quota;
  }
}

TEST_F(DefaultNetworkThreads, FollowTheLowestQuotaOfTheGroupAndItsAncestors) {
  put("/proc/self/cgroup", "0::/pod/app\n");
  put("/sys/fs/cgroup/pod/app/cpu.max", "800000 100000\n");
  put("/sys/fs/cgroup/pod/cpu.max", "175000 50000\n");
  EXPECT_EQ(with_cpus(64), 3);
  EXPECT_EQ(with_cpus(3), 2);
  put("/sys/fs/cgroup/cpu.max", "10000 100000\n");
  EXPECT_EQ(with_cpus(64), 1);
}

TEST_F(DefaultNetworkThreads, FollowAQuotaOfVersionOne) {
  put("/proc/self/cgroup", "3:cpuset:/other\n2:cpu,cpuacct:/docker/id\n");
  put("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  put("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(with_cpus(16), 15);
  put("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "600000\n");
  EXPECT_EQ(with_cpus(16), 5);
}

}  // namespace
}  // namespace oncelog::tools::broker
