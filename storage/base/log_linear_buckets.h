// Histogram buckets whose width grows with their value, so that the relative error is bounded.
//
// FORMAT  Values below 2^kBits have a bucket each. Each higher power-of-two range is divided into
// 2^kBits buckets of equal width, which is at most value / 2^kBits.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

namespace oncelog {

template <unsigned kBits>
struct LogLinearBuckets {
  static constexpr std::uint64_t kParts = std::uint64_t{1} << kBits;

  static constexpr std::size_t index_of(std::uint64_t value) {
    if (value < kParts) return value;
    const auto shift = static_cast<unsigned>(std::bit_width(value)) - 1 - kBits;
    return (std::size_t{shift + 1} << kBits) + ((value >> shift) - kParts);
  }
  /// The smallest value of a bucket. It ends where the next one begins.
  static constexpr std::uint64_t begin_of(std::size_t index) {
    if (index < kParts) return index;
    return (kParts + index % kParts) << (index / kParts - 1);
  }
};

}  // namespace oncelog
