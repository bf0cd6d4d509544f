// The causes that are found in synthetic windows.
#include "tools/bench/stalls/attribution.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// Five seconds in windows of 10 ms. The usual operation takes 0.2 ms.
class BenchAttribution : public ::testing::Test {
 protected:
  static constexpr std::int64_t kMilli = 1'000'000;
  static constexpr auto kTails = static_cast<std::size_t>(IoClass::kTails);
  static constexpr auto kJournal = static_cast<std::size_t>(IoClass::kJournal);

  BenchAttribution() {
    for (std::int64_t ms = 0; ms < 5000; ms += 10) {
      windows_.push_back({.begin_ns = ms * kMilli,
                          .end_ns = (ms + 10) * kMilli,
                          .device_ns = 2 * kMilli,
                          .loads = {{.any = true}}});
    }
    latency_.record(kMilli / 5, 5000);
  }

  /// Returns the window in which the operation ends.
  Window& stall(std::int64_t end_ms, std::int64_t latency_ms) {
    SlowOperations slow;
    slow.record(end_ms * kMilli, latency_ms * kMilli);
    latency_.record(latency_ms * kMilli);
    Window& window = windows_.at(static_cast<std::size_t>(end_ms / 10));
    window.loads = {slow.take()};
    return window;
  }
  /// Twenty stalls of 5 ms, each within one window.
  std::vector<Window*> scattered_stalls() {
    std::vector<Window*> all;
    for (std::int64_t i = 1; i <= 20; ++i)
      all.push_back(&stall(i * 170 + 7, 5));
    return all;
  }
  /// Twenty stalls of 12 to 69 ms that end in phase, each with a slow sync.
  std::vector<Window*> slow_syncs_in_phase() {
    std::vector<Window*> all;
    for (std::int64_t i = 1; i <= 20; ++i) {
      all.push_back(&stall(i * 200 + 37, 9 + 3 * i));
      all.back()->longest_sync_ns = (9 + 3 * i) * kMilli;
    }
    return all;
  }
  void use_io_limit(std::int64_t percent) {
    for (Window& window : windows_)
      window.io_limit_ns = percent * kMilli / 10;
  }
  /// Each cause with its number of stalls.
  std::string causes() const {
    std::string out;
    for (const TailCause& cause : explain_tail(windows_, 0, latency_).causes)
      out += text("{}{} {}", out.empty() ? "" : ", ", cause.name, cause.stalls);
    return out;
  }

  std::vector<Window>& windows() { return windows_; }
  Histogram& latency() { return latency_; }

 private:
  std::vector<Window> windows_;
  Histogram latency_;
};

TEST_F(BenchAttribution, BlamesNothingWithoutATail) {
  windows()[7].paused_ns = 50 * kMilli;
  stall(1005, 2).cpu_wait_ns = 2 * kMilli;

  EXPECT_EQ(causes(), "");
}

TEST_F(BenchAttribution, PrefersACauseToItsSymptoms) {
  Window& window = stall(1005, 200);
  EXPECT_EQ(causes(), "unexplained 1");

  for (const auto& [lost, expected] :
       {std::pair(&Window::longest_sync_ns, "device 1"),
        std::pair(&Window::cpu_wait_ns, "cpu_wait 1"), std::pair(&Window::paused_ns, "paused 1"),
        std::pair(&Window::stolen_ns, "steal 1"),
        std::pair(&Window::throttled_ns, "throttled 1")}) {
    window.*lost = 190 * kMilli;
    EXPECT_EQ(causes(), expected);
  }
}

TEST_F(BenchAttribution, IgnoresLostTimeThatIsTooShortOrElsewhere) {
  stall(1005, 200).cpu_wait_ns = 60 * kMilli;
  windows()[300].paused_ns = 200 * kMilli;

  EXPECT_EQ(causes(), "unexplained 1");
}

TEST_F(BenchAttribution, IgnoresLostTimeThatCalmWindowsHaveAsOften) {
  scattered_stalls();
  for (std::size_t i = 0; i < windows().size(); i += 4)
    windows()[i].stolen_ns = 10 * kMilli;

  EXPECT_EQ(causes(), "unexplained 20");
}

