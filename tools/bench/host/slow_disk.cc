// The slow disk's server process and mounts.
#include "tools/bench/host/slow_disk.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <new>
#include <utility>

#include "storage/io/os_error.h"
#include "tools/bench/host/disk_server.h"
#include "tools/bench/host/loop_settings.h"
#include "tools/common/child_process.h"
#include "tools/common/disk/fuse_mount.h"
#include "tools/common/disk/loop_device.h"
#include "tools/common/disk/sandbox.h"
#include "tools/common/interrupt.h"
#include "tools/common/io_files.h"
#include "tools/common/process/channel.h"
#include "tools/common/process/pass_descriptor.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {

namespace {

/// Runs `serve` in a process that is neither a child nor in the caller's session. An interrupted
/// benchmark kills its children, but still needs the disk to remove its files and to unmount.
template <class Function>
Status run_detached(const Function& serve) {
  const Result<pid_t> child = start_child(ChildLifetime::kIndependent, [&] {
    for (const int number : kInterruptSignals)
      std::signal(number, SIG_IGN);
    // After a failure, the caller finds the server's channel closed.
    if (::setsid() < 0 || ::chdir("/") != 0) return 1;
    const Result<pid_t> server = start_child(ChildLifetime::kIndependent, [&] {
      serve();
      return 0;
    });
    return server.ok() ? 0 : 1;
  });
  if (!child.ok())
    return os_error(child.error().sys_errno, "cannot start the slow disk's server", {});
  wait_for_child(*child);
  return {};
}

/// Runs `serve` as `run_detached` does, with one end of a new channel. Returns the other end.
template <class Function>
Result<Channel> connect_to_detached(const Function& serve) {
  ONCELOG_TRY_ASSIGN(auto channel, Channel::make_pair());
  ONCELOG_TRY(run_detached([&] {
    channel.first = {};
    serve(channel.second);
  }));
  return std::move(channel.first);
}

std::int64_t machine_memory_mib() {
  return (::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE)) >> 20;
}

Status check_slow_disk_size(const SlowDiskOptions& options) {
  constexpr std::int64_t kXfsMibMin = 300;
  const std::int64_t size_mib = options.size_mib;
  if (options.file_system == FileSystemKind::kXfs && size_mib < kXfsMibMin) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("a slow disk of {} MiB is too small for XFS, which needs {} MiB",
                           size_mib, kXfsMibMin));
  }
  if (size_mib <= SlowDisk::size_mib_max()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    text("a slow disk of {} MiB needs more than half of the {} MiB of memory",
                         size_mib, machine_memory_mib()));
}

Status check_slow_disk_support(const SlowDiskOptions& options) {
  std::optional<std::string> reason = why_no_disks();
  if (!reason) reason = why_unavailable(options.file_system);
  if (!reason && !options.volatile_cache && ::access("/sys/block", W_OK) != 0)
    reason = "/sys is read-only, so the write cache cannot be disabled";
  if (!reason) return {};
  return make_error(ErrorCode::kUnsupported, text("cannot set up a slow disk: {}", *reason));
}

}  // namespace

Status SlowDisk::check_support() {
  return check_slow_disk_support({});
}

Status SlowDisk::check_support_without_cache() {
  return check_slow_disk_support({.volatile_cache = false});
}

std::int64_t SlowDisk::size_mib_max() {
  return machine_memory_mib() / 2;
}

