// Leases, pieces and writeback.
#include "storage/io/disk_share.h"

#include <fcntl.h>

#include <cerrno>
#include <csignal>
#include <memory>

#include "storage/io/os_error.h"

namespace oncelog {

/// A write lease is given only to the one descriptor that there is.
std::optional<bool> is_open_elsewhere(const File& file) {
  const int descriptor = file.native_handle();
  if (descriptor < 0) return std::nullopt;
  // Who opens the file in the moment that we hold the lease has us told by a signal, and SIGIO
  // would end the process. This one is ignored unless somebody asks for it.
  if (::fcntl(descriptor, F_SETSIG, SIGURG) != 0) return std::nullopt;
  if (::fcntl(descriptor, F_SETLEASE, F_WRLCK) == 0) {
    static_cast<void>(::fcntl(descriptor, F_SETLEASE, F_UNLCK));
    return false;
  }
  if (errno == EAGAIN) return true;
  return std::nullopt;
}

Status remove_gently(FileSystem& files, const std::string& path) {
  const Result<FileStat> found = files.stat(path);
  if (found.ok() && found->size > kRemovalPieceBytes && found->link_count == 1) {
    const Result<std::shared_ptr<File>> file = files.open(path, OpenMode::kReadWrite);
    const bool is_ours = file.ok() && !is_open_elsewhere(**file).value_or(true);
    for (std::int64_t size = found->size; is_ours && size > kRemovalPieceBytes;) {
      size -= kRemovalPieceBytes;
      ONCELOG_TRY((*file)->truncate(size));
    }
  }
  Status removed = files.unlink(path);
  const bool is_gone = !removed.ok() && removed.error().code == ErrorCode::kNotFound;
  return is_gone ? Status{} : removed;
}

Status wait_for_writeback(const File& file, std::int64_t position, std::int64_t bytes) {
  const int descriptor = file.native_handle();
  if (descriptor < 0 || bytes == 0) return {};  // simulated; 0 would mean "to the end of the file"
  while (::sync_file_range(descriptor, position, bytes, SYNC_FILE_RANGE_WAIT_BEFORE) != 0) {
    if (errno == EINTR) continue;
    if (errno == EOPNOTSUPP || errno == ENOSYS) return {};  // then nothing was begun
    return as_sync_failure(os_error(errno, "writeback failed", file.path()));
  }
  return {};
}

}  // namespace oncelog