TEST_F(BenchAttribution, FindsStallsThatDelayMostOperations) {
  latency().record(40 * kMilli, 20'000);
  for (std::int64_t i = 1; i <= 40; ++i)
    stall(i * 100 + 5, 80).throttled_ns = 80 * kMilli;

  EXPECT_EQ(causes(), "throttled 40");
}

TEST_F(BenchAttribution, CountsABacklogWithTheStallThatLeftIt) {
  stall(1005, 200).paused_ns = 195 * kMilli;
  stall(1015, 100);
  stall(1025, 12).cpu_wait_ns = 10 * kMilli;

  EXPECT_EQ(causes(), "paused 1");
}

TEST_F(BenchAttribution, NamesTheWorkThatRunsDuringStallsAndNotThatWhichAlwaysRuns) {
  for (Window& window : windows())
    window.background[kTails] = 4 << 20;
  for (Window* const window : scattered_stalls())
    window->device_ns = 9 * kMilli;
  EXPECT_EQ(causes(), "device 20");

  for (Window* const window : scattered_stalls())
    window->background[kJournal] = 1 << 20;
  EXPECT_EQ(causes(), "background_journal 20");
}

TEST_F(BenchAttribution, IgnoresWorkThatCoincidesByChance) {
  scattered_stalls();
  for (std::size_t i = 0; i < windows().size(); i += 3)
    windows()[i].background[kTails] = 1 << 20;

  EXPECT_EQ(causes(), "unexplained 20");
}

TEST_F(BenchAttribution, DoesNotBlameWorkThatAStalledDeviceHeldUp) {
  for (Window* const window : scattered_stalls())
    window->background[kTails] = 1 << 20;
  Window& held_up = stall(4505, 300);
  held_up.background[kTails] = 1 << 20;
  held_up.device_ns = 600 * kMilli;

  EXPECT_EQ(causes(), "device 1, background_tails 20");
}

TEST_F(BenchAttribution, TrustsAShortSyncOnlyWithoutTheDevicesCounters) {
  for (Window* const window : scattered_stalls())
    window->longest_sync_ns = 5 * kMilli;
  EXPECT_EQ(causes(), "unexplained 20");

  for (Window& window : windows())
    window.device_ns.reset();
  EXPECT_EQ(causes(), "device 20");
}

TEST_F(BenchAttribution, RecognisesAQuotaByStallsThatEndOnItsPeriod) {
  for (std::int64_t i = 1; i <= 20; ++i)
    stall(i * 200 + 37, 6 + i % 5).device_ns = 12 * kMilli;
  stall(4480, 8);

  EXPECT_EQ(causes(), "periodic 20, unexplained 1");
}

TEST_F(BenchAttribution, RecognisesAQuotaWithStallsOfOneLengthByItsStealTime) {
  for (std::int64_t i = 1; i <= 20; ++i)
    stall(i * 100 + 37, 8).stolen_ns = 10 * kMilli;

  EXPECT_EQ(causes(), "periodic 20");
}

TEST_F(BenchAttribution, RecognisesAQuotaThatDelaysTheObserverAndTheSyncs) {
  for (Window* const window : slow_syncs_in_phase())
    window->paused_ns = window->longest_sync_ns - 5 * kMilli;

  EXPECT_EQ(causes(), "periodic 20");
}

TEST_F(BenchAttribution, RecognisesAQuotaWhoseSlowSyncsAreTooShortForTheObserver) {
  for (std::int64_t i = 1; i <= 20; ++i)
    stall(i * 200 + 37, 6 + i % 9).longest_sync_ns = 6 * kMilli;

  EXPECT_EQ(causes(), "periodic 20");
}

TEST_F(BenchAttribution, DoesNotBlameTheMachineForSlowSyncsWhileTheObserverRuns) {
  slow_syncs_in_phase();

  EXPECT_EQ(causes(), "device 17, unexplained 3");
}

TEST_F(BenchAttribution, NamesAnIoLimitOnlyIfItWasReached) {
  slow_syncs_in_phase();
  use_io_limit(70);
  EXPECT_EQ(causes(), "device 17, unexplained 3");

  use_io_limit(100);
  EXPECT_EQ(causes(), "io_limit 20");
}

TEST_F(BenchAttribution, NamesAnIoLimitThatABurstReachedBeforeTheStall) {
  stall(1005, 40).longest_sync_ns = 40 * kMilli;
  windows()[92].io_limit_ns = 100 * kMilli;

  EXPECT_EQ(causes(), "io_limit 1");
}

TEST_F(BenchAttribution, PrefersOtherEvidenceToAReachedIoLimit) {
  use_io_limit(100);
  windows()[0].longest_sync_ns = kMilli / 10;
  Window& window = stall(1005, 200);
  EXPECT_EQ(causes(), "unexplained 1");

  window.longest_sync_ns = 200 * kMilli;
  window.device_ns = 200 * kMilli;
  EXPECT_EQ(causes(), "device 1");

  window.device_ns = 0;
  window.paused_ns = 200 * kMilli;
  EXPECT_EQ(causes(), "paused 1");
}

TEST_F(BenchAttribution, NamesACpuLimitThatCalmWindowsReachTooIfItHeldUpTheThreads) {
  for (Window& window : windows())
    window.throttled_ns = 8 * kMilli;
  Window& window = stall(1005, 200);
  window.device_ns = 200 * kMilli;
  EXPECT_EQ(causes(), "device 1");

  window.cpu_wait_ns = 160 * kMilli;
  EXPECT_EQ(causes(), "throttled 1");
}

TEST_F(BenchAttribution, NamesSegmentWritesThatBypassTheScheduler) {
  for (Window* const window : scattered_stalls())
    window->background[Window::kSegmentWrites] = 1 << 16;

  EXPECT_EQ(causes(), "background_tails 20");
}

TEST_F(BenchAttribution, DoesNotTakeATimerForAQuota) {
  for (std::int64_t i = 1; i <= 20; ++i)
    stall(i * 100 + 37 + i % 3, 6 + i % 3);

  EXPECT_EQ(causes(), "unexplained 20");
}

}  // namespace
}  // namespace oncelog::tools::bench
