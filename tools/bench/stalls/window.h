// The activity of the machine, the store and the loads between two samples of the observer.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "oncelog/io_class.h"

#include "tools/bench/measure/slow_operations.h"

namespace oncelog::tools::bench {

/// Linux grants I/O in slices, and a group that has used its share waits for the next slice.
inline constexpr std::int64_t kIoSliceNs = 100'000'000;
/// Linux does not count delays by an I/O limit, so a group that used this share has reached it.
inline constexpr double kIoLimitReachedShare = 0.9;

struct Window {
  // The indexes in `background` of work that bypasses the I/O scheduler, and so has no IoClass.
  static constexpr std::size_t kSegmentSyncs = kIoClassesMax;
  static constexpr std::size_t kSegmentWrites = kIoClassesMax + 1;
  static constexpr std::size_t kWorkKinds = kIoClassesMax + 2;

  // From the start of the measured time, as are the times in `loads`.
  std::int64_t begin_ns = 0;
  std::int64_t end_ns = 0;

  std::int64_t throttled_ns = 0;  ///< by the CPU limit of a control group
  std::int64_t paused_ns = 0;     ///< the observer was due, but neither ran nor waited for a CPU
  std::int64_t stolen_ns = 0;     ///< by the hypervisor, from all CPUs
  std::int64_t cpu_wait_ns = 0;   ///< of the thread that waited longest
  /// The time that the control group's I/O takes at the rate of its tightest limit.
  std::int64_t io_limit_ns = 0;
  /// The sum of the durations of the block device's requests that completed.
  std::optional<std::int64_t> device_ns = {};
  std::int64_t written_bytes = 0;    ///< by the system calls of this process
  std::int64_t longest_sync_ns = 0;  ///< of the store
  /// Completed work by IoClass: its bytes, and a fixed amount for each request.
  std::array<std::int64_t, kWorkKinds> background{};
  std::vector<EndedOperations> loads = {};
};

}  // namespace oncelog::tools::bench
