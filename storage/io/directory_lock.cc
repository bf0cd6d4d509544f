// Wrappers of flock, lstat and realpath.
#include "storage/io/directory_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "storage/io/os_error.h"
#include "storage/io/shortage.h"

namespace oncelog {

Result<std::optional<UniqueFd>> lock_directory(const std::string& path, const FileStat& expected) {
  UniqueFd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.valid()) {
    Error error = os_error(errno, "cannot open", path);
    if (is_shortage(error)) return error;
    return std::optional<UniqueFd>();
  }
  struct stat found {};
  if (::fstat(directory.get(), &found) != 0 || found.st_ino != expected.inode)
    return std::optional<UniqueFd>();
  if (::flock(directory.get(), LOCK_EX | LOCK_NB) == 0) return std::optional(std::move(directory));
  if (errno == EWOULDBLOCK) return make_error(ErrorCode::kLocked, "locked").at(path);
  return std::optional<UniqueFd>();
}

std::optional<std::string> link_target(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_symlink(path, error)) return std::nullopt;
  const std::filesystem::path target = std::filesystem::canonical(path, error);
  return error ? std::nullopt : std::optional(target.string());
}

}  // namespace oncelog
