// Serves a disk image from memory as a FUSE file, and delays each reply as a DiskModel requires.
//
// Without libfuse3, disk_server_missing.cc is built instead.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "storage/io/unique_fd.h"
#include "tools/bench/host/disk_model.h"

namespace oncelog::tools::bench {

/// The state that the server shares with the process that uses the disk.
struct DiskControl {
  std::atomic<bool> limited{false};  ///< whether the limits apply
  std::atomic<std::int64_t> flush_us{0};
  std::atomic<std::int64_t> flushes{0};  ///< completed
};

/// Serves an image of `bytes` zeros under every file name, on the calling thread, until the file
/// system of `connection` is unmounted. After a failure it closes the connection, so that I/O on
/// the disk fails.
void serve_disk(UniqueFd connection, std::size_t bytes, const DiskLimits& limits,
                DiskControl& control);

}  // namespace oncelog::tools::bench
