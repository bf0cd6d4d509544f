// Finds the process's control groups, of versions 1 and 2, and their CPU quotas.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace oncelog::tools {

/// The directories of the process's groups and of their ancestors, the innermost first. In a
/// container, the mount point itself is often the process's group. `root` precedes /proc and /sys.
std::vector<std::string> group_directories(const std::string& root, std::string_view controller);

/// The CPU time that a group may use in each period. Both are positive.
struct CpuQuota {
  std::int64_t quota_us = 0;
  std::int64_t period_us = 0;

  double cpus() const { return static_cast<double>(quota_us) / static_cast<double>(period_us); }
};

/// The quota of the group in that directory, if it has one.
std::optional<CpuQuota> cpu_quota_of(const std::string& group);

}  // namespace oncelog::tools
