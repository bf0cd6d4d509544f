// Asks the kernel which parts of a file are in the page cache.
//
// THREADS  any thread.
#pragma once

#include <cstdint>
#include <optional>

namespace oncelog {

/// The cached pages that overlap a non-empty range, including those whose read is in flight. Empty
/// if the kernel cannot tell: before Linux 6.5, on overlayfs, and under a seccomp filter.
std::optional<std::int64_t> count_cached_pages(int fd, std::int64_t position, std::int64_t bytes);

enum class CacheProbe : std::uint8_t {
  kHit,
  kMiss,     ///< the read would have waited, or the thread read from the disk meanwhile
  kUnknown,  ///< it failed, or the file ends earlier
};

/// Reads a non-empty range with RWF_NOWAIT, which is safe under a seccomp filter, and can load the
/// missing pages. A cached page also gives kMiss if it is marked to start read-ahead, or if the
/// file system finds one of its locks taken.
CacheProbe probe_by_reading(int fd, std::int64_t position, std::int64_t bytes);

/// Whether the whole range can be read without waiting for the disk. False when in doubt.
bool is_range_resident(int fd, std::int64_t position, std::int64_t bytes);

/// Whether `is_range_resident` is always in doubt about this file: under a seccomp filter, on a
/// file system that refuses RWF_NOWAIT, such as overlayfs.
bool is_residency_unknown(int fd);

}  // namespace oncelog
