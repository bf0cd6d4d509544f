// The command-line options that describe a slow disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/bench/host/slow_disk.h"
#include "tools/common/cli.h"

namespace oncelog::tools::bench {

inline constexpr const char* kSlowFlushPreset = "slow-flush";
inline constexpr const char* kCloudPreset = "cloud";
inline constexpr const char* kHardDiskPreset = "hard-disk";

/// A preset, and the limits that override it.
struct DiskArguments {
  std::string preset;
  std::optional<std::int64_t> mb_per_second;
  std::optional<std::int64_t> iops;
  std::optional<std::int64_t> latency_us;
  std::string file_system;
};

/// --preset, --mb-per-second, --iops, --latency-us and --file-system. The first of `presets` is the
/// default. `arguments` outlives the command.
void add_disk_options(Command& command, DiskArguments& arguments,
                      const std::vector<std::string>& presets);

/// The size is left at its default.
SlowDiskOptions disk_options_of(const DiskArguments& arguments);

}  // namespace oncelog::tools::bench
