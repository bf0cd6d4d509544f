// One round of a target on a disk with limited bandwidth and IOPS.
#pragma once

#include <cstdint>

#include "tools/bench/measure/histogram.h"
#include "tools/bench/report/device_usage.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/cold_work.h"

namespace oncelog::tools::bench {

/// Durable appends of 1 KiB to random logs, and work on uncached logs concurrently with them.
struct CloudDiskWork {
  std::int64_t logs = 1;
  std::int64_t rate = 0;  ///< appends per second; 0: none
  std::int64_t warm_up_ms = 0;
  std::int64_t run_ms = 0;
  bool new_store = false;  ///< the journal and the reserve do not have their size yet

  ColdStep (*cold_steps)(Store&, const ColdLogs&) = nullptr;  ///< null: no such work
  std::int64_t cold_logs = 0;
  std::int64_t cold_bytes_each = 0;
  bool second_disk = false;  ///< adds a data directory on a disk without limits
};

struct CloudDiskRun {
  Histogram latency;  ///< from each append's scheduled time
  DeviceUsage usage;  ///< in the measured time
  double plain_write_p99_us = 0;
  double cold_mb_per_second = 0;
  /// The device's reads in the slowest third of the measured time.
  double least_read_mb_per_second = 0;
};

/// Mounts a new disk, prepares a store on it without the limits, and runs `work` with them.
///
/// Errors:
/// - those of `SlowDisk::create`, and of the store.
/// - kIo: the work on uncached logs did not read them from the device.
Result<CloudDiskRun> run_on_cloud_disk(const TargetOptions& options, const CloudDiskWork& work);

}  // namespace oncelog::tools::bench
