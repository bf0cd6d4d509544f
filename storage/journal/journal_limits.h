// The size of a shard's journal and the memory for its tails. Unless they are configured, both
// follow the number of busy logs, so that each log's tail can grow until it is cheap to write.
//
// THREADS  a value.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "storage/scheduler/device_cost.h"

namespace oncelog {

/// The most logs asked to sync at once. More would delay the next frame.
inline constexpr std::size_t kConcurrentSyncsMax = 8;

struct JournalLimits {
  std::int64_t file_bytes = 0;
  std::int64_t memory_bytes = 0;
};

struct JournalDemand {
  std::int64_t busy_logs = 0;
  std::int64_t bytes_per_second = 0;  ///< of entries
  std::int64_t file_bytes = 0;        ///< the present size, as far as a recent load has needed it
  std::int64_t disk_bytes = 0;        ///< the journal's share of the disk
  DeviceCost cost = {};
};

struct JournalLimitRules {
  /// Fewer logs than this are cheap to sync, so they start with a small file.
  static constexpr std::int64_t kFewLogs = 8;
  static constexpr std::int64_t kFewLogsFileBytes = 8 << 20;
  static constexpr std::int64_t kManyLogsFileBytes = 64 << 20;
  static constexpr std::int64_t kUsualFileBytes = 256 << 20;
  static constexpr std::int64_t kFileToMemory = 3;
  /// Zero-filling slows commits, so a journal grows only until it holds some seconds of frames. A
  /// sync of many logs costs more, and should be rarer.
  static constexpr std::int64_t kFewLogsSeconds = 3;
  static constexpr std::int64_t kManyLogsSeconds = 30;
  /// Where requests are expensive, tails are larger, and the journal has to last longer.
  static constexpr std::int64_t kSlowDeviceSeconds = 240;

  JournalLimits configured;  ///< 0: automatic
  /// The range of automatic memory.
  std::int64_t memory_bytes_min = 32 << 20;
  std::int64_t memory_bytes_max = 32 << 20;

  static std::int64_t many_logs_seconds(const DeviceCost& cost) {
    return std::min(kSlowDeviceSeconds,
                    kManyLogsSeconds * cost.large_bytes() / DeviceCost().large_bytes());
  }
  JournalLimits limits_for(const JournalDemand& demand) const {
    constexpr std::int64_t kMiB = 1 << 20;
    JournalLimits limits = configured;
    const std::int64_t useful =
        std::min(demand.busy_logs * demand.cost.large_bytes(),
                 configured.memory_bytes == 0 ? memory_bytes_max : configured.memory_bytes);
    if (configured.file_bytes == 0) {
      const auto lasting = [&](std::int64_t seconds) {
        return std::max(demand.file_bytes, seconds * demand.bytes_per_second);
      };
      const std::int64_t bytes_min =
          demand.busy_logs < kFewLogs ? kFewLogsFileBytes : kManyLogsFileBytes;
      const std::int64_t for_rate =
          std::clamp(lasting(kFewLogsSeconds), bytes_min, kUsualFileBytes);
      const std::int64_t for_logs =
          std::min(kFileToMemory * useful,
                   std::max(kUsualFileBytes, lasting(many_logs_seconds(demand.cost))));
      limits.file_bytes = std::max(for_rate, for_logs) / kMiB * kMiB;
    }
    if (configured.memory_bytes == 0) {
      // Tails must be written well before the ring needs their space, or all are due at once.
      const std::int64_t ring = std::min(demand.disk_bytes, limits.file_bytes);
      limits.memory_bytes = std::max(memory_bytes_min, std::min(useful, ring / 3 * 2));
    }
    limits.memory_bytes =
        std::min(limits.memory_bytes, configured.file_bytes == 0
                                          ? std::max(limits.file_bytes, kUsualFileBytes)
                                          : limits.file_bytes);
    return limits;
  }
  JournalLimits smallest() const { return limits_for({}); }
};

}  // namespace oncelog
