// Finds out whether two paths depend on the same disk.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>

namespace oncelog::torture {

/// Describes the storage that both paths use, such as "the same disk, sda". A path need not exist.
/// Returns nothing if the kernel shows none, as for two virtual disks on one device of their host.
std::optional<std::string> shared_storage(const std::string& first, const std::string& second);

/// The names of the whole disks under a block device, which is given by its directory in sysfs.
/// Follows partitions, device-mapper and RAID members, and the backing files of loop devices.
std::set<std::string> disks_under(const std::filesystem::path& device);

/// Whether the path is on tmpfs or ramfs. It need not exist.
bool is_in_memory(const std::string& path);

}  // namespace oncelog::torture
