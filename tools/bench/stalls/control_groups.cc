// Reads the limits in /sys/fs/cgroup.
#include "tools/bench/stalls/control_groups.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>

#include "tools/bench/measure/tail.h"
#include "tools/common/process/control_group.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

struct IoLimitKind {
  std::string_view unit;
  // Version 1 has a file for each limit, and version 2 a key in io.max and in io.stat.
  std::string_view v1_limit_file;
  std::string_view v1_counter_file;
  std::string_view v1_counter_key;
  std::string_view v2_limit_key;
  std::string_view v2_counter_key;
};

constexpr auto kIoLimitKinds = std::to_array<IoLimitKind>(
    {{"writes", "write_iops_device", "io_serviced", "Write ", "wiops=", "wios="},
     {"reads", "read_iops_device", "io_serviced", "Read ", "riops=", "rios="},
     {"written bytes", "write_bps_device", "io_service_bytes", "Write ", "wbps=", "wbytes="},
     {"read bytes", "read_bps_device", "io_service_bytes", "Read ", "rbps=", "rbytes="}});

/// 0 for "max", for -1 and for anything malformed, which all mean that there is no limit.
std::int64_t limit_number(std::string_view word) {
  std::int64_t number = 0;
  std::from_chars(word.data(), word.data() + word.size(), number);
  return std::max<std::int64_t>(number, 0);
}

void add_cpu_limit(const std::string& group, std::vector<GroupLimit>& limits) {
  const std::optional<CpuQuota> quota = cpu_quota_of(group);
  if (!quota) return;
  limits.push_back(
      {.cause = kCpuLimitCause,
       .value = text("{:.3g} CPU{}", quota->cpus(), quota->quota_us == quota->period_us ? "" : "s"),
       .path = group + "/cpu.stat",
       .line = "",
       .key = "nr_throttled ",
       .ns_per_count = static_cast<double>(quota->period_us) * 1000});
}

/// A limit may be set on a partition's disk, or on any layer of LVM or RAID.
void add_devices_under(const std::filesystem::path& device, std::set<std::string>& numbers) {
  std::string number;
  if (!(std::ifstream(device / "dev") >> number) || !numbers.insert(number).second) return;
  std::error_code error;
  if (std::filesystem::exists(device / "partition", error))
    add_devices_under(device / "..", numbers);
  for (std::filesystem::directory_iterator lower(device / "slaves", error), end;
       !error && lower != end; lower.increment(error))
    add_devices_under(lower->path(), numbers);
}

void add_io_limits(const std::string& group, bool is_version_1,
                   const std::set<std::string>& devices, std::vector<GroupLimit>& limits) {
  const std::string prefix = group + (is_version_1 ? "/blkio.throttle." : "/io.");
  for (const IoLimitKind& kind : kIoLimitKinds) {
    std::ifstream file(text("{}{}", prefix, is_version_1 ? kind.v1_limit_file : "max"));
    for (std::string line; std::getline(file, line);) {
      const std::string device = line.substr(0, line.find(' '));
      const std::int64_t rate =
          limit_number(group_field(line, device, is_version_1 ? " " : kind.v2_limit_key));
      if (rate == 0 || (!devices.empty() && !devices.contains(device))) continue;
      limits.push_back(
          {.cause = kIoLimitCause,
           .value = text("{} {} per second on device {}", rate, kind.unit, device),
           .path = text("{}{}", prefix, is_version_1 ? kind.v1_counter_file : "stat"),
           .line = device + ' ',
           .key = std::string(is_version_1 ? kind.v1_counter_key : kind.v2_counter_key),
           .ns_per_count = 1e9 / static_cast<double>(rate)});
    }
  }
}

}  // namespace

std::vector<GroupLimit> find_group_limits(const std::string& root, const std::string& device) {
  std::vector<GroupLimit> limits;
  for (const std::string& group : group_directories(root, "cpu"))
    add_cpu_limit(group, limits);
  std::set<std::string> devices;
  add_devices_under(text("{}/sys/dev/block/{}", root, device), devices);
  for (const std::string& group : group_directories(root, "blkio")) {
    std::error_code error;
    const bool is_version_1 = std::filesystem::exists(group + "/blkio.throttle.io_serviced", error);
    add_io_limits(group, is_version_1, devices, limits);
    if (is_version_1) break;  // an ancestor's I/O limit applies only in version 2
  }
  return limits;
}

std::string_view group_field(std::string_view contents, std::string_view line,
                             std::string_view key) {
  while (!contents.empty()) {
    const std::string_view one = contents.substr(0, contents.find('\n'));
    contents.remove_prefix(std::min(one.size() + 1, contents.size()));
    const std::size_t at = one.starts_with(line) ? one.find(key) : std::string_view::npos;
    if (at == std::string_view::npos) continue;
    const std::string_view rest = one.substr(at + key.size());
    return rest.substr(0, rest.find(' '));
  }
  return {};
}

}  // namespace oncelog::tools::bench
