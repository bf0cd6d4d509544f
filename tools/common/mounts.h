// Finds the mount and the block device that hold a path.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <istream>
#include <optional>
#include <string>

namespace oncelog::tools {

struct MountEntry {
  std::string file_system;  ///< "ext4"
  std::string source;       ///< "/dev/vda1"
  std::string options;      ///< those of the file system, such as "rw,nobarrier"
};

/// The entry with the mount id `id`, in a table with the format of /proc/self/mountinfo.
std::optional<MountEntry> find_mount(std::istream& table, std::uint64_t id);

/// Nothing if `path` does not exist, or before Linux 5.8, whose `statx` has no mount id.
std::optional<MountEntry> mount_of(const std::string& path);

/// Nothing if `path` is not on a block device. For Btrfs on several devices, it is one of them.
std::optional<dev_t> block_device_of(const std::string& path);

}  // namespace oncelog::tools
