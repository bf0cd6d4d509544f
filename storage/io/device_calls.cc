// Thin wrappers of fstat, posix_fadvise, sync_file_range and fdatasync.
#include "storage/io/device_calls.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "storage/io/kernel_version.h"
#include "storage/io/path_guard.h"

namespace oncelog {

std::optional<DescriptorStat> stat_descriptor(int descriptor) {
  struct ::stat found {};
  if (descriptor < 0 || ::fstat(descriptor, &found) != 0) return std::nullopt;
  return DescriptorStat{found.st_dev, found.st_size};
}

bool honours_sync_flag(int descriptor) {
  if (descriptor < 0) return true;
  struct ::statfs found {};
  utsname kernel{};
  return ::fstatfs(descriptor, &found) == 0 && ::uname(&kernel) == 0 &&
         honours_sync_flag(static_cast<std::uint32_t>(found.f_type), kernel.release);
}

void start_reading(int descriptor, std::int64_t position, std::int64_t bytes) {
  constexpr std::int64_t kAdviceBytes = 128 << 10;  // the kernel ignores the rest of a large range
  for (std::int64_t done = 0; done < bytes; done += kAdviceBytes) {
    static_cast<void>(::posix_fadvise(descriptor, position + done,
                                      std::min(kAdviceBytes, bytes - done), POSIX_FADV_WILLNEED));
  }
}

UniqueFd open_separately(const std::string& path) {
  Result<UniqueFd> opened = PathGuard().open(path, O_RDONLY | O_NOCTTY);
  return opened.ok() ? std::move(opened).value() : UniqueFd();
}

bool write_back_and_wait(int descriptor, std::int64_t position, std::int64_t bytes) {
  // Only all three flags mark the requests as awaited. The kernel throttles other writeback sooner.
  constexpr unsigned kWriteAndWait =
      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  return ::sync_file_range(descriptor, position, bytes, kWriteAndWait) == 0;
}

}  // namespace oncelog
