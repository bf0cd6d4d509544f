// The size of a shard's journal and the memory for its tails. Unless they are configured, both
// follow the number of busy logs, so that each log's tail can grow until it is cheap to write.
//
// THREADS  a value.
#pragma once

#include <algorithm>
#include <cstdint>

namespace oncelog {

/// From this size a write costs little more per byte than a larger one, which would delay frames.
inline constexpr std::int64_t kLargeTailBytes = 256 << 10;

struct JournalLimits {
  std::int64_t file_bytes = 0;
  std::int64_t memory_bytes = 0;

  bool operator==(const JournalLimits&) const = default;
};

struct JournalLimitRules {
  static constexpr std::int64_t kFileBytesMin = 256 << 20;
  static constexpr std::int64_t kFileToMemory = 3;

  JournalLimits configured;  ///< 0: automatic
  /// The range of automatic memory.
  std::int64_t memory_bytes_min = 32 << 20;
  std::int64_t memory_bytes_max = 32 << 20;

  /// `disk_bytes` is the journal's share of the disk.
  JournalLimits limits_for(std::int64_t busy_logs, std::int64_t disk_bytes) const {
    const std::int64_t useful = busy_logs * kLargeTailBytes;
    JournalLimits limits = configured;
    if (configured.memory_bytes == 0) {
      // Tails must be written well before the ring needs their space, or all are due at once.
      const std::int64_t ring =
          configured.file_bytes == 0 ? disk_bytes : std::min(disk_bytes, configured.file_bytes);
      limits.memory_bytes =
          std::clamp(std::min(useful, ring / 3 * 2), memory_bytes_min, memory_bytes_max);
    }
    if (configured.file_bytes == 0) {
      constexpr std::int64_t kMiB = 1 << 20;
      const std::int64_t wanted = kFileToMemory * std::min(useful, limits.memory_bytes);
      limits.file_bytes = std::max(kFileBytesMin, wanted / kMiB * kMiB);
    }
    limits.memory_bytes = std::min(limits.memory_bytes, limits.file_bytes);
    return limits;
  }
  JournalLimits smallest() const { return limits_for(0, 0); }
};

}  // namespace oncelog
