// Sets a file's attributes through a descriptor, so that a link cannot redirect the change.
#include "tools/common/partition/file_attributes.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "storage/io/path_guard.h"

namespace oncelog::tools {

Status restore_attributes(const std::string& path, const struct stat& original) {
  constexpr const char* kWhat = "cannot restore the owner and mode";
  const Result<UniqueFd> file =
      PathGuard().open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK, 0, kWhat);
  if (!file.ok()) return file.error().code == ErrorCode::kNotFound ? Status() : file.status();
  const int fd = file->get();
  const std::array times{original.st_atim, original.st_mtim};
  const uid_t owner = ::geteuid() == 0 ? original.st_uid : ::geteuid();
  const mode_t mode = original.st_mode & (S_ISDIR(original.st_mode) ? 07777U : 0777U);
  const bool restored = ::futimens(fd, times.data()) == 0 && ::fchmod(fd, mode) == 0 &&
                        ::fchown(fd, owner, original.st_gid) == 0;
  const int failure = errno;
  if (restored || (failure == EPERM && ::geteuid() != 0)) return {};
  Error error = make_error(ErrorCode::kIo, kWhat).at(path);
  error.sys_errno = failure;
  return error;
}

}  // namespace oncelog::tools
