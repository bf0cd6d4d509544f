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

}  // namespace oncelog
