// Blocks threads until another thread wakes them.
#pragma once

#include <atomic>
#include <cstdint>

namespace oncelog {

/// Blocks one thread. Costs one system call on each side, or none if `unpark` comes first.
///
/// THREADS  one thread calls `park`, and one other thread calls `unpark` once for each `park`.
class Parker {
 public:
  /// Blocks until `unpark` is called, unless it already was.
  void park();
  /// Wakes the parked thread, which may destroy this object at once: no member is accessed after
  /// the wakeup becomes visible.
  void unpark();

 private:
  static constexpr std::uint32_t kAwake = 0;
  static constexpr std::uint32_t kAsleep = 1;
  static constexpr std::uint32_t kNotified = 2;

  std::atomic<std::uint32_t> state_{kAwake};
};

/// Blocks many threads, which one system call can wake. Each waiter rechecks its own condition:
///
///   for (auto seen = futex.wake_count(); !ready; seen = futex.wake_count()) futex.wait(seen, bit);
///
/// To wake a waiter, make its condition true and then pass its bit to `wake`.
///
/// THREADS  any.
class BitsetFutex {
 public:
  std::uint32_t wake_count() const { return wake_count_.load(std::memory_order_acquire); }
  /// Blocks until one of `wake_bits` is woken, unless the wake count differs from `seen_count`. May
  /// return spuriously. REQUIRES: wake_bits != 0.
  void wait(std::uint32_t seen_count, std::uint32_t wake_bits);
  void wake(std::uint32_t wake_bits);

 private:
  std::atomic<std::uint32_t> wake_count_{0};
};

}  // namespace oncelog
