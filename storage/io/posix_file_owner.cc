// Chooses and applies the owner and mode of new files.
#include "storage/io/posix_file_owner.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <optional>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"

namespace oncelog {
namespace {

struct Ownership {
  uid_t user = 0;
  gid_t group = 0;
  mode_t mode = 0;
  friend bool operator==(const Ownership&, const Ownership&) = default;
};

Ownership ownership_of(const struct stat& file) {
  return {file.st_uid, file.st_gid, file.st_mode & 0777U};
}

bool find_regular_file(int directory, const std::string& name, struct stat& found) {
  return ::fstatat(directory, name.c_str(), &found, AT_SYMLINK_NOFOLLOW) == 0 &&
         S_ISREG(found.st_mode);
}

/// Files that a broker rewrites are a better model than their directory, which on a container
/// volume often belongs to root.
std::optional<Ownership> ownership_for_new_file(const PathAt& at) {
  const std::size_t slash = at.name.rfind('/');
  const std::string directory = slash == std::string::npos ? "./" : at.name.substr(0, slash + 1);
  struct stat parent {};
  if (::fstatat(at.directory(), directory.c_str(), &parent, 0) != 0) return std::nullopt;
  if ((parent.st_mode & S_ISVTX) != 0) return std::nullopt;  // shared by all users, like /tmp
  for (const char* name :
       {"leader-epoch-checkpoint", "partition.metadata", "recovery-point-offset-checkpoint"}) {
    struct stat model {};
    if (!find_regular_file(at.directory(), directory + name, model)) continue;
    if (model.st_uid == 0 && parent.st_uid != 0) continue;  // left by another tool under sudo
    return Ownership{model.st_uid, model.st_gid, (model.st_mode & 0666U) | 0600U};
  }
  if (parent.st_uid == 0 || ::geteuid() != 0) return std::nullopt;
  return Ownership{parent.st_uid, parent.st_gid, (parent.st_mode & 0664U) | 0600U};
}

Status changed_or_forbidden(int result, const char* what, const std::string& path) {
  if (result == 0 || errno == EPERM || errno == EINVAL || errno == EOPNOTSUPP) return {};
  return os_error(errno, what, path);
}

Status set_ownership(int fd, Ownership wanted, const std::string& path) {
  struct stat now {};
  if (::fstat(fd, &now) != 0) return os_error(errno, "cannot stat", path);
  if (S_ISDIR(now.st_mode)) {
    wanted.mode |= ((wanted.mode & 0444U) >> 2U) | (now.st_mode & S_ISGID);
  } else if (now.st_nlink != 1) {
    return {};  // the change would affect the file's other names
  }
  if (ownership_of(now) == wanted) return {};
  // The group is set separately, because that needs no privilege.
  ONCELOG_TRY(
      changed_or_forbidden(::fchown(fd, now.st_uid, wanted.group), "cannot set the group", path));
  ONCELOG_TRY(changed_or_forbidden(::fchmod(fd, wanted.mode), "cannot set the mode", path));
  return changed_or_forbidden(::fchown(fd, wanted.user, wanted.group), "cannot set the owner",
                              path);
}

}  // namespace

Status inherit_from_directory(int fd, const PathAt& at, const std::string& path) {
  const std::optional<Ownership> wanted = ownership_for_new_file(at);
  return wanted ? set_ownership(fd, *wanted, path) : Status{};
}

Status inherit_from_replaced(const PathAt& from, const PathAt& to, const std::string& path) {
  struct stat source {};
  struct stat target {};
  if (!find_regular_file(to.directory(), to.name, target)) return {};
  if (!find_regular_file(from.directory(), from.name, source)) return {};
  if (ownership_of(source) == ownership_of(target)) return {};
  ONCELOG_TRY_ASSIGN(const UniqueFd fd, open_at(from, O_RDONLY | O_NOFOLLOW | O_NONBLOCK, 0, path));
  return set_ownership(fd.get(), ownership_of(target), path);
}

}  // namespace oncelog
