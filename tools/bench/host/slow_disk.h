// A disk with a configurable flush time: ext4 on a loop device on a FUSE file in memory.
//
// The mounts are in a private namespace, which the kernel unmounts when its last process exits. A
// detached process outside that namespace serves the file until then and removes the mount point.
// No signal handler is involved, so the cleanup also works after SIGKILL and across exec.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/result.h"

#include "tools/torture/disk/file_system.h"

namespace oncelog::tools::bench {

/// THREADS  `create` forks, so no other thread may be running. Only the calling thread, and the
/// threads and processes that it starts later, see the disk.
class SlowDisk {
 public:
  /// Returns kUnsupported, naming the missing prerequisite, if `create` cannot work here.
  static Status check_support();
  /// Mounts an empty disk without a flush delay. It occupies `size_mib` of memory.
  static Result<std::unique_ptr<SlowDisk>> create(std::int64_t size_mib);
  SlowDisk(const SlowDisk&) = delete;
  SlowDisk& operator=(const SlowDisk&) = delete;
  /// REQUIRES: all files on the disk are closed.
  ~SlowDisk();

  std::string directory() const { return root_ + "/disk"; }
  /// Applies to flushes that start after the call.
  void set_flush_delay(std::chrono::microseconds delay);
  /// The number of flushes that the device has completed.
  std::int64_t flushes() const;

 private:
  struct Control;
  class Memory;

  SlowDisk() = default;
  Status mount(int server_channel);

  Control* control_ = nullptr;  // a mapping shared with the server
  std::string root_;
  std::optional<torture::disk::Mount> mount_;
};

}  // namespace oncelog::tools::bench
