// Selects a line of /proc/self/mountinfo by its mount id. A device number cannot select it, because
// each Btrfs subvolume has its own, and getmntent(3) does not return the id.
#include "tools/common/mounts.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <fstream>
#include <sstream>
#include <string_view>

namespace oncelog::tools {

std::optional<MountEntry> find_mount(std::istream& table, std::uint64_t id) {
  constexpr std::string_view kSeparator = " - ";  // unique, because spaces in paths are escaped
  const std::string prefix = std::to_string(id) + ' ';
  for (std::string line; std::getline(table, line);) {
    const std::size_t separator = line.find(kSeparator);
    if (!line.starts_with(prefix) || separator == std::string::npos) continue;
    std::istringstream fields(line.substr(separator + kSeparator.size()));
    MountEntry entry;
    std::getline(fields, entry.file_system, ' ');
    std::getline(fields, entry.source, ' ');
    std::getline(fields, entry.options);
    return entry;
  }
  return std::nullopt;
}

std::optional<MountEntry> mount_of(const std::string& path) {
  struct statx status {};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_MNT_ID, &status) != 0 ||
      (status.stx_mask & STATX_MNT_ID) == 0)
    return std::nullopt;
  std::ifstream table("/proc/self/mountinfo");
  return find_mount(table, status.stx_mnt_id);
}

std::optional<dev_t> block_device_of(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  if (major(status.st_dev) != 0) return status.st_dev;
  const std::optional<MountEntry> mount = mount_of(path);
  if (!mount || ::stat(mount->source.c_str(), &status) != 0 || !S_ISBLK(status.st_mode))
    return std::nullopt;
  return status.st_rdev;
}

}  // namespace oncelog::tools
