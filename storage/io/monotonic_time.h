// The monotonic clock, and time-outs measured on it.
#pragma once

#include <cstdint>
#include <ctime>

namespace oncelog {

inline constexpr std::int64_t kNanosPerSecond = 1'000'000'000;

/// Nanoseconds of CLOCK_MONOTONIC.
std::int64_t monotonic_now_ns() noexcept;

/// The time by which a call must return. A negative timeout never expires, and 0 expires at once.
class Deadline {
 public:
  explicit Deadline(std::int64_t timeout_ns) noexcept;
  bool never() const noexcept { return never_; }
  bool passed() const noexcept { return left_ns() == 0; }
  /// The remaining time: 0 after the deadline, and INT64_MAX if `never()`.
  std::int64_t left_ns() const noexcept;
  timespec left() const noexcept;

 private:
  bool never_;
  std::int64_t end_ns_ = 0;  // 0: expired from the start, so the clock is not read
};

}  // namespace oncelog
