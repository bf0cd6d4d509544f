// Reads /sys/dev/block/MAJOR:MINOR/stat.
#include "tools/bench/host/device_counters.h"

#include <array>
#include <cerrno>
#include <fstream>
#include <sstream>

#include "storage/io/os_error.h"
#include "tools/bench/host/disk_facts.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

std::string sysfs_path(const std::string& device, std::string_view name) {
  return text("/sys/dev/block/{}/{}", device, name);
}

/// Empty if the file does not exist.
std::string read_sysfs_line(const std::string& device, std::string_view name) {
  std::ifstream file(sysfs_path(device, name));
  std::string line;
  std::getline(file, line);
  return line;
}

}  // namespace

DeviceCounters DeviceCounters::since(const DeviceCounters& before) const {
  return {read_requests - before.read_requests, read_bytes - before.read_bytes,
          write_requests - before.write_requests, write_bytes - before.write_bytes};
}

Result<DeviceCounters> parse_device_counters(std::string_view line) {
  constexpr std::int64_t kSectorBytes = 512;  // whatever the device's sector size
  // Requests, merges, sectors and milliseconds of reads, then those of writes.
  std::array<std::int64_t, 7> fields{};
  std::istringstream words{std::string(line)};
  for (std::int64_t& field : fields) {
    if (words >> field && field >= 0 && field <= INT64_MAX / kSectorBytes) continue;
    return make_error(ErrorCode::kInvalidArgument,
                      text("expected seven block device counters, found \"{}\"", line));
  }
  return DeviceCounters{fields[0], fields[2] * kSectorBytes, fields[4], fields[6] * kSectorBytes};
}

Result<DeviceCounters> read_device_counters(const std::string& directory) {
  const std::string device = device_number_of(directory);
  if (device.empty()) return os_error(errno, "cannot stat", directory);
  const std::string line = read_sysfs_line(device, "stat");
  if (line.empty()) {
    const std::string file_system = facts_of(directory).file_system;
    return make_error(ErrorCode::kUnsupported,
                      text("the file system{} has no block device in /sys/dev/block",
                           file_system.empty() ? "" : text(" ({})", file_system)));
  }
  if (read_sysfs_line(device, "queue/iostats") == "0")
    return make_error(ErrorCode::kUnsupported, "the device's queue/iostats setting is 0");
  return parse_device_counters(line);
}

std::string device_counters_path(const std::string& directory) {
  if (!read_device_counters(directory).ok()) return {};
  return sysfs_path(device_number_of(directory), "stat");
}

}  // namespace oncelog::tools::bench
