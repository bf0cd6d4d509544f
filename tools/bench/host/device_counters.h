// The kernel's I/O counters of the block device under a directory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::tools::bench {

/// Completed reads and writes of all processes. Requests are counted after merging.
struct DeviceCounters {
  std::int64_t read_requests = 0;
  std::int64_t read_bytes = 0;
  std::int64_t write_requests = 0;
  std::int64_t write_bytes = 0;

  std::int64_t requests() const { return read_requests + write_requests; }
  std::int64_t bytes() const { return read_bytes + write_bytes; }
  DeviceCounters since(const DeviceCounters& before) const;
};

/// Parses a block device's `stat` file.
///
/// Errors:
/// - kInvalidArgument: the line does not start with seven counters.
Result<DeviceCounters> parse_device_counters(std::string_view line);

/// Errors:
/// - kUnsupported: `directory` has no block device with counters, as on tmpfs, overlayfs or NFS, or
///   is on Btrfs with several devices.
/// - those of `parse_device_counters`.
Result<DeviceCounters> read_device_counters(const std::string& directory);
/// The file that `read_device_counters` reads, or empty if that would fail.
std::string device_counters_path(const std::string& directory);

}  // namespace oncelog::tools::bench
