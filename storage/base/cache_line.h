// The size of a cache line, and prefetching of the state that an append is about to use.
#pragma once

#include <cstddef>

namespace oncelog {

inline constexpr std::size_t kCacheLineBytes = 64;

/// Starts loading `kLines` lines, so that their cache misses overlap.
template <std::size_t kLines>
[[gnu::always_inline]] inline void prefetch_lines(const void* first) {
#pragma GCC unroll 8
  for (std::size_t i = 0; i < kLines; ++i)
    __builtin_prefetch(static_cast<const char*>(first) + i * kCacheLineBytes);
}

/// Calls `run(i)` for each `i` below `count`, in order. Some elements earlier, it calls
/// `prefetch(i, step)` for each step below `kSteps`. A step may read what the previous one has
/// prefetched, and so follow a pointer without waiting for memory.
///
/// A prefetch that misses the TLB stalls the CPU, but adjacent ones stall together. So each step is
/// made for a group of `kGroup` elements at once.
template <int kSteps, std::size_t kGroup, class Prefetch, class Run>
void run_prefetched(std::size_t count, const Prefetch& prefetch, const Run& run) {
  if (count <= 1) return count == 1 ? run(0) : void();
  for (std::size_t newest = 0; newest < count + kSteps * kGroup; newest += kGroup) {
    std::size_t first = newest;  // wraps around while the first group has not reached a step
    for (int step = 0; step < kSteps; ++step, first -= kGroup) {
      for (std::size_t i = first; i < count && i < first + kGroup; ++i)
        prefetch(i, step);
    }
    for (std::size_t i = first; i < count && i < first + kGroup; ++i)
      run(i);
  }
}

}  // namespace oncelog
