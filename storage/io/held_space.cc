// Wrappers of fstat, FS_IOC_FIEMAP and fstatvfs.
#include "storage/io/held_space.h"

#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>

#include <linux/fiemap.h>
#include <linux/fs.h>

namespace oncelog {
namespace {

/// All zeros if the file has none from `position` on, or its file system does not report it.
fiemap_extent first_extent_from(int descriptor, decltype(fiemap::fm_start) position) {
  // `fiemap` ends in an array without a size, which C++ cannot initialize.
  constexpr decltype(fiemap::fm_length) kLength = FIEMAP_MAX_OFFSET;
  constexpr decltype(fiemap::fm_extent_count) kExtents = 1;
  alignas(fiemap) std::array<std::byte, sizeof(fiemap) + sizeof(fiemap_extent)> message{};
  std::memcpy(&message[offsetof(fiemap, fm_start)], &position, sizeof(position));
  std::memcpy(&message[offsetof(fiemap, fm_length)], &kLength, sizeof(kLength));
  std::memcpy(&message[offsetof(fiemap, fm_extent_count)], &kExtents, sizeof(kExtents));
  if (::ioctl(descriptor, FS_IOC_FIEMAP, message.data()) != 0) return {};
  fiemap_extent extent{};
  std::memcpy(&extent, &message[sizeof(fiemap)], sizeof(extent));
  return extent;
}

/// A copy shares a file from its start, so the first extent is enough.
bool is_first_extent_shared(int descriptor) {
  return (first_extent_from(descriptor, 0).fe_flags & FIEMAP_EXTENT_SHARED) != 0;
}

}  // namespace

std::optional<std::int64_t> exclusive_bytes(int descriptor) {
  struct ::stat found {};
  if (descriptor < 0 || ::fstat(descriptor, &found) != 0) return std::nullopt;
  if (found.st_nlink > 1 || is_first_extent_shared(descriptor)) return 0;
  return std::int64_t{found.st_blocks} * S_BLKSIZE;
}

std::optional<std::int64_t> free_inodes(int descriptor) {
  struct ::statvfs found {};
  if (descriptor < 0 || ::fstatvfs(descriptor, &found) != 0 || found.f_files == 0)
    return std::nullopt;
  return static_cast<std::int64_t>(std::min<std::uint64_t>(found.f_favail, INT32_MAX));
}

DeviceRange device_range_at(int descriptor, std::int64_t position) {
  const auto start = static_cast<std::uint64_t>(position);
  const fiemap_extent extent = first_extent_from(descriptor, start);
  if (start < extent.fe_logical || start - extent.fe_logical >= extent.fe_length) return {};
  const std::uint64_t skipped = start - extent.fe_logical;
  return {extent.fe_physical + skipped, static_cast<std::int64_t>(extent.fe_length - skipped)};
}

}  // namespace oncelog
