// Gradual removal, page eviction and writeback.
#include "storage/io/disk_share.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <memory>

#include "storage/io/os_error.h"
#include "storage/io/page_cache.h"

namespace oncelog {
namespace {

/// A write lease is granted only to a file's sole descriptor. A refusal proves nothing: NFS refuses
/// every lease unless it holds a delegation.
bool is_sole_descriptor(const File& file) {
  const int descriptor = file.native_handle();
  if (descriptor < 0) return false;
  // An open during the lease sends a signal. SIGIO would end the process; SIGURG is ignored.
  if (::fcntl(descriptor, F_SETSIG, SIGURG) != 0) return false;
  if (::fcntl(descriptor, F_SETLEASE, F_WRLCK) != 0) return false;
  static_cast<void>(::fcntl(descriptor, F_SETLEASE, F_UNLCK));
  return true;
}

/// Returns the freed bytes, or 0 if the file must not be shrunk.
Result<std::int64_t> shrink_by_piece(FileSystem& files, const std::string& path) {
  const Result<std::shared_ptr<File>> file = files.open(path, OpenMode::kReadWrite);
  if (!file.ok() || !is_sole_descriptor(**file)) return std::int64_t{0};
  // After the lease, because a backup that had the file open may have linked it meanwhile.
  const Result<FileStat> stat = (*file)->stat();
  const std::int64_t piece = removal_piece_bytes();
  if (!stat.ok() || stat->link_count != 1 || stat->size <= piece) return std::int64_t{0};
  const std::int64_t size = (stat->size - 1) / piece * piece;
  ONCELOG_TRY((*file)->truncate(size));
  return stat->size - size;
}

/// Waits until the page at `position` is cached.
Status load_page(File& file, std::int64_t position) {
  std::byte discarded{};
  return file.read_at(position, {&discarded, 1}).status();
}

/// The kernel keeps the folios that are dirty or lent.
void advise_eviction(int descriptor, std::int64_t position) {
  const std::int64_t piece = removal_piece_bytes();
  static_cast<void>(
      ::posix_fadvise(descriptor, position / piece * piece, piece, POSIX_FADV_DONTNEED));
}

/// `evict_page` without cachestat. A miss alone does not show that the page was evicted:
/// * A page with the read-ahead mark misses: the read loads its neighbours, or some kernels refuse
///   it. The mark is the same bit as PG_reclaim, which an attempt to evict a page sets if that is
///   dirty or under writeback. So this syncs first, and a blocking read then clears the mark.
/// * The file system or a filter may refuse every such read. So it must hit before the eviction.
/// * A lock or an unrelated page fault can cause a single miss. So it takes two, with a hit
/// between.
///
/// The page that the probe itself loads is a new one, which no socket has.
Result<bool> evict_and_probe(File& file, std::int64_t position) {
  const int descriptor = file.native_handle();
  ONCELOG_TRY(file.sync());
  for (int misses = 0; misses < 2; ++misses) {
    ONCELOG_TRY(load_page(file, position));
    if (probe_by_reading(descriptor, position, 1) != CacheProbe::kHit) return false;
    advise_eviction(descriptor, position);
    if (probe_by_reading(descriptor, position, 1) != CacheProbe::kMiss) return false;
  }
  return true;
}

}  // namespace

std::int64_t removal_piece_bytes() {
  constexpr std::int64_t kPageTableEntryBytes = 8;
  // A folio is at most a huge page, which is the memory that one page of table entries maps.
  const std::int64_t page_bytes = std::max<std::int64_t>(::sysconf(_SC_PAGESIZE), 4096);
  return page_bytes / kPageTableEntryBytes * page_bytes;
}

Result<RemovedPiece> remove_piece(FileSystem& files, const std::string& path) {
  const Result<FileStat> found = files.stat(path);
  const std::int64_t bytes = found.ok() && found->link_count == 1 ? found->size : 0;
  if (bytes > removal_piece_bytes()) {
    ONCELOG_TRY_ASSIGN(const std::int64_t freed, shrink_by_piece(files, path));
    if (freed > 0) return RemovedPiece{freed, false};
  }
  const Status unlinked = files.unlink(path);
  if (!unlinked.ok() && unlinked.error().code != ErrorCode::kNotFound) return unlinked.error();
  return RemovedPiece{bytes, true};
}

Status remove_throttled(FileSystem& files, const std::string& path) {
  while (true) {
    ONCELOG_TRY_ASSIGN(const RemovedPiece piece, remove_piece(files, path));
    if (piece.is_unlinked) return {};
  }
}

Result<bool> evict_page(File& file, std::int64_t position) {
  const int descriptor = file.native_handle();
  if (descriptor < 0) return true;  // `sendfile` needs a descriptor
  ONCELOG_TRY(load_page(file, position));
  if (!count_cached_pages(descriptor, position, 1)) return evict_and_probe(file, position);
  // A file system that keeps its pages elsewhere reports even one that was just read as uncached.
  ONCELOG_TRY_ASSIGN(const bool is_reported, file.is_cached(position, 1));
  if (!is_reported) return false;
  for (const bool syncs : {false, true}) {
    if (syncs) ONCELOG_TRY(file.sync());  // dirty pages are not evicted
    advise_eviction(descriptor, position);
    ONCELOG_TRY_ASSIGN(const bool is_cached, file.is_cached(position, 1));
    if (!is_cached) return true;
  }
  return false;
}

Status wait_for_writeback(const File& file, std::int64_t position, std::int64_t bytes) {
  const int descriptor = file.native_handle();
  if (descriptor < 0 || bytes == 0) return {};  // simulated; 0 would mean "to the end of the file"
  while (::sync_file_range(descriptor, position, bytes, SYNC_FILE_RANGE_WAIT_BEFORE) != 0) {
    if (errno == EINTR) continue;
    if (errno == EOPNOTSUPP || errno == ENOSYS) return {};  // then no writeback was started
    return as_sync_failure(os_error(errno, "writeback failed", file.path()));
  }
  return {};
}

}  // namespace oncelog
