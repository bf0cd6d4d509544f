// Samples the activity of the threads that are not held.
#include "tools/torture/crash_test/recorder/held_threads.h"

#include <algorithm>
#include <utility>

#include "tools/torture/crash_test/recorder/tracee.h"

namespace oncelog::crash_test {
namespace {

constexpr std::chrono::milliseconds kSampleInterval{10};
constexpr std::chrono::milliseconds kHoldMax{500};
constexpr int kIdleSamples = 5;

}  // namespace

void HeldThreads::add(pid_t thread) {
  holds_.push_back({thread, Clock::now() + kHoldMax});
}

void HeldThreads::remove(pid_t thread) {
  std::erase_if(holds_, [&](const Hold& hold) { return hold.thread == thread; });
}

bool HeldThreads::is_due() const {
  return !holds_.empty() && Clock::now() >= next_sample_;
}

std::vector<pid_t> HeldThreads::release(const std::vector<pid_t>& threads) {
  const Clock::time_point now = Clock::now();
  next_sample_ = now + kSampleInterval;
  Activity others =
      std::exchange(has_progress_, false) ? Activity::kRuns : Activity::kWaitsForChild;
  for (const pid_t thread : threads) {
    if (others != Activity::kRuns && std::ranges::count(holds_, thread, &Hold::thread) == 0)
      others = std::max(others, Tracee(thread).activity());
  }
  std::vector<pid_t> released;
  for (Hold& hold : holds_) {
    if (others != Activity::kRuns) ++hold.idle_samples;
    const bool blocks_all = others == Activity::kWaitsForChild && released.empty();
    if (blocks_all || hold.idle_samples == kIdleSamples || now >= hold.end)
      released.push_back(hold.thread);
  }
  for (const pid_t thread : released)
    remove(thread);
  return released;
}

}  // namespace oncelog::crash_test
