// Parses the kernel release.
#include "storage/io/kernel_version.h"

#include <sys/utsname.h>

#include <charconv>
#include <utility>

#include <linux/magic.h>

namespace oncelog {
namespace {

bool is_release_at_least(std::string_view release, std::pair<int, int> first) noexcept {
  const char* const end = release.data() + release.size();
  std::pair version{0, 0};  // from_chars leaves a number unchanged on failure
  const char* const dot = std::from_chars(release.data(), end, version.first).ptr;
  if (dot == end || *dot != '.') return false;
  std::from_chars(dot + 1, end, version.second);
  return version >= first;
}

}  // namespace

bool syncfs_reports_errors(std::string_view release) noexcept {
  return is_release_at_least(release, {5, 17});
}

bool syncfs_reports_errors() noexcept {
  utsname kernel{};
  return ::uname(&kernel) == 0 && syncfs_reports_errors(kernel.release);
}

bool honours_sync_flag(std::uint32_t file_system, std::string_view release) noexcept {
  if (file_system == BTRFS_SUPER_MAGIC || file_system == OVERLAYFS_SUPER_MAGIC)
    return is_release_at_least(release, {6, 1});
  return file_system == EXT4_SUPER_MAGIC || file_system == XFS_SUPER_MAGIC ||
         file_system == F2FS_SUPER_MAGIC || file_system == TMPFS_MAGIC;
}

}  // namespace oncelog
