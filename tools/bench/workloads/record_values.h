// The record values of all benchmarks. They are printable, and compress by a factor of 2 to 3.
//
// The baselines and peers include this too, so it uses only the standard library. Benchmarks in
// other languages read the same values from `oncelog bench values`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <mutex>
#include <random>
#include <span>
#include <string>
#include <string_view>

namespace oncelog::tools::bench {

/// The values repeat after this many bytes, which exceeds the window of Kafka's codecs and of file
/// systems. It is 64 times a prime, so that a stride over partitions rarely revisits a slice.
inline constexpr std::size_t kValueCycleBytes = std::size_t{64} * 54'323;

/// The number of values that a benchmark prepares if it cannot take slices while it runs. It is
/// odd, so that each of an even number of partitions gets all of them.
inline std::size_t values_per_cycle(std::size_t value_bytes) {
  return (kValueCycleBytes / std::max<std::size_t>(value_bytes, 1)) | 1U;
}

/// Starts to load the next value into the CPU's cache, which saves its copy about 100 ns. The CPU's
/// own prefetcher takes over within a longer value.
inline void prefetch_value(std::span<const std::byte> value) {
  constexpr std::size_t kCacheLineBytes = 64;
  constexpr std::size_t kPrefetchBytesMax = 1280;
  for (std::size_t at = 0; at < std::min(value.size(), kPrefetchBytesMax); at += kCacheLineBytes)
    __builtin_prefetch(&value[at]);
}

/// Successive slices of one text, which all instances share. Construction can take milliseconds, so
/// do it before a measurement. Taking a value neither copies nor allocates.
///
/// THREADS  one at a time, or any for `slice`. LIFETIME  a value is valid as long as this object.
class RecordValues {
 public:
  /// Each `caller` starts at another position, far from those of its neighbours.
  explicit RecordValues(std::int64_t value_bytes, std::size_t caller = 0)
      : value_bytes_(static_cast<std::size_t>(value_bytes)),
        text_(shared_text(kValueCycleBytes + value_bytes_)),
        position_(start_of(caller)) {}

  /// The position in the cycle at which `caller` starts.
  static std::size_t start_of(std::size_t caller) {
    constexpr std::size_t kStride = std::size_t{64} * 33'573;  // the golden section of the cycle
    return caller * kStride % kValueCycleBytes;
  }

  /// Overwrites `memory` with values.
  static void fill(std::span<std::byte> memory) {
    constexpr std::size_t kPieceBytes = 64 << 10;
    RecordValues values(kPieceBytes);
    for (std::size_t at = 0; at < memory.size(); at += kPieceBytes)
      std::memcpy(&memory[at], values.next().data(), std::min(kPieceBytes, memory.size() - at));
  }

  std::size_t value_bytes() const { return value_bytes_; }
  std::string_view next() { return next(value_bytes_); }
  /// Returns at most `value_bytes()`.
  std::string_view next(std::size_t bytes) {
    const std::string_view value = slice(position_, bytes);
    position_ += value.size();
    prefetch_value(std::as_bytes(std::span(slice(position_, bytes))));
    return value;
  }
  /// The value at any `position` of the endless text. Returns at most `value_bytes()`.
  std::string_view slice(std::size_t position, std::size_t bytes) const {
    return {text_->data() + position % kValueCycleBytes, std::min(bytes, value_bytes_)};
  }

 private:
  /// Alternates 32 random Base64 digits with 32 fixed characters, like the fields of JSON records.
  static std::string make_text(std::size_t bytes) {
    constexpr std::string_view kDigits =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    constexpr std::string_view kFixed = R"(","status":"confirmed","token":")";
    std::string text(bytes, '\0');
    std::mt19937_64 random(1);
    for (std::size_t at = 0; at < kValueCycleBytes;) {
      for (std::uint64_t bits = 0, digit = 0; digit < kFixed.size(); ++digit, bits >>= 6U) {
        if (digit % 8 == 0) bits = random();
        text[at++] = kDigits[bits % kDigits.size()];
      }
      at += kFixed.copy(&text[at], kFixed.size());
    }
    for (std::size_t at = kValueCycleBytes; at < bytes; ++at)
      text[at] = text[at - kValueCycleBytes];
    return text;
  }

  static std::shared_ptr<const std::string> shared_text(std::size_t bytes_min) {
    constexpr std::size_t kUsualBytes = kValueCycleBytes + (std::size_t{1} << 20);
    static std::mutex mutex;
    static std::shared_ptr<const std::string> longest;
    const std::lock_guard lock(mutex);
    if (!longest || longest->size() < bytes_min)
      longest = std::make_shared<const std::string>(make_text(std::max(bytes_min, kUsualBytes)));
    return longest;
  }

  std::size_t value_bytes_;
  std::shared_ptr<const std::string> text_;
  std::size_t position_;
};

}  // namespace oncelog::tools::bench
