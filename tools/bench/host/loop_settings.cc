// Changes and restores the queue settings of a loop device in sysfs.
#include "tools/bench/host/loop_settings.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <fstream>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/bench/host/disk_model.h"
#include "tools/common/process/pass_descriptor.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

struct QueueSetting {
  std::string path;
  std::string value;
};

Status write_queue_setting(const QueueSetting& setting) {
  const UniqueFd file(::open(setting.path.c_str(), O_WRONLY | O_CLOEXEC));
  if (file.valid() && ::write(file.get(), setting.value.data(), setting.value.size()) >= 0)
    return {};
  const int cause = errno;
  return os_error(cause, text("cannot write \"{}\"", setting.value), setting.path);
}

/// Adds the old value of each setting to `previous` before it changes it.
Status change_queue_settings(const UniqueFd& device, std::vector<QueueSetting>& previous) {
  struct stat status {};
  if (::fstat(device.get(), &status) != 0)
    return os_error(errno, "cannot identify the loop device", {});
  const std::string queue =
      text("/sys/dev/block/{}:{}/queue", major(status.st_rdev), minor(status.st_rdev));
  for (const QueueSetting& wanted :
       {QueueSetting{queue + "/write_cache", "write through"},
        QueueSetting{queue + "/max_sectors_kb", text("{}", kBytesPerIo >> 10)}}) {
    std::ifstream file(wanted.path);
    std::string value;
    if (!std::getline(file, value))
      return make_error(ErrorCode::kIo, "cannot read the setting").at(wanted.path);
    previous.push_back({wanted.path, std::move(value)});
    ONCELOG_TRY(write_queue_setting(wanted));
  }
  return {};
}

/// A mounted device cannot be opened exclusively.
void wait_until_unmounted(const UniqueFd& device) {
  const std::string path = text("/proc/self/fd/{}", device.get());
  while (!UniqueFd(::open(path.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC)).valid() && errno == EBUSY)
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
}

}  // namespace

void keep_loop_settings(const Channel& channel) {
  const UniqueFd device = receive_descriptor(channel.descriptor());
  if (!device.valid()) return;
  std::vector<QueueSetting> previous;
  const Status changed = change_queue_settings(device, previous);
  channel.send(changed.ok() ? std::nullopt : std::optional(to_string(changed.error())));
  wait_until_unmounted(device);
  for (const QueueSetting& setting : previous)
    static_cast<void>(write_queue_setting(setting));  // no process is left to report to
}

Status disable_write_cache(const Channel& channel, const std::string& device) {
  const UniqueFd file(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) return os_error(errno, "cannot open the loop device", device);
  std::optional<std::string> failure = "the helper process has exited";
  if (send_descriptor(channel.descriptor(), file.get())) channel.receive(failure);
  if (!failure) return {};
  return make_error(ErrorCode::kIo,
                    text("cannot disable the write cache of {}: {}", device, *failure));
}

}  // namespace oncelog::tools::bench
