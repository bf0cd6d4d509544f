// Reads /proc and /sys, and assesses flushes.
#include "tools/bench/host/disk_facts.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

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

}  // namespace

DiskFacts facts_of(const std::string& directory) {
  DiskFacts facts;
  struct stat stat {};
  if (::stat(directory.c_str(), &stat) != 0) return facts;
  const std::string number = text("{}:{}", major(stat.st_dev), minor(stat.st_dev));
  // Fields: id, parent, major:minor, root, mount point, options, optional ones, "-", type, source,
  // options of the file system.
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    std::istringstream words(line);
    std::string word;
    words >> word >> word >> word;
    if (word != number) continue;
    while (words >> word && word != "-") {
    }
    words >> facts.file_system >> facts.device >> facts.options;
    break;
  }
  // A partition has no queue of its own; its disk is the folder above. File systems over several
  // disks have a number of their own, and name one of the disks.
  std::error_code unknown;
  const std::string name = std::filesystem::canonical(facts.device, unknown).filename().string();
  for (const std::string& folder :
       {"/sys/dev/block/" + number, "/sys/dev/block/" + number + "/..", "/sys/class/block/" + name,
        "/sys/class/block/" + name + "/.."}) {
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
