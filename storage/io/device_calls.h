// The system calls with which the I/O scheduler finds a file's device and paces its transfers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "storage/io/unique_fd.h"

namespace oncelog {

struct DescriptorStat {
  std::uint64_t device = 0;
  std::int64_t size = 0;
};

/// Nothing for an invalid descriptor, such as that of a simulated file.
std::optional<DescriptorStat> stat_descriptor(int descriptor);

/// Whether the descriptor's file system is known to make a write with RWF_DSYNC durable. Others
/// accept the flag too, but FUSE and some network file systems leave it to a server that may ignore
/// it. True for an invalid descriptor, because the simulator models the flag.
bool honours_sync_flag(int descriptor);
/// Starts reading exactly this range. A plain read would also read ahead, and mark a page whose
/// later reader starts more I/O, even if that is an event loop.
void start_reading(int descriptor, std::int64_t position, std::int64_t bytes);

/// A descriptor whose calls leave writeback errors to be reported on the writer's descriptor too.
UniqueFd open_separately(const std::string& path);

/// Writes back a range and waits for the device, without a flush. Returns false on an error.
bool write_back_and_wait(int descriptor, std::int64_t position, std::int64_t bytes);

}  // namespace oncelog
