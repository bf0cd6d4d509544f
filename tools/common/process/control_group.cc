// Reads /proc/self/cgroup and /sys/fs/cgroup.
#include "tools/common/process/control_group.h"

#include <fstream>

namespace oncelog::tools {

std::vector<std::string> group_directories(const std::string& root, std::string_view controller) {
  std::vector<std::string> directories;
  const std::string wanted = ',' + std::string(controller) + ',';
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string id, controllers, path; std::getline(groups, id, ':') &&
                                          std::getline(groups, controllers, ':') &&
                                          std::getline(groups, path);) {
    if (!controllers.empty() && !(',' + controllers + ',').contains(wanted)) continue;
    const std::string mount = root + "/sys/fs/cgroup/" + controllers;
    for (; path.size() > 1 && path.front() == '/'; path.erase(path.rfind('/')))
      directories.push_back(mount + path);
    directories.push_back(mount);
  }
  return directories;
}

/// Without a quota, version 2 has "max" and version 1 has -1.
std::optional<CpuQuota> cpu_quota_of(const std::string& group) {
  CpuQuota found;
  if (!(std::ifstream(group + "/cpu.max") >> found.quota_us >> found.period_us)) {
    std::ifstream(group + "/cpu.cfs_quota_us") >> found.quota_us;
    std::ifstream(group + "/cpu.cfs_period_us") >> found.period_us;
  }
  if (found.quota_us <= 0 || found.period_us <= 0) return std::nullopt;
  return found;
}

}  // namespace oncelog::tools
