// One close or restart of many busy logs, on a slow disk of its own.
#pragma once

#include <cstdint>

#include "oncelog/result.h"

#include "tools/bench/host/slow_disk.h"
#include "tools/bench/targets/target.h"

namespace oncelog::tools::bench {

enum class RestartStep : std::uint8_t { kClose, kCleanStart, kStartAfterPowerLoss };

struct RestartWork {
  RestartStep step = RestartStep::kClose;
  std::int64_t logs = 0;
  std::int64_t age_mb = 0;     ///< appended first, without the disk's limits
  std::int64_t rate = 20'000;  ///< appends of 1 KiB per second, to random logs
  std::int64_t fill_ms = 0;    ///< the duration of those appends
  /// Limited to `SlowDisk::size_mib_max`. An automatic journal takes at most an eighth of it.
  std::int64_t disk_mib = 8192;
};

/// Returns the seconds of the step. A start ends when every log has taken an append, and fails if a
/// record is missing. REQUIRES: no other thread is running.
Result<Outcome> measure_restart_round(const SlowDiskOptions& device, const RestartWork& work);

/// The milliseconds of RocksDB's start after the same appends and a power loss.
/// REQUIRES: the step is kStartAfterPowerLoss, `age_mb` is 0, and no other thread is running.
Result<double> measure_rocksdb_restart_ms(const SlowDiskOptions& device, const RestartWork& work);

}  // namespace oncelog::tools::bench
