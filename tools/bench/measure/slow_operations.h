// Collects the operations of a load that took a millisecond or more, for an observer.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>

namespace oncelog::tools::bench {

/// The operations that ended in some interval. Which of them are slow is known only after the run,
/// so they are counted by latency.
struct EndedOperations {
  static constexpr std::size_t kLevels = 24;
  /// 1, 1.5, 2, 3, 5, 7, 10, 15 ms and so on.
  static constexpr std::int64_t level_ns(std::size_t level) {
    constexpr std::array<std::int64_t, 6> kSteps{10, 15, 20, 30, 50, 70};
    constexpr std::array<std::int64_t, 4> kUnitsNs{100'000, 1'000'000, 10'000'000, 100'000'000};
    return kSteps[level % kSteps.size()] * kUnitsNs[level / kSteps.size()];
  }

  bool any = false;                             ///< including those below the first level
  std::array<std::uint32_t, kLevels> counts{};  ///< by the highest level that they reached
  // The slowest of those counted.
  std::int64_t worst_ns = 0;
  std::int64_t worst_end_ns = 0;
};

/// THREADS  any. An operation below the first level takes no lock.
class SlowOperations {
 public:
  void record(std::int64_t end_ns, std::int64_t latency_ns);
  /// Those since the previous call.
  EndedOperations take();

 private:
  std::atomic<bool> any_{false};
  std::mutex mutex_;
  EndedOperations ended_;
};

}  // namespace oncelog::tools::bench
