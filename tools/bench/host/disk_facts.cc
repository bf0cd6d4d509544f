// Reads /proc and /sys, and assesses flushes.
#include "tools/bench/host/disk_facts.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>
#include <system_error>

#include "tools/common/mounts.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// No device flushes its cache faster than 200 GB/s.
constexpr double kUsPerMibMin = 5;

std::string first_line_of(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  std::getline(file, line);
  return line;
}

std::string major_minor_text(dev_t device) {
  return text("{}:{}", major(device), minor(device));
}

/// Whether the block device is one of several that form a Btrfs file system.
bool has_btrfs_siblings(dev_t device) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path name =
      fs::canonical("/sys/dev/block/" + major_minor_text(device), error).filename();
  for (fs::directory_iterator one("/sys/fs/btrfs", error), end; !error && one != end;
       one.increment(error)) {
    const fs::path members = one->path() / "devices";
    if (std::error_code absent; fs::exists(members / name, absent))
      return std::distance(fs::directory_iterator(members, absent), end) > 1;
  }
  return false;
}

}  // namespace

std::string device_number_of(const std::string& directory) {
  const std::optional<dev_t> device = block_device_of(directory);
  if (device && !has_btrfs_siblings(*device)) return major_minor_text(*device);
  struct stat status {};
  return ::stat(directory.c_str(), &status) == 0 ? major_minor_text(status.st_dev) : "";
}

DiskFacts facts_of(const std::string& directory) {
  const MountEntry mount = mount_of(directory).value_or(MountEntry());
  DiskFacts facts{
      .file_system = mount.file_system, .options = mount.options, .device = mount.source};
  const std::optional<dev_t> device = block_device_of(directory);
  if (!device) return facts;
  // A partition has no queue of its own; its disk is the folder above.
  const std::string own = "/sys/dev/block/" + major_minor_text(*device);
  for (const std::string& folder : {own, own + "/.."}) {
    const std::string queue = folder + "/queue/";
    facts.write_cache = first_line_of(queue + "write_cache");
    facts.rotational = first_line_of(queue + "rotational");
    facts.model = first_line_of(folder + "/device/model");
    facts.model.erase(facts.model.find_last_not_of(' ') + 1);
    if (!facts.write_cache.empty()) break;
  }
  return facts;
}

std::string why_not_durable(const DiskFacts& facts) {
  for (const char* const type : {"tmpfs", "ramfs", "devtmpfs", "rootfs"}) {
    if (facts.file_system == type) return text("it is on {}, which keeps data in memory", type);
  }
  if (facts.device.starts_with("/dev/ram") || facts.device.starts_with("/dev/zram"))
    return text("it is on {}, which keeps data in memory", facts.device);
  std::istringstream options(facts.options);
  for (std::string option; std::getline(options, option, ',');) {
    if (option == "nobarrier" || option == "barrier=0" || option == "volatile" ||
        option == "fsync=volatile")
      return text("it is mounted with {}, which skips flushes", option);
  }
  return {};
}

std::vector<std::string> judge_flushes(const DiskFacts& facts, const FlushFigures& figures) {
  if (facts.write_cache == "write through") {
    return {"the device reports no volatile write cache, so flushes are no-ops"};
  }
  std::vector<std::string> out;
  if (figures.after_much_us - figures.after_little_us < figures.much_mib * kUsPerMibMin) {
    out.push_back(
        text("suspicious: after {:.0f} MiB a flush takes {:.0f} µs, after 1 MiB {:.0f} µs",
             figures.much_mib, figures.after_much_us, figures.after_little_us));
  }
  if (figures.flush_us < figures.write_us) {
    out.push_back(
        text("suspicious: a flush takes {:.0f} µs, less than the write before it, {:.0f} µs",
             figures.flush_us, figures.write_us));
  }
  if (out.empty()) return {"flush time grows with the amount of data, as expected of real flushes"};
  out.emplace_back(
      "either the write cache has power-loss protection or the device ignores flushes; "
      "use `oncelog torture power` with a real power loss to distinguish the two");
  return out;
}

}  // namespace oncelog::tools::bench
