// Adds the owner's permissions, and takes them away again.
#include "tools/torture/crash_test/trace/owner_access.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "storage/io/os_error.h"

namespace oncelog::crash_test {
namespace {

/// A slash and a dot would need the permission to search the directory.
std::string path_below(const std::string& directory, const std::string& path) {
  return path == "." ? directory : directory + '/' + path;
}

}  // namespace

UniqueFd open_as_owner(const std::string& path) {
  UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.valid() || errno != EACCES) return file;
  // `path` may be the descriptor of another process, which can close it or die at any time.
  const UniqueFd handle(::open(path.c_str(), O_PATH | O_CLOEXEC));
  struct stat status {};
  if (!handle.valid() || ::fstat(handle.get(), &status) != 0) return file;
  const std::string link = "/proc/self/fd/" + std::to_string(handle.get());
  if (::chmod(link.c_str(), (status.st_mode & ALLPERMS) | S_IRUSR) != 0) return file;
  UniqueFd unlocked(::open(link.c_str(), O_RDONLY | O_CLOEXEC));
  if (::chmod(link.c_str(), status.st_mode & ALLPERMS) != 0) return file;
  return unlocked;
}

UnlockedDirectory::UnlockedDirectory(std::string directory) : directory_(std::move(directory)) {
  status_ = add_entry(".");
  // Only now, so that each hard link was listed with the file's own mode.
  for (const auto& [path, status] : entries_) {
    if (S_ISREG(status.st_mode)) unlock(path, S_IRUSR);
    if (path != ".") paths_.push_back(path);
  }
}

UnlockedDirectory::~UnlockedDirectory() {
  // This fails for the entries that were removed meanwhile.
  for (const std::string& path : unlocked_)
    ::chmod(path_below(directory_, path).c_str(), find(path)->st_mode & ALLPERMS);
}

const struct stat* UnlockedDirectory::find(const std::string& path) const {
  const auto entry = entries_.find(path);
  return entry == entries_.end() ? nullptr : &entry->second;
}

Status UnlockedDirectory::lock_copy(const std::string& copy) const {
  for (const std::string& path : unlocked_) {
    const std::string real = path_below(copy, path);
    if (::chmod(real.c_str(), find(path)->st_mode & ALLPERMS) != 0)
      return os_error(errno, "cannot set the mode", real);
  }
  return {};
}

Status UnlockedDirectory::add_entry(const std::string& path) {
  const std::string real = path_below(directory_, path);
  struct stat status {};
  if (::lstat(real.c_str(), &status) != 0)
    return errno == ENOENT && path != "." ? Status() : os_error(errno, "cannot list", real);
  if (S_ISSOCK(status.st_mode)) return {};
  entries_[path] = status;
  if (!S_ISDIR(status.st_mode)) return {};
  unlock(path, S_IRWXU);
  const std::string prefix = path == "." ? "" : path + '/';
  std::error_code error;
  for (std::filesystem::directory_iterator it(real, error), end; !error && it != end;
       it.increment(error))
    ONCELOG_TRY(add_entry(prefix + it->path().filename().string()));
  return error ? os_error(error.value(), "cannot list", real) : Status();
}

/// A failure is left to the access that needs the permissions, because most need only some.
void UnlockedDirectory::unlock(const std::string& path, mode_t permissions) {
  const mode_t mode = find(path)->st_mode & ALLPERMS;
  if ((mode & permissions) == permissions || ::geteuid() == 0) return;
  if (::chmod(path_below(directory_, path).c_str(), mode | permissions) == 0)
    unlocked_.push_front(path);
}

}  // namespace oncelog::crash_test