Result<std::unique_ptr<SlowDisk>> SlowDisk::create(const SlowDiskOptions& options) {
  ONCELOG_TRY(check_slow_disk_size(options));
  ONCELOG_TRY(check_slow_disk_support(options));
  std::unique_ptr<SlowDisk> disk(new SlowDisk);
  constexpr int kAccess = PROT_READ | PROT_WRITE;
  void* const shared =
      ::mmap(nullptr, sizeof(DiskControl), kAccess, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return os_error(errno, "cannot map shared memory", {});
  disk->control_ = new (shared) DiskControl;
  ONCELOG_TRY_ASSIGN(TemporaryDirectory root, TemporaryDirectory::make("oncelog-slow-disk"));
  disk->root_ = std::filesystem::absolute(root.path());
  Channel settings_channel;
  if (!options.volatile_cache) {
    ONCELOG_TRY_ASSIGN(settings_channel, connect_to_detached(keep_loop_settings));
  }
  const auto serve = [&](const Channel& channel) {
    settings_channel = {};
    if (UniqueFd connection = receive_descriptor(channel.descriptor()); connection.valid()) {
      serve_disk(std::move(connection), static_cast<std::size_t>(options.size_mib) << 20,
                 options.limits, *disk->control_);
    }
    ::rmdir(disk->root_.c_str());
  };
  ONCELOG_TRY_ASSIGN(const Channel server_channel, connect_to_detached(serve));
  root.keep();
  ONCELOG_TRY_ASSIGN(const std::string device,
                     disk->mount(options.file_system, server_channel.descriptor()));
  if (!options.volatile_cache) ONCELOG_TRY(disable_write_cache(settings_channel, device));
  return disk;
}

Result<std::string> SlowDisk::mount(FileSystemKind file_system, int server_channel) {
  ONCELOG_TRY(enter_private_mounts(root_));
  ONCELOG_TRY_ASSIGN(const std::string fuse, make_directory(root_, "fuse"));
  ONCELOG_TRY_ASSIGN(UniqueFd connection, mount_fuse(fuse));
  if (!send_descriptor(server_channel, connection.get()))
    return os_error(errno, "the slow disk's server did not start", {});
  connection.reset();  // if the server dies, I/O must fail instead of hanging
  const std::string image = fuse + "/image";
  const UniqueFd file(::open(image.c_str(), O_RDWR | O_CLOEXEC));
  if (!file.valid()) return os_error(errno, "cannot open the slow disk's image", image);
  ONCELOG_TRY(make_file_system(file_system, image));
  // The mount keeps the device attached.
  ONCELOG_TRY_ASSIGN(const LoopDevice device, LoopDevice::attach(file, {}, root_));
  ONCELOG_TRY_ASSIGN(const std::string target, make_directory(root_, "disk"));
  ONCELOG_TRY_ASSIGN(Mount mounted, Mount::mount(file_system, device.path(), target));
  mount_.emplace(std::move(mounted));
  device_ = device.path();
  return device.path();
}

SlowDisk::~SlowDisk() {
  if (control_ == nullptr) return;
  set_limited(false);
  set_flush_delay({});
  mount_.reset();
  ::umount2(root_.c_str(), MNT_DETACH);
  ::rmdir(root_.c_str());
  ::munmap(control_, sizeof(DiskControl));
}

Status SlowDisk::lose_power() const {
  constexpr auto kShutDown = _IOR('X', 125, std::uint32_t);  // of ext4 and XFS
  std::uint32_t without_flush = 2;
  const UniqueFd root(::open(directory().c_str(), O_RDONLY | O_CLOEXEC));
  if (root.valid() && ::ioctl(root.get(), kShutDown, &without_flush) == 0) return {};
  return os_error(errno, "cannot shut the file system down", directory());
}

Status SlowDisk::remount(FileSystemKind file_system) {
  const UniqueFd device(::open(device_.c_str(), O_RDONLY | O_CLOEXEC));  // keeps it attached
  if (!device.valid()) return os_error(errno, "cannot open", device_);
  if (mount_) ONCELOG_TRY(mount_->unmount());
  ONCELOG_TRY_ASSIGN(Mount mounted, Mount::mount(file_system, device_, directory()));
  mount_.emplace(std::move(mounted));
  // Replaying the file system's own journal has cached its metadata.
  if (::ioctl(device.get(), BLKFLSBUF, 0) == 0) return {};
  return os_error(errno, "cannot drop the device's cache", device_);
}

void SlowDisk::set_limited(bool limited) {
  control_->limited = limited;
}

void SlowDisk::set_flush_delay(std::chrono::microseconds delay) {
  control_->flush_us = delay.count();
}

std::int64_t SlowDisk::flushes() const {
  return control_->flushes;
}

}  // namespace oncelog::tools::bench
