// Maps paths to disks with stat and sysfs.
#include "tools/torture/power/shared_disk.h"

#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>

#include <fstream>
#include <system_error>

#include <linux/magic.h>

#include "tools/common/mounts.h"

namespace oncelog::torture {
namespace {

namespace fs = std::filesystem;

constexpr int kLinksMax = 40;
constexpr int kDeviceLayersMax = 16;

/// The path if it exists, or else the directory in which it would be created.
fs::path existing_part(const std::string& path) {
  std::error_code error;
  fs::path at = fs::absolute(path, error);
  for (int links = 0; !fs::exists(at, error) && at.has_relative_path();) {
    const bool is_dangling_link = fs::is_symlink(at, error) && ++links <= kLinksMax;
    at = is_dangling_link ? at.parent_path() / fs::read_symlink(at, error) : at.parent_path();
  }
  return fs::canonical(at, error);
}

std::optional<dev_t> device_of(const fs::path& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return std::nullopt;
  return file.st_dev;
}

/// Empty if the path is not on a block device.
fs::path sysfs_directory_of(const fs::path& path) {
  const std::optional<dev_t> device = tools::block_device_of(path);
  if (!device) return {};
  return "/sys/dev/block/" + std::to_string(major(*device)) + ':' + std::to_string(minor(*device));
}

void collect_disks(const fs::path& link, int layer, std::set<std::string>& disks) {
  std::error_code error;
  fs::path device = fs::canonical(link, error);
  if (error || layer > kDeviceLayersMax) return;
  if (fs::exists(device / "partition", error)) device = device.parent_path();
  bool is_stacked = false;
  for (fs::directory_iterator member(device / "slaves", error), end; !error && member != end;
       member.increment(error)) {
    is_stacked = true;
    collect_disks(member->path(), layer + 1, disks);
  }
  if (!is_stacked) disks.insert(device.filename().string());
  std::ifstream loop(device / "loop" / "backing_file");
  if (std::string file; std::getline(loop, file))
    collect_disks(sysfs_directory_of(file), layer + 1, disks);
}

}  // namespace

std::set<std::string> disks_under(const fs::path& device) {
  std::set<std::string> disks;
  collect_disks(device, 0, disks);
  return disks;
}

std::optional<std::string> shared_storage(const std::string& first, const std::string& second) {
  const fs::path one = existing_part(first);
  const fs::path other = existing_part(second);
  const std::optional<dev_t> device = device_of(one);
  if (device && device == device_of(other)) return "the same file system";
  const std::set<std::string> disks = disks_under(sysfs_directory_of(one));
  for (const std::string& disk : disks_under(sysfs_directory_of(other))) {
    if (disks.contains(disk)) return "the same disk, " + disk;
  }
  return std::nullopt;
}

bool is_in_memory(const std::string& path) {
  struct statfs facts {};
  if (::statfs(existing_part(path).c_str(), &facts) != 0) return false;
  return facts.f_type == TMPFS_MAGIC || facts.f_type == RAMFS_MAGIC;
}

}  // namespace oncelog::torture
