// Asks the kernel how much space a file holds, and how many files can still be created.
//
// THREADS  any thread; calls block.
#pragma once

#include <cstdint>
#include <optional>

namespace oncelog {

/// The free space of a file system that reports no size. Only a failed write shows that it is full.
inline constexpr std::int64_t kUnknownFreeBytes = std::int64_t{1} << 60;

/// The bytes that unlinking the file is sure to free: its allocated blocks, or 0 if a hard link, a
/// reflink or a snapshot shares them. Empty if there is no descriptor, as in the simulator.
std::optional<std::int64_t> exclusive_bytes(int descriptor);

/// The free inodes of the file's file system. Empty if it reports no limit, as btrfs does.
std::optional<std::int64_t> free_inodes(int descriptor);

struct DeviceRange {
  std::uint64_t position = 0;
  std::int64_t bytes = 0;
};
/// Where the device stores a file from `position` to the end of that extent; empty if unknown.
DeviceRange device_range_at(int descriptor, std::int64_t position);

}  // namespace oncelog
