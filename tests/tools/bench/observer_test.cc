// The observer's sources of evidence, and the bounds on its memory.
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"
#include "tools/bench/measure/tail.h"
#include "tools/bench/stalls/control_groups.h"
#include "tools/bench/stalls/machine_probe.h"
#include "tools/bench/stalls/store_activity.h"
#include "tools/bench/stalls/window_history.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

class BenchMachineProbe : public ::testing::Test {
 protected:
  void put(const std::string& name, const std::string& contents) const {
    std::filesystem::create_directories((root_.path() / name).parent_path());
    std::ofstream(root_.path() / name) << contents;
  }
  MachineProbe open() const {
    MachineProbe probe("", root_.string());
    probe.find_threads();
    return probe;
  }
  static Window sample(MachineProbe& probe) {
    Window window;
    probe.sample(1000, window);
    return window;
  }
  static Window sample_second(MachineProbe& probe, std::int64_t begin_s = 0) {
    Window window{.begin_ns = begin_s * 1'000'000'000, .end_ns = (begin_s + 1) * 1'000'000'000};
    probe.sample(0, window);
    return window;
  }
  static std::string reached(const MachineProbe& probe) {
    std::string out;
    for (const ReachedLimit& limit : probe.reached_limits())
      out += text("{}: {:.2f} of {};", limit.cause, limit.share, limit.value);
    return out;
  }
  std::filesystem::path root() const { return root_.path(); }

 private:
  test::TempDirectory root_;
};

TEST_F(BenchMachineProbe, ListsMissingAndMalformedCountersAsUnobserved) {
  put("proc/stat", "cpu  1 2 3\ncpu0 1 2 3 4 5 6 7 8\n");
  put("proc/thread-self/schedstat", "0 0 0\n");
  MachineProbe probe = open();

  EXPECT_EQ(sample(probe).paused_ns, 0);
  EXPECT_FALSE(sample(probe).device_ns);
  EXPECT_EQ(probe.unobserved().size(), 5U);
}

TEST_F(BenchMachineProbe, FindsTheLimitOfAnAncestorInVersion2) {
  put("proc/self/cgroup", "0::/pod/app\n");
  put("sys/fs/cgroup/pod/app/cpu.stat", "usage_usec 5\n");
  put("sys/fs/cgroup/pod/cpu.stat", "usage_usec 5\nthrottled_usec 10\n");
  MachineProbe probe = open();
  put("sys/fs/cgroup/pod/cpu.stat", "usage_usec 9\nthrottled_usec 17\n");

  EXPECT_EQ(sample(probe).throttled_ns, 7000);
}

TEST_F(BenchMachineProbe, FindsTheLimitAtAContainersMountPointInVersion1) {
  put("proc/self/cgroup", "3:cpuset:/\n2:cpu,cpuacct:/docker/1f\n");
  put("sys/fs/cgroup/cpu,cpuacct/cpu.stat", "nr_periods 1\nthrottled_time 10\n");
  MachineProbe probe = open();
  put("sys/fs/cgroup/cpu,cpuacct/cpu.stat", "nr_periods 2\nthrottled_time 17\n");

  EXPECT_EQ(sample(probe).throttled_ns, 7);
}

TEST_F(BenchMachineProbe, NamesTheCpuLimitThatWasReachedInVersion2) {
  put("proc/self/cgroup", "0::/node/pod/app\n");
  put("sys/fs/cgroup/node/cpu.max", "max 100000\n");
  put("sys/fs/cgroup/node/pod/cpu.max", "25000 50000\n");
  put("sys/fs/cgroup/node/pod/app/cpu.max", "200000 100000\n");
  for (const std::string group : {"pod", "pod/app"})
    put("sys/fs/cgroup/node/" + group + "/cpu.stat", "nr_periods 9\nnr_throttled 4\n");
  MachineProbe probe = open();
  put("sys/fs/cgroup/node/pod/cpu.stat", "nr_periods 29\nnr_throttled 20\n");
  put("sys/fs/cgroup/node/pod/app/cpu.stat", "nr_periods 19\nnr_throttled 5\n");

  EXPECT_EQ(sample_second(probe).io_limit_ns, 0);
  EXPECT_EQ(reached(probe), "throttled: 0.80 of 0.5 CPUs;");
}

