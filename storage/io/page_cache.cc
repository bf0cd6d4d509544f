// Uses mincore and cachestat where they are safe to call, and otherwise reads that may not wait.
#include "storage/io/page_cache.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>

#include <linux/magic.h>

namespace oncelog {
namespace {

std::int64_t page_bytes() {
  static const std::int64_t bytes = ::sysconf(_SC_PAGESIZE);
  return bytes;
}

/// A seccomp filter may end the process at a call of mincore or cachestat. systemd's
/// @system-service allows neither.
bool has_seccomp_filter() {
  return ::prctl(PR_GET_SECCOMP) > 0;
}

/// Unlike cachestat, mincore does not count pages whose read is in flight, and works on overlayfs.
bool is_in_core(int fd, std::int64_t position, std::int64_t bytes) {
  std::array<unsigned char, 1024> pages{};
  const std::int64_t step = std::ssize(pages) * page_bytes();
  for (std::int64_t at = position - position % page_bytes(); at < position + bytes; at += step) {
    const std::int64_t length = std::min(step, position + bytes - at);
    const auto size = static_cast<std::size_t>(length);
    void* const mapping = ::mmap(nullptr, size, PROT_NONE, MAP_SHARED, fd, at);
    if (mapping == MAP_FAILED) return false;
    const bool is_known = ::mincore(mapping, size, pages.data()) == 0;
    ::munmap(mapping, size);
    if (!is_known ||
        std::any_of(pages.begin(), pages.begin() + (length + page_bytes() - 1) / page_bytes(),
                    [](unsigned char page) { return (page & 1) == 0; }))
      return false;
  }
  return true;
}

long blocks_read_by_thread() {
  struct rusage usage {};
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-union-access): glibc declares the field in a union
  return ::getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_inblock : -1;
}

/// RWF_NOWAIT starts read-ahead for missing pages, and a fast disk can deliver them before the call
/// returns. The thread's count of blocks read reveals that.
CacheProbe read_without_disk(int fd, std::int64_t position, std::int64_t bytes) {
  std::array<std::byte, 4096> discarded{};
  std::array<iovec, 256> parts{};
  parts.fill({discarded.data(), discarded.size()});
  const long blocks = blocks_read_by_thread();
  for (const std::int64_t end = position + bytes; position < end;) {
    const std::int64_t whole =
        std::min((end - position) / std::ssize(discarded), std::ssize(parts));
    if (whole == 0) parts.front().iov_len = static_cast<std::size_t>(end - position);
    const ssize_t got =
        ::preadv2(fd, parts.data(), std::max(static_cast<int>(whole), 1), position, RWF_NOWAIT);
    if (got <= 0) return got < 0 && errno == EAGAIN ? CacheProbe::kMiss : CacheProbe::kUnknown;
    position += got;
  }
  const long blocks_after = blocks_read_by_thread();
  if (blocks < 0 || blocks_after < 0) return CacheProbe::kUnknown;
  return blocks_after == blocks ? CacheProbe::kHit : CacheProbe::kMiss;
}

}  // namespace

/// A miss loads pages without the scheduler. With the kernel's read-ahead off, and a long range's
/// last byte first, those are few.
CacheProbe probe_by_reading(int fd, std::int64_t position, std::int64_t bytes) {
  constexpr std::int64_t kShortBytesMax = 32 << 10;
  static_cast<void>(::posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM));
  CacheProbe found =
      bytes <= kShortBytesMax ? CacheProbe::kHit : read_without_disk(fd, position + bytes - 1, 1);
  if (found == CacheProbe::kHit) found = read_without_disk(fd, position, bytes);
  static_cast<void>(::posix_fadvise(fd, 0, 0, POSIX_FADV_NORMAL));
  return found;
}

std::optional<std::int64_t> count_cached_pages(int fd, std::int64_t position, std::int64_t bytes) {
  if (has_seccomp_filter()) return std::nullopt;
  constexpr long kCachestat = 451;  // the system headers may be older
  const std::array<std::uint64_t, 2> range{static_cast<std::uint64_t>(position),
                                           static_cast<std::uint64_t>(bytes)};
  std::array<std::int64_t, 5> pages{};  // cached, dirty, writeback, evicted, recently evicted
  if (::syscall(kCachestat, fd, range.data(), pages.data(), 0U) != 0) return std::nullopt;
  if (pages[0] > 0) return pages[0];
  // The pages of an overlayfs file belong to the file below it, and are not counted.
  struct statfs mount {};
  if (::fstatfs(fd, &mount) != 0 || mount.f_type == OVERLAYFS_SUPER_MAGIC) return std::nullopt;
  return 0;
}

bool is_range_resident(int fd, std::int64_t position, std::int64_t bytes) {
  if (bytes <= 0) return true;
  return has_seccomp_filter() ? probe_by_reading(fd, position, bytes) == CacheProbe::kHit
                              : is_in_core(fd, position, bytes);
}

bool is_residency_unknown(int fd) {
  constexpr std::int64_t kPastTheEnd = std::int64_t{1} << 62;  // starts no read-ahead
  std::byte unused{};
  const iovec part{&unused, 1};
  return has_seccomp_filter() && ::preadv2(fd, &part, 1, kPastTheEnd, RWF_NOWAIT) < 0 &&
         errno == EOPNOTSUPP;
}

}  // namespace oncelog
