// The slow disk's server process and mounts.
#include "tools/bench/host/slow_disk.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <new>
#include <span>
#include <thread>
#include <utility>

#include "storage/io/huge_pages.h"
#include "storage/io/os_error.h"
#include "tools/common/child_process.h"
#include "tools/common/interrupt.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"
#include "tools/torture/disk/fuse_server.h"
#include "tools/torture/disk/loop_device.h"
#include "tools/torture/disk/packet.h"
#include "tools/torture/disk/protocol.h"
#include "tools/torture/disk/sandbox.h"

namespace oncelog::tools::bench {

namespace rig = torture::disk;

struct SlowDisk::Control {
  std::atomic<std::int64_t> delay_us{0};
  std::atomic<std::int64_t> flushes{0};
};

/// The disk's contents. All pages are touched at the start, so that writes take no page faults.
class SlowDisk::Memory final : public rig::ServedDisks {
 public:
  Memory(std::size_t bytes, Control& control) : memory_(bytes), control_(control) {
    std::memset(memory_.bytes().data(), 0, bytes);
  }

  std::uint64_t size_bytes() const override { return memory_.bytes().size(); }
  std::size_t read(rig::Which /*which*/, std::uint64_t offset, std::span<std::byte> into) override {
    const std::span<std::byte> stored = range(offset, into.size());
    std::copy(stored.begin(), stored.end(), into.begin());
    return stored.size();
  }
  std::size_t write(rig::Which /*which*/, std::uint64_t offset,
                    std::span<const std::byte> from) override {
    const std::span<std::byte> stored = range(offset, from.size());
    std::copy_n(from.begin(), stored.size(), stored.begin());
    return stored.size();
  }
  void flush(rig::Which /*which*/) override {
    std::this_thread::sleep_for(std::chrono::microseconds(control_.delay_us.load()));
    ++control_.flushes;
  }

 private:
  std::span<std::byte> range(std::uint64_t offset, std::size_t bytes) const {
    const std::span<std::byte> rest = memory_.bytes().subspan(std::min(offset, size_bytes()));
    return rest.first(std::min(bytes, rest.size()));
  }

  ReadMemory memory_;
  Control& control_;
};

namespace {

constexpr auto kSlowFileSystem = rig::FileSystemKind::kExt4;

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

Status check_slow_disk_size(std::int64_t size_mib) {
  const std::int64_t memory_mib = (::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE)) >> 20;
  if (size_mib <= memory_mib / 2) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    text("a slow disk of {} MiB needs more than half of the {} MiB of memory",
                         size_mib, memory_mib));
}

}  // namespace

Status SlowDisk::check_support() {
  std::optional<std::string> reason = rig::why_no_disks();
  if (!reason) reason = rig::why_unavailable(kSlowFileSystem);
  if (!reason) return {};
  return make_error(ErrorCode::kUnsupported, text("cannot set up a slow disk: {}", *reason));
}

Result<std::unique_ptr<SlowDisk>> SlowDisk::create(std::int64_t size_mib) {
  ONCELOG_TRY(check_slow_disk_size(size_mib));
  ONCELOG_TRY(check_support());
  std::unique_ptr<SlowDisk> disk(new SlowDisk);
  void* const shared =
      ::mmap(nullptr, sizeof(Control), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return os_error(errno, "cannot map shared memory", {});
  disk->control_ = new (shared) Control;
  ONCELOG_TRY_ASSIGN(TemporaryDirectory root, TemporaryDirectory::make("oncelog-slow-disk"));
  disk->root_ = std::filesystem::absolute(root.path());
  ONCELOG_TRY_ASSIGN(auto channel, rig::make_channel());
  ONCELOG_TRY(run_detached([&] {
    channel.first.reset();
    if (UniqueFd connection = rig::receive_descriptor(channel.second.get()); connection.valid()) {
      Memory memory(static_cast<std::size_t>(size_mib) << 20, *disk->control_);
      const auto unmounted = rig::serve_fuse(std::move(connection), memory);
      if (unmounted.ok()) unmounted->wait();
    }
    ::rmdir(disk->root_.c_str());
  }));
  root.keep();
  channel.second.reset();
  ONCELOG_TRY(disk->mount(channel.first.get()));
  return disk;
}

Status SlowDisk::mount(int server_channel) {
  ONCELOG_TRY(rig::enter_private_mounts(root_));
  ONCELOG_TRY_ASSIGN(const std::string fuse, rig::make_directory(root_, "fuse"));
  ONCELOG_TRY_ASSIGN(UniqueFd connection, rig::mount_fuse(fuse));
  if (!rig::send_descriptor(server_channel, connection.get()))
    return os_error(errno, "the slow disk's server did not start", {});
  connection.reset();  // if the server dies, I/O must fail instead of hanging
  const std::string image = text("{}/{}", fuse, rig::kLiveName);
  const UniqueFd file(::open(image.c_str(), O_RDWR | O_CLOEXEC));
  if (!file.valid()) return os_error(errno, "cannot open the slow disk's image", image);
  ONCELOG_TRY(rig::make_file_system(kSlowFileSystem, image));
  // The mount keeps the device attached.
  ONCELOG_TRY_ASSIGN(const rig::LoopDevice device, rig::LoopDevice::attach(file, {}, root_));
  ONCELOG_TRY_ASSIGN(const std::string target, rig::make_directory(root_, "disk"));
  ONCELOG_TRY_ASSIGN(rig::Mount mounted, rig::Mount::mount(kSlowFileSystem, device.path(), target));
  mount_.emplace(std::move(mounted));
  return {};
}

SlowDisk::~SlowDisk() {
  if (control_ == nullptr) return;
  set_flush_delay({});
  mount_.reset();
  ::umount2(root_.c_str(), MNT_DETACH);
  ::rmdir(root_.c_str());
  ::munmap(control_, sizeof(Control));
}

void SlowDisk::set_flush_delay(std::chrono::microseconds delay) {
  control_->delay_us = delay.count();
}

std::int64_t SlowDisk::flushes() const {
  return control_->flushes;
}

}  // namespace oncelog::tools::bench
