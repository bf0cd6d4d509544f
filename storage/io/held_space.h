// Asks the kernel how much space a file holds, and how many files can still be created.
//
// THREADS  any thread; calls block.
#pragma once

#include <cstdint>
#include <optional>

namespace oncelog {

/// The bytes that unlinking the file is sure to free: its allocated blocks, or 0 if a hard link, a
/// reflink or a snapshot shares them. Empty if there is no descriptor, as in the simulator.
std::optional<std::int64_t> exclusive_bytes(int descriptor);

/// The free inodes of the file's file system. Empty if it reports no limit, as btrfs does.
std::optional<std::int64_t> free_inodes(int descriptor);

/// Where the device stores the extent that holds `position`; 0 if that is unknown.
std::uint64_t device_position_of(int descriptor, std::int64_t position);

}  // namespace oncelog
