// The store's periodic tick, by which components measure time without reading a clock.
#pragma once

#include <cstdint>

namespace oncelog {

/// The interval of the tick, and so the resolution of deadlines.
inline constexpr std::int64_t kTickMs = 50;

/// The number of ticks in a duration, rounded up.
constexpr int ticks_in_ms(std::int64_t duration_ms) {
  return static_cast<int>((duration_ms + kTickMs - 1) / kTickMs);
}

}  // namespace oncelog
