// What a disk says about itself, and what its flushes look like from outside.
#pragma once

#include <string>
#include <vector>

namespace oncelog::tools::bench {

/// Texts are empty where the system does not say.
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
/// What these say about whether flushed data survives a power cut, and what they cannot say. One
/// sentence each, at least one.
std::vector<std::string> judge_flushes(const DiskFacts& facts, const FlushFigures& figures);

}  // namespace oncelog::tools::bench
