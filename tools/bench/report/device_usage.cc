// Device bytes and requests per appended byte, as text and JSON.
#include "tools/bench/report/device_usage.h"

#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// Empty if the ratios can be computed.
std::string why_usage_is_unknown(const DeviceUsage& usage) {
  if (!usage.device.ok()) return usage.device.error().message;
  return usage.metrics.appended_bytes == 0 ? "nothing was appended in the measured time" : "";
}

double per_appended_byte(std::int64_t count, const DeviceUsage& usage) {
  return static_cast<double>(count) / static_cast<double>(usage.metrics.appended_bytes);
}

}  // namespace

DeviceUsage DeviceUsage::read(const Store& store, const std::string& directory) {
  return {store.metrics(), read_device_counters(directory)};
}

DeviceUsage DeviceUsage::since(const DeviceUsage& before) const {
  DeviceUsage growth{metrics.since(before.metrics), device.ok() ? before.device : device};
  if (growth.device.ok()) growth.device = device->since(*before.device);
  return growth;
}

void DeviceUsage::add(const DeviceUsage& round) {
  metrics.appended_bytes += round.metrics.appended_bytes;
  for (const auto step : {&StoreMetrics::validate, &StoreMetrics::queue, &StoreMetrics::write,
                          &StoreMetrics::index, &StoreMetrics::sync, &StoreMetrics::wake_up}) {
    for (std::size_t i = 0; i < LatencyHistogram::kBuckets; ++i)
      (metrics.*step).counts[i] += (round.metrics.*step).counts[i];
  }
  if (!round.device.ok()) device = round.device;
  if (!device.ok()) return;
  for (const auto counter : {&DeviceCounters::read_requests, &DeviceCounters::read_bytes,
                             &DeviceCounters::write_requests, &DeviceCounters::write_bytes})
    (*device).*counter += (*round.device).*counter;
}

std::future<DeviceUsage> usage_after_warm_up(Load& load, const Store& store,
                                             const std::string& directory) {
  return std::async(std::launch::async, [&] {
    load.clock().sleep_until(load.begin_ns());
    return DeviceUsage::read(store, directory);
  });
}

std::string device_usage_text(const DeviceUsage& usage) {
  if (const std::string reason = why_usage_is_unknown(usage); !reason.empty())
    return text("unknown: {}", reason);
  const DeviceCounters& device = *usage.device;
  return text(
      "{:.2f} bytes and {:.3g} requests per appended byte ({} writes of {:.1f} MB, {} reads of "
      "{:.1f} MB)",
      per_appended_byte(device.bytes(), usage), per_appended_byte(device.requests(), usage),
      device.write_requests, static_cast<double>(device.write_bytes) / 1e6, device.read_requests,
      static_cast<double>(device.read_bytes) / 1e6);
}

Json device_usage_json(const DeviceUsage& usage) {
  if (const std::string reason = why_usage_is_unknown(usage); !reason.empty())
    return Json::object({{"available", false}, {"reason", reason}});
  const DeviceCounters& device = *usage.device;
  return Json::object({{"available", true},
                       {"bytes_per_appended_byte", per_appended_byte(device.bytes(), usage)},
                       {"requests_per_appended_byte", per_appended_byte(device.requests(), usage)},
                       {"appended_bytes", usage.metrics.appended_bytes},
                       {"write_bytes", device.write_bytes},
                       {"write_requests", device.write_requests},
                       {"read_bytes", device.read_bytes},
                       {"read_requests", device.read_requests}});
}

}  // namespace oncelog::tools::bench
