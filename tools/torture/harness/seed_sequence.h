// The seeds that a mode runs, limited by a last seed and by real time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>

namespace oncelog::torture {

class Stopwatch {
 public:
  double seconds() const { return std::chrono::duration<double>(Clock::now() - start_).count(); }
  /// True at most four times per second.
  bool is_progress_due() {
    const double now = seconds();
    if (now - progress_seconds_ < 0.25) return false;
    progress_seconds_ = now;
    return true;
  }

 private:
  using Clock = std::chrono::steady_clock;
  Clock::time_point start_ = Clock::now();
  double progress_seconds_ = 0;
};

class SeedSequence {
 public:
  static constexpr double kNoTimeLimit = std::numeric_limits<double>::infinity();

  /// `last` is inclusive. N workers share a range by starting at consecutive seeds with `step` N.
  SeedSequence(std::uint64_t first, std::uint64_t last, double seconds, std::uint64_t step = 1)
      : next_(first), last_(last), step_(step), seconds_(seconds), has_next_(first <= last) {}
  /// REQUIRES: count > 0
  static SeedSequence of_count(std::uint64_t first, std::uint64_t count) {
    return {first, first + std::min(count - 1, UINT64_MAX - first), kNoTimeLimit};
  }

  /// Nothing at the end. The time limit does not apply to the first seed.
  std::optional<std::uint64_t> next() {
    if (!has_next_ || (taken_ > 0 && is_out_of_time())) return std::nullopt;
    const std::uint64_t seed = next_;
    has_next_ = last_ - seed >= step_;
    next_ += step_;
    ++taken_;
    return seed;
  }
  std::uint64_t taken() const { return taken_; }
  bool is_out_of_time() const { return stopwatch_.seconds() >= seconds_; }

 private:
  std::uint64_t next_;
  std::uint64_t last_;
  std::uint64_t step_;
  double seconds_;
  bool has_next_;
  std::uint64_t taken_ = 0;
  Stopwatch stopwatch_;
};

}  // namespace oncelog::torture