TEST_F(BenchMachineProbe, NamesTheCpuLimitInVersion1WithoutCountingTheWarmUp) {
  put("proc/self/cgroup", "2:cpu,cpuacct:/docker/1f\n");
  put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "100000\n");
  put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  put("sys/fs/cgroup/cpu,cpuacct/cpu.stat", "nr_throttled 0\n");
  MachineProbe probe = open();
  put("sys/fs/cgroup/cpu,cpuacct/cpu.stat", "nr_throttled 10\n");
  sample_second(probe, -1);
  EXPECT_EQ(reached(probe), "");

  put("sys/fs/cgroup/cpu,cpuacct/cpu.stat", "nr_throttled 16\n");
  sample_second(probe);
  EXPECT_EQ(reached(probe), "throttled: 0.60 of 1 CPU;");
}

TEST_F(BenchMachineProbe, NamesTheIoLimitThatWasReachedInVersion2) {
  put("proc/self/cgroup", "0::/pod/app\n");
  put("sys/fs/cgroup/pod/io.max", "8:1 rbps=max wbps=1000000 riops=max wiops=200\n");
  put("sys/fs/cgroup/pod/io.stat", "8:16 wbytes=0 wios=0\n8:1 rbytes=0 wbytes=0 rios=0 wios=10\n");
  MachineProbe probe = open();
  put("sys/fs/cgroup/pod/io.stat",
      "8:16 wbytes=9000000 wios=1\n8:1 rbytes=7 wbytes=500000 rios=900 wios=200\n");

  EXPECT_EQ(sample_second(probe).io_limit_ns, 950'000'000);
  EXPECT_EQ(reached(probe), "io_limit: 0.95 of 200 writes per second on device 8:1;");
}

