// Waiting in tests on the real machine without assuming how fast it is.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <thread>

namespace oncelog::test {

/// The limit for any wait that is expected to succeed. It exists only to report a hang, so a
/// passing test never waits for it to expire.
inline constexpr int kHangMs = 180'000;

/// Polls `condition` until it holds. Returns false after `kHangMs`.
inline bool eventually(const std::function<bool()>& condition) {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::milliseconds(kHangMs);
  while (!condition()) {
    if (std::chrono::steady_clock::now() >= give_up) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

/// For tools that run for a given time. Calls `run` with a duration in milliseconds, doubling it
/// until `run` reports that enough work was done. Returns false if `kHangMs` is not enough.
/// `run` must check the correctness of every attempt, so that a repeat cannot hide a failure.
inline bool with_growing_window(std::int64_t first_ms,
                                const std::function<bool(std::int64_t)>& run) {
  for (std::int64_t ms = first_ms; ms <= kHangMs; ms *= 2) {
    if (run(ms)) return true;
  }
  return false;
}

}  // namespace oncelog::test
