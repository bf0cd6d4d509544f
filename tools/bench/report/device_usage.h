// The I/O that a block device did for the appends of a benchmark.
#pragma once

#include <cstdint>
#include <future>
#include <string>

#include "oncelog/store.h"

#include "tools/bench/host/device_counters.h"
#include "tools/bench/measure/load.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

/// The name of `device_usage_text` among a report's options.
inline constexpr const char* kDeviceUsageFact = "device I/O";

/// The counters of a store and its device, or their growth over some time.
struct DeviceUsage {
  StoreMetrics metrics;
  Result<DeviceCounters> device = DeviceCounters();

  /// `directory` is on the store's device.
  static DeviceUsage read(const Store& store, const std::string& directory);
  DeviceUsage since(const DeviceUsage& before) const;
  /// Adds another round's device counters, appended bytes and steps of an append.
  void add(const DeviceUsage& round);
};

/// Reads the counters when the warm-up of `load` ends. The result borrows the arguments.
std::future<DeviceUsage> usage_after_warm_up(Load& load, const Store& store,
                                             const std::string& directory);

/// "2.31 bytes and 0.000412 requests per appended byte (...)", or the reason why they are unknown.
std::string device_usage_text(const DeviceUsage& usage);
/// {"available": true, "bytes_per_appended_byte": .., "requests_per_appended_byte": .., and the
/// counters}, or {"available": false, "reason": ..}.
Json device_usage_json(const DeviceUsage& usage);

}  // namespace oncelog::tools::bench
