// Reads and narrows modes with stat and chmod.
#include "storage/io/permissions.h"

#include <sys/stat.h>

#include <cerrno>

#include "storage/io/os_error.h"
#include "storage/io/path_guard.h"

namespace oncelog {
namespace {

/// Keeps the special bits, such as a directory's set-group-ID.
mode_t restricted_mode(const struct stat& file, Permissions allowed) {
  const mode_t of_owner = S_ISDIR(file.st_mode) ? 0700U : 0600U;
  return (file.st_mode & (07700U | allowed)) | of_owner;
}

/// FAT and mounts with a forced owner refuse the change.
Status mode_change_status(int result, const std::string& path) {
  if (result == 0 || errno == EPERM || errno == EOPNOTSUPP || errno == ENOSYS) return {};
  return os_error(errno, "cannot set the mode", path);
}

Status restrict_descriptor(int fd, Permissions allowed, const std::string& path) {
  struct stat found {};
  if (::fstat(fd, &found) != 0) return os_error(errno, "cannot stat", path);
  const mode_t mode = restricted_mode(found, allowed);
  if (mode == (found.st_mode & 07777U)) return {};
  return mode_change_status(::fchmod(fd, mode), path);
}

}  // namespace

std::optional<Permissions> permissions_of(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0) return std::nullopt;
  return found.st_mode & 0777U;
}

bool is_system_path(FileSystem& files, const std::string& path) {
  const Result<FileStat> given = files.stat(path);
  struct stat found {};
  return given.ok() && ::stat(path.c_str(), &found) == 0 && found.st_dev == given->device &&
         found.st_ino == given->inode;
}

bool is_writable_by_owner(const File& file) {
  struct stat found {};
  return file.native_handle() < 0 || ::fstat(file.native_handle(), &found) != 0 ||
         (found.st_mode & 0600U) == 0600U;
}

Status restrict_file(const File& file, Permissions allowed) {
  return restrict_descriptor(file.native_handle(), allowed, file.path());
}

Status restrict_directory(const std::string& path, Permissions allowed) {
  // Other users may be unable to open the directory before the change.
  if (const PathGuard guard; guard.is_active()) {
    ONCELOG_TRY_ASSIGN(const UniqueFd fd, guard.open(path, O_RDONLY | O_DIRECTORY));
    return restrict_descriptor(fd.get(), allowed, path);
  }
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0) return os_error(errno, "cannot stat", path);
  const mode_t mode = restricted_mode(found, allowed);
  if (mode == (found.st_mode & 07777U)) return {};
  return mode_change_status(::chmod(path.c_str(), mode), path);
}

}  // namespace oncelog
