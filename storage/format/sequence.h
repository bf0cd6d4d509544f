// Arithmetic on producer sequence numbers, which wrap at 2^31.
#pragma once

#include <cstdint>

#include "oncelog/types.h"

namespace oncelog {

/// (sequence + count) mod 2^31: 0 follows 2147483647. `sequence` in 0..2^31-1.
constexpr Sequence increment_sequence(Sequence sequence, std::int32_t count) noexcept {
  return static_cast<Sequence>((std::int64_t{sequence} + count) & 0x7fffffff);
}

/// (sequence - count) mod 2^31, in 0..2^31-1.
constexpr Sequence decrement_sequence(Sequence sequence, std::int32_t count) noexcept {
  return static_cast<Sequence>((std::int64_t{sequence} - count) & 0x7fffffff);
}

/// Whether `next` follows `last`. After -1 (no sequence yet) comes 0.
constexpr bool in_sequence(Sequence last, Sequence next) noexcept {
  return next == increment_sequence(last, 1);
}

/// Whether `sequence` comes after `other`. Because they wrap, half of all sequences count as later.
constexpr bool is_later_sequence(Sequence sequence, Sequence other) noexcept {
  const Sequence distance = decrement_sequence(sequence, other);
  return distance > 0 && distance < (1 << 30);
}

}  // namespace oncelog