TEST_F(BenchMachineProbe, NamesOnlyTheGroupsOwnIoLimitInVersion1) {
  put("proc/self/cgroup", "7:blkio:/app\n");
  for (const std::string group : {"sys/fs/cgroup/blkio", "sys/fs/cgroup/blkio/app"}) {
    put(group + "/blkio.throttle.read_bps_device", "8:0 1000\n");
    put(group + "/blkio.throttle.io_serviced", "Total 0\n");
    put(group + "/blkio.throttle.io_service_bytes", "8:0 Read 0\n8:0 Write 0\n");
  }
  MachineProbe probe = open();
  for (const std::string group : {"sys/fs/cgroup/blkio", "sys/fs/cgroup/blkio/app"})
    put(group + "/blkio.throttle.io_service_bytes", "8:0 Read 1000\n8:0 Write 5\n");

  EXPECT_EQ(sample_second(probe).io_limit_ns, 1'000'000'000);
  EXPECT_EQ(reached(probe), "io_limit: 1.00 of 1000 read bytes per second on device 8:0;");
}

TEST_F(BenchMachineProbe, IgnoresMalformedLimitsAndThoseOfOtherDisks) {
  put("proc/self/cgroup", "0::/\n");
  put("sys/fs/cgroup/cpu.max", "5000 0\n");
  put("sys/fs/cgroup/io.max", "8:0 wiops=1\n8:16 wiops=2\n253:0 wiops=-3 riops=x rbps=\n\n8:0");
  put("sys/block/sda/dev", "8:0\n");
  put("sys/block/sda/sda1/dev", "8:1\n");
  put("sys/block/sda/sda1/partition", "1\n");
  put("sys/dev/block/253:0/dev", "253:0\n");
  std::filesystem::create_directory(root() / "sys/dev/block/253:0/slaves");
  std::filesystem::create_symlink(root() / "sys/block/sda/sda1",
                                  root() / "sys/dev/block/253:0/slaves/sda1");

  const std::vector<GroupLimit> limits = find_group_limits(root(), "253:0");

  ASSERT_EQ(limits.size(), 1U);
  EXPECT_EQ(limits[0].value, "1 writes per second on device 8:0");
}

TEST_F(BenchMachineProbe, SeparatesPausesStealTimeAndWaitsForACpu) {
  put("proc/stat", "cpu  1 2 3 4 5 6 7 8 9 10\n");
  for (const std::string thread : {"thread-self", "self/task/9000001", "self/task/9000002"})
    put("proc/" + thread + "/schedstat", "5 100 1\n");
  MachineProbe probe = open();
  put("proc/stat", "cpu  1 2 3 4 5 6 7 10 9 10\n");
  put("proc/thread-self/schedstat", "6 400 2\n");
  put("proc/self/task/9000001/schedstat", "6 150 2\n");
  put("proc/self/task/9000002/schedstat", "6 120 2\n");

  const Window window = sample(probe);

  EXPECT_EQ(window.paused_ns, 700);
  EXPECT_EQ(window.stolen_ns, 20'000'000);
  EXPECT_EQ(window.cpu_wait_ns, 50);
}

TEST_F(BenchMachineProbe, TakesTheWritesThatNoMetricCountsForTails) {
  put("proc/self/io", "rchar: 7\nwchar: 1000\n");
  MachineProbe probe = open();
  put("proc/self/io", "rchar: 8\nwchar: 9000\n");
  StoreMetrics after;
  after.appended_bytes = 500;
  after.background[static_cast<std::size_t>(IoClass::kJournal)].bytes = 3000;

  Window window = sample(probe);
  set_store_activity({}, after, window);

  EXPECT_EQ(window.background[Window::kSegmentWrites], 4500);
}

TEST(BenchStoreActivity, DoesNotCountCommitsAsSyncsOfSegments) {
  StoreMetrics after;
  after.writes.ring = 12;
  after.write.counts[100] = 2;
  after.sync.counts[100] = 10;
  Window window;
  set_store_activity({}, after, window);
  EXPECT_EQ(window.background[Window::kSegmentSyncs], 0);

  ++after.sync.counts[100];
  set_store_activity({}, after, window);
  EXPECT_GT(window.background[Window::kSegmentSyncs], 0);
}

TEST(BenchWindowHistory, IsBoundedAndKeepsAllWindowsOfTheWorstStall) {
  constexpr std::int64_t kCapacity = WindowHistory::kBlocksMax * WindowHistory::kBlockWindows;
  WindowHistory history;
  for (std::int64_t i = 0; i < 2 * kCapacity; ++i) {
    history.add({.begin_ns = i,
                 .end_ns = i + 1,
                 .loads = {{.worst_ns = i == 1000 ? 600 : 1, .worst_end_ns = i}}});
  }

  const std::vector<Window> kept = history.take();

  EXPECT_FALSE(history.is_complete());
  EXPECT_EQ(std::ssize(kept), kCapacity);
  for (const std::int64_t at : {400, 700, 1000})
    EXPECT_EQ(std::ranges::count(kept, at, &Window::begin_ns), 1) << at;
}

TEST(BenchTail, KeepsTheMarksOfTheLongestStalls) {
  Tail tail;
  for (int i = 1000; i > 0; --i)
    tail.add({.name = "device", .stalls = 1, .marks = {{i, i}}});

  EXPECT_EQ(tail.causes.at(0).stalls, 1000);
  EXPECT_EQ(tail.causes.at(0).marks.size(), TailCause::kMarksMax);
  EXPECT_EQ(std::ranges::min(tail.causes.at(0).marks).second, 801);
}

}  // namespace
}  // namespace oncelog::tools::bench
