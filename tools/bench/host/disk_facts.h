// The properties that a disk reports, and an assessment of its flush times.
#pragma once

#include <string>
#include <vector>

namespace oncelog::tools::bench {

/// Unknown properties are empty.
struct DiskFacts {
  std::string file_system = {};  ///< "ext4"
  std::string options = {};      ///< of the mount
  std::string device = {};       ///< "/dev/vda"
  std::string write_cache = {};  ///< "write back", "write through"
  std::string rotational = {};   ///< "0", "1"
  std::string model = {};
};
/// Of the disk that holds `directory`.
DiskFacts facts_of(const std::string& directory);
/// "MAJOR:MINOR" of the one block device that holds `directory`. If there is none or there are
/// several, it is the file system's own number, which sysfs does not list. Empty if `stat` fails.
std::string device_number_of(const std::string& directory);
/// The reason why synced data on this storage would not survive a power loss, or empty if none is
/// known.
std::string why_not_durable(const DiskFacts& facts);

/// Medians in microseconds, measured through direct I/O into written blocks.
struct FlushFigures {
  double write_us = 0;       ///< one block
  double flush_us = 0;       ///< after it
  double after_much_us = 0;  ///< a flush after `much_mib` MiB
  double after_little_us = 0;
  double much_mib = 0;
};
/// Returns at least one sentence about whether flushed data is likely to survive a power loss.
std::vector<std::string> judge_flushes(const DiskFacts& facts, const FlushFigures& figures);

}  // namespace oncelog::tools::bench
