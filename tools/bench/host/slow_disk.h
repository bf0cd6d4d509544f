// A disk with limits and a configurable flush time: a loop device on a FUSE file in memory.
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

#include "tools/bench/host/disk_model.h"
#include "tools/common/disk/file_system.h"

namespace oncelog::tools::bench {

struct DiskControl;

struct SlowDiskOptions {
  std::int64_t size_mib = 2048;  ///< occupies as much memory
  FileSystemKind file_system = FileSystemKind::kExt4;
  DiskLimits limits = {};
  bool volatile_cache = true;  ///< if false, the kernel sends no flushes
};

/// THREADS  `create` forks, so no other thread may be running. Only the calling thread, and the
/// threads and processes that it starts later, see the disk.
class SlowDisk {
 public:
  /// Returns kUnsupported, naming the missing prerequisite, if `create` cannot work here.
  static Status check_support();
  /// The same for a disk without a volatile cache, which also needs a writable sysfs.
  static Status check_support_without_cache();
  /// The largest size that `create` accepts: half of the machine's memory.
  static std::int64_t size_mib_max();
  /// Mounts an empty disk. It has no flush delay, and its limits do not apply yet.
  ///
  /// Errors:
  /// - kInvalidArgument: the size is too small for the file system or too large for the memory.
  /// - kUnsupported: a prerequisite is missing.
  /// - kIo: a step of the setup failed.
  static Result<std::unique_ptr<SlowDisk>> create(const SlowDiskOptions& options);
  SlowDisk(const SlowDisk&) = delete;
  SlowDisk& operator=(const SlowDisk&) = delete;
  /// REQUIRES: all files on the disk are closed.
  ~SlowDisk();

  std::string directory() const { return root_ + "/disk"; }
  /// Applies or lifts the limits for reads and writes that start after the call.
  void set_limited(bool limited);
  /// Shuts the file system down without writing anything more, as a power loss would.
  Status lose_power() const;
  /// Mounts the file system again, with nothing cached. REQUIRES: all its files are closed.
  Status remount(FileSystemKind file_system);
  /// Applies to flushes that start after the call.
  void set_flush_delay(std::chrono::microseconds delay);
  /// The number of flushes that the device has completed.
  std::int64_t flushes() const;

 private:
  SlowDisk() = default;
  /// Returns the path of the loop device.
  Result<std::string> mount(FileSystemKind file_system, int server_channel);

  DiskControl* control_ = nullptr;  // a mapping shared with the server
  std::string root_;
  std::string device_;
  std::optional<Mount> mount_;
};

}  // namespace oncelog::tools::bench
