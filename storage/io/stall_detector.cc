// Samples the CPU time of the calling thread, and keeps the maxima of two windows.
#include "oncelog/stall_detector.h"

#include <algorithm>
#include <ctime>

#include "storage/io/monotonic_time.h"

namespace oncelog {
namespace {

constexpr std::int64_t kCpuSampleNs = 1'000'000;

StallDetector::Start sample_thread_clocks() {
  thread_local StallDetector::Start sample;
  const std::int64_t now_ns = monotonic_now_ns();
  if (now_ns - sample.monotonic_ns >= kCpuSampleNs) {
    timespec used{};  // stays 0 if a seccomp filter refuses the call
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    sample = {now_ns, used.tv_sec * kNanosPerSecond + used.tv_nsec};
  }
  return {now_ns, sample.cpu_ns};
}

}  // namespace

StallDetector::Start StallDetector::begin() {
  return sample_thread_clocks();
}

std::optional<std::string> StallDetector::end(const Start& start) {
  const Start now = sample_thread_clocks();
  if (now.cpu_ns == start.cpu_ns) return std::nullopt;
  return record(std::min(now.cpu_ns - start.cpu_ns, now.monotonic_ns - start.monotonic_ns),
                now.monotonic_ns);
}

std::optional<std::string> StallDetector::record(std::int64_t cpu_ns, std::int64_t now_ns) {
  const std::lock_guard lock(mutex_);
  if (const std::int64_t window = now_ns / kWindowNs; window > window_) {
    previous_ns_ = window == window_ + 1 ? current_ns_ : 0;
    current_ns_ = 0;
    window_ = window;
  }
  const bool has_warned = current_ns_ >= kWarningNs;
  current_ns_ = std::max(current_ns_, cpu_ns);
  if (has_warned || cpu_ns < kWarningNs) return std::nullopt;
  return "one iteration took " + std::to_string(cpu_ns / 1'000'000) +
         " ms of CPU time, during which requests waited";
}

std::int64_t StallDetector::longest_ns() const {
  return longest_ns(monotonic_now_ns());
}

std::int64_t StallDetector::longest_ns(std::int64_t now_ns) const {
  const std::lock_guard lock(mutex_);
  const std::int64_t age = now_ns / kWindowNs - window_;
  if (age > 1) return 0;
  return age == 1 ? current_ns_ : std::max(current_ns_, previous_ns_);
}

void StallDetector::reset() {
  const std::lock_guard lock(mutex_);
  current_ns_ = previous_ns_ = 0;
}

}  // namespace oncelog
