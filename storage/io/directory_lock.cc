// Wrappers of flock, lstat and realpath.
#include "storage/io/directory_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "storage/io/path_guard.h"
#include "storage/io/shortage.h"

namespace oncelog {

Result<std::optional<UniqueFd>> lock_directory(const std::string& path, const FileStat& expected) {
  Result<UniqueFd> opened = PathGuard().open(path, O_RDONLY | O_DIRECTORY);
  if (!opened.ok()) {
    if (is_shortage(opened.error())) return opened.error();
    return std::optional<UniqueFd>();
  }
  UniqueFd directory = std::move(opened).value();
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
