// Lets the I/O interface choose the owner, and then narrows the mode.
#include "storage/internal/private_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <memory>

#include "storage/io/os_error.h"
#include "storage/io/path_guard.h"
#include "storage/io/permissions.h"

namespace oncelog {

// A user who opens the directory before the change gains nothing, because each lookup in it checks
// the current mode.
Status make_private_directory(FileSystem& files, const std::string& path) {
  ONCELOG_TRY(files.make_directory(path));
  if (!is_system_path(files, path)) return {};
  Status restricted = restrict_directory(path, 0770);
  // A repeated call would keep the mode of a directory that exists.
  if (!restricted.ok()) static_cast<void>(files.remove_directory(path));
  return restricted;
}

// After a chmod, a user who had opened the file before could still read it, so it is created again.
Status create_private_file(FileSystem& files, const std::string& path) {
  constexpr const char* kWhat = "cannot create a file with mode 0600";
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kCreate));
  if (file->native_handle() < 0) return {};
  if (!is_system_path(files, path)) return restrict_file(*file, 0);
  struct stat model {};
  if (::fstat(file->native_handle(), &model) != 0) return os_error(errno, kWhat, path);
  ONCELOG_TRY(files.unlink(path));
  ONCELOG_TRY_ASSIGN(const UniqueFd created,
                     PathGuard().open(path, O_WRONLY | O_CREAT | O_EXCL, 0600, kWhat));
  if (model.st_uid != ::geteuid() && ::fchown(created.get(), model.st_uid, model.st_gid) != 0 &&
      errno != EPERM)
    return os_error(errno, kWhat, path);
  return {};
}

}  // namespace oncelog
