// Keeps root from being led to another file by a user's symbolic link.
//
// Below a directory that another user can modify, root follows a link only if root owns the link,
// or the link's owner owns its target. Other users' paths are left to the kernel.
#pragma once

#include <fcntl.h>
#include <sys/types.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <utility>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog {

/// The arguments for a call such as `unlinkat`. The call must not follow a link at the last name.
struct PathAt {
  std::shared_ptr<const UniqueFd> start;  ///< null for the working directory
  std::string name;

  int directory() const { return start ? start->get() : AT_FDCWD; }
};

/// A refusal is kIo with EACCES, and its message names the link. Root may need descriptors
/// during a call, and so can also get EMFILE. `what` begins the message of an error.
///
/// THREADS  any thread; calls block.
class PathGuard {
 public:
  /// Resolves all of `path` but its last name.
  Result<PathAt> locate(const std::string& path, const char* what) const;
  /// As `locate` for each path. Two names in one directory share its descriptor.
  Result<std::pair<PathAt, PathAt>> locate_both(const std::string& first, const std::string& second,
                                                const char* what) const;
  /// As open(2) with O_CLOEXEC, retrying after EINTR.
  Result<UniqueFd> open(const std::string& path, int flags, mode_t mode = 0,
                        const char* what = "cannot open") const;

  /// False without a system call, unless the process was root when it created this object.
  bool is_active() const { return was_root_ && ::geteuid() == 0; }

 private:
  bool was_root_ = ::geteuid() == 0;
};

/// As openat(2) with O_CLOEXEC, retrying after EINTR. `path` and `what` are for the error.
Result<UniqueFd> open_at(const PathAt& at, int flags, mode_t mode, const std::string& path,
                         const char* what = "cannot open");

}  // namespace oncelog
