// Finds the CPU and I/O limits of the process's control groups, of versions 1 and 2.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace oncelog::tools::bench {

/// A limit, and the counter that shows how much of it the group has used.
struct GroupLimit {
  std::string_view cause;  ///< kCpuLimitCause or kIoLimitCause
  std::string value;       ///< such as "0.5 CPUs"

  // The counter follows `key`, in the first line that starts with `line` and has that key.
  std::string path;
  std::string line;
  std::string key;
  /// The time that one count stands for: a period in which the CPU limit was reached, or the time
  /// that a request or a byte takes at the rate of the I/O limit.
  double ns_per_count = 0;
};

/// The limits that apply to the process. `device` is MAJOR:MINOR of the measured file system. If it
/// is not a block device, as with overlayfs and Btrfs, the limits of all disks are returned.
std::vector<GroupLimit> find_group_limits(const std::string& root, const std::string& device);

/// The word after `key` in the first line of `contents` that starts with `line` and has that key.
/// Empty if there is none.
std::string_view group_field(std::string_view contents, std::string_view line,
                             std::string_view key);

}  // namespace oncelog::tools::bench
