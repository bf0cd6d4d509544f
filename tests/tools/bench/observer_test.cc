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
#include "tools/bench/stalls/machine_probe.h"
#include "tools/bench/stalls/store_activity.h"
#include "tools/bench/stalls/window_history.h"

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
