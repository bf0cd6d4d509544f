// Attaching loop devices.
#include "tools/common/disk/loop_device.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include <linux/loop.h>

#include "storage/io/os_error.h"

namespace oncelog::tools {
namespace {

constexpr unsigned kLoopMajor = 7;
constexpr const char* kControl = "/dev/loop-control";

Result<UniqueFd> open_device(int number, const std::string& nodes, std::string& path) {
  path = "/dev/loop" + std::to_string(number);
  UniqueFd device(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (device.valid()) return device;
  path = nodes + "/loop" + std::to_string(number);
  const dev_t id = ::makedev(kLoopMajor, static_cast<unsigned>(number));
  if (::mknod(path.c_str(), S_IFBLK | 0600, id) != 0 && errno != EEXIST)
    return os_error(errno, "cannot create a device node", path);
  device.reset(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!device.valid()) return os_error(errno, "cannot open", path);
  return device;
}

}  // namespace

Result<LoopDevice> LoopDevice::attach(const UniqueFd& file, const LoopOptions& options,
                                      const std::string& nodes) {
  constexpr int kTries = 64;  // somebody else may take the free one first
  const UniqueFd control(::open(kControl, O_RDWR | O_CLOEXEC));
  if (!control.valid()) return os_error(errno, "cannot open", kControl);
  std::string path;
  for (int i = 0; i < kTries; ++i) {
    const int number = ::ioctl(control.get(), LOOP_CTL_GET_FREE);
    if (number < 0) return os_error(errno, "no loop device is free", kControl);
    ONCELOG_TRY_ASSIGN(UniqueFd device, open_device(number, nodes, path));
    loop_config config{};
    config.fd = static_cast<__u32>(file.get());
    config.block_size = static_cast<__u32>(options.sector_bytes);
    config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
    if (options.cache == LoopCache::kNone) config.info.lo_flags |= LO_FLAGS_DIRECT_IO;
    if (::ioctl(device.get(), LOOP_CONFIGURE, &config) != 0) {
      if (errno == EBUSY) continue;
      return os_error(errno, "cannot configure a loop device", path);
    }
    loop_info64 info{};
    if (options.cache == LoopCache::kNone &&
        (::ioctl(device.get(), LOOP_GET_STATUS64, &info) != 0 ||
         (info.lo_flags & LO_FLAGS_DIRECT_IO) == 0))
      return os_error(EOPNOTSUPP, "the loop device does not support direct I/O", path);
    return LoopDevice(std::move(device), std::move(path));
  }
  return os_error(EBUSY, "other processes claimed every free loop device", kControl);
}

}  // namespace oncelog::tools
