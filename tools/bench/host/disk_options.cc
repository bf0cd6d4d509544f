// Presets and their overrides.
#include "tools/bench/host/disk_options.h"

#include "tools/common/text.h"

namespace oncelog::tools::bench {

void add_disk_options(Command& command, DiskArguments& arguments,
                      const std::vector<std::string>& presets) {
  command
      .choice("--preset", arguments.preset, presets,
              text("kind of disk; {}: {}; {}: {}", kCloudPreset, to_string(kCloudVolumeLimits),
                   kHardDiskPreset, to_string(kHardDiskLimits)))
      .number("--mb-per-second", arguments.mb_per_second,
              "bandwidth of reads and writes together, in place of the preset's", 1, 100'000)
      .number(
          "--iops", arguments.iops,
          "I/Os of up to 256 KiB, or seeks of a hard disk, per second, in place of the preset's", 1,
          10'000'000)
      .number("--latency-us", arguments.latency_us,
              "microseconds added to each read and write, in place of the preset's", 1, 10'000'000)
      .choice("--file-system", arguments.file_system, {"ext4", "xfs"}, "file system of the disk");
}

SlowDiskOptions disk_options_of(const DiskArguments& arguments) {
  SlowDiskOptions options;
  options.file_system = file_system_of(arguments.file_system).value_or(options.file_system);
  options.volatile_cache = arguments.preset == kSlowFlushPreset;
  DiskLimits& limits = options.limits;
  if (arguments.preset == kCloudPreset) limits = kCloudVolumeLimits;
  if (arguments.preset == kHardDiskPreset) limits = kHardDiskLimits;
  limits.mb_per_second = arguments.mb_per_second.value_or(limits.mb_per_second);
  limits.iops = arguments.iops.value_or(limits.iops);
  limits.latency_us = arguments.latency_us.value_or(limits.latency_us);
  return options;
}

}  // namespace oncelog::tools::bench
