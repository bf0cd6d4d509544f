// Measures the CPU time of the iterations of an event loop. No function in this header can fail.
//
//   const auto begun = StallDetector::begin();
//   run_one_iteration();
//   if (const auto warning = detector.end(begun)) log(*warning);
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "oncelog/cxx20.h"

namespace oncelog {

/// Waiting and preemption do not count. Reading a thread's CPU time is a system call, so it is done
/// about once a millisecond at most, which is also the precision.
///
/// THREADS  any. Call `begin` and `end` of one iteration on the same thread.
class StallDetector {
 public:
  static constexpr std::int64_t kWarningNs = 250'000'000;
  static constexpr std::int64_t kWindowNs = 60'000'000'000;

  struct Start {
    std::int64_t monotonic_ns = 0;
    std::int64_t cpu_ns = 0;
  };

  static Start begin();
  /// Returns a warning for the first iteration of a window that takes `kWarningNs` or longer.
  std::optional<std::string> end(const Start& start);
  /// The longest iteration of the current and the previous window.
  std::int64_t longest_ns() const;
  void reset();

  /// As `end` and `longest_ns`, for a loop with its own clocks.
  std::optional<std::string> record(std::int64_t cpu_ns, std::int64_t now_ns);
  std::int64_t longest_ns(std::int64_t now_ns) const;

 private:
  mutable std::mutex mutex_;
  std::int64_t window_ = 0;       // guarded by mutex_
  std::int64_t current_ns_ = 0;   // guarded by mutex_
  std::int64_t previous_ns_ = 0;  // guarded by mutex_
};

}  // namespace oncelog
