// Resolves a path one name at a time, as the kernel does, and checks each link on the way.
//
// While only root can replace the names so far, they are kept as text, so root's own directories
// need no descriptor. From the first name that another user can replace, each directory and link is
// held by a descriptor, so that the entry that was checked is also the one that is used.
//
// A path without links is opened with one `openat2`, where that call is available. Otherwise, and
// for calls such as `rename`, the walk takes one system call for each of root's directories, and
// two for each directory below another user's.
//
// Switching to the service's user with `setfsuid` would make the host program undumpable, and would
// fail below a parent that only root can enter.
#include "storage/io/path_guard.h"

#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include <linux/magic.h>

#include "storage/io/os_error.h"

namespace oncelog {
namespace {

/// Whether only root can replace `entry`. An ACL that lets a user write shows in the group's bits.
bool is_protected_entry(const struct stat& directory, const struct stat& entry) {
  if (directory.st_uid != 0) return false;
  return (directory.st_mode & (S_IWGRP | S_IWOTH)) == 0 ||
         ((directory.st_mode & S_ISVTX) != 0 && entry.st_uid == 0);
}

/// The text of a link such as /proc/PID/root or /proc/self/fd/0 is not the path of its target.
bool is_link_in_proc(const UniqueFd& link) {
  struct statfs found {};
  return ::fstatfs(link.get(), &found) == 0 && found.f_type == PROC_SUPER_MAGIC;
}

/// In an ordinary user's namespace, the machine's root appears under the overflow uid, like every
/// user that is not mapped. It owns /proc/self, which shows 0 if this process is that root.
bool is_root_owner(uid_t owner) {
  struct stat self {};
  return owner == 0 || (::lstat("/proc/self", &self) == 0 && self.st_uid == owner);
}

/// Resolves one path.
class PathWalk {
 public:
  enum class LastName : std::uint8_t { kKeep, kFollow, kFollowOrCreate };

  PathWalk(const std::string& path, const char* what, LastName last)
      : path_(path), what_(what), last_(last) {}

  Result<PathAt> run() {
    std::string_view text = path_;
    if (text.empty()) return failure(ENOENT);
    while (last_ == LastName::kKeep && text.size() > 1 && text.ends_with('/'))
      text.remove_suffix(1);
    if (text.front() != '/' && ::stat(".", &directory_) != 0) return failure(errno);
    ONCELOG_TRY(add_names(text));
    for (;;) {
      const std::string name = std::move(names_.back());
      names_.pop_back();
      ONCELOG_TRY_ASSIGN(const bool is_done, step(name));
      if (is_done) return PathAt{std::move(start_), prefix_ + name};
    }
  }

  /// Whether the result is a link that the kernel has to follow.
  bool ends_in_proc() const { return ends_in_proc_; }

 private:
  struct Entry {
    struct stat found {};
    UniqueFd held;  // of a link, and of a directory that another user can replace
  };

  /// A link of another user, whose target has not been reached yet.
  struct UserLink {
    std::string path;
    uid_t owner = 0;
    std::size_t names_left = 0;  // at the target
  };

  Error failure(int number) const { return os_error(number, what_, path_); }

  Error refusal(const UserLink& link) const {
    return os_error(EACCES,
                    std::string(what_) + ": root does not follow the symbolic link " + link.path +
                        ", because its owner, user " + std::to_string(link.owner) +
                        ", does not own its target; run as that user, or give a link that you "
                        "trust to root with chown -h",
                    path_);
  }

  int start() const { return start_ ? start_->get() : AT_FDCWD; }

  /// Puts the names in `text` before the remaining ones. A final slash counts as "/.".
  Status add_names(std::string_view text) {
    if (text.starts_with('/')) {
      start_.reset();
      shown_ = prefix_ = "/";
      if (::stat("/", &directory_) != 0) return failure(errno);
    }
    if (text.empty() || text.ends_with('/')) names_.emplace_back(".");
    while (!text.empty()) {
      const std::size_t begin = text.rfind('/') + 1;
      if (begin < text.size()) names_.emplace_back(text.substr(begin));
      text = text.substr(0, begin == 0 ? 0 : begin - 1);
    }
    return {};
  }

  /// Returns true if the path ends at `name`.
  Result<bool> step(const std::string& name) {
    const bool is_last = names_.empty();
    if (is_last && last_ == LastName::kKeep) return true;
    Result<Entry> entry = look_up(name);
    if (!entry.ok()) {
      const bool creates =
          is_last && last_ == LastName::kFollowOrCreate && entry.error().sys_errno == ENOENT;
      if (!creates) return entry.error();
      return user_links_.empty() ? Result<bool>(true) : refusal(user_links_.back());
    }
    if (S_ISLNK(entry->found.st_mode)) return follow(name, std::move(entry).value());
    for (; !user_links_.empty() && user_links_.back().names_left == names_.size();
         user_links_.pop_back()) {
      if (user_links_.back().owner != entry->found.st_uid) return refusal(user_links_.back());
    }
    if (!is_last) ONCELOG_TRY(enter(name, std::move(entry).value()));
    return is_last;
  }

  Result<Entry> look_up(const std::string& name) {
    if (is_exposed_ && !names_.empty() && user_links_.empty()) {
      // The owner of this directory decides nothing, and the open fails for a link.
      Entry entry;
      entry.found.st_mode = S_IFDIR;
      entry.held.reset(::openat(start(), (prefix_ + name).c_str(),
                                O_PATH | O_NOFOLLOW | O_DIRECTORY | O_CLOEXEC));
      if (entry.held.valid()) return entry;
    }
    struct stat found {};
    if (::fstatat(start(), (prefix_ + name).c_str(), &found, AT_SYMLINK_NOFOLLOW) != 0)
      return failure(errno);
    is_exposed_ = is_exposed_ || !is_protected_entry(directory_, found);
    if (S_ISLNK(found.st_mode)) return hold(name, O_NOFOLLOW);
    // Without O_DIRECTORY, the open would not trigger an automount.
    if (is_exposed_ && !names_.empty()) return hold(name, O_NOFOLLOW | O_DIRECTORY);
    return Entry{found, UniqueFd()};
  }

  Result<Entry> hold(const std::string& name, int flags) const {
    Entry entry;
    entry.held.reset(::openat(start(), (prefix_ + name).c_str(), flags | O_PATH | O_CLOEXEC));
    if (!entry.held.valid() || ::fstat(entry.held.get(), &entry.found) != 0) return failure(errno);
    return entry;
  }

  Status enter(const std::string& name, Entry entry) {
    if (!S_ISDIR(entry.found.st_mode)) return failure(ENOTDIR);
    directory_ = entry.found;
    shown_ += name + '/';
    prefix_ = entry.held.valid() ? std::string() : prefix_ + name + '/';
    if (entry.held.valid()) start_ = std::make_shared<const UniqueFd>(std::move(entry.held));
    return {};
  }

  Result<bool> follow(const std::string& name, Entry link) {
    constexpr int kLinksMax = 40;  // as in the kernel
    if (++links_ > kLinksMax) return failure(ELOOP);
    if (is_link_in_proc(link.held)) {
      link.held.reset();
      return follow_in_proc(name);
    }
    std::array<char, PATH_MAX> text{};
    const ssize_t bytes = ::readlinkat(link.held.get(), "", text.data(), text.size());
    if (bytes < 0) return failure(errno);
    if (is_exposed_ && !is_root_owner(link.found.st_uid))
      user_links_.push_back({shown_ + name, link.found.st_uid, names_.size()});
    ONCELOG_TRY(add_names({text.data(), static_cast<std::size_t>(bytes)}));
    return false;
  }

  /// A process can change the target of such a link at any time, so no user's link may lead to one.
  Result<bool> follow_in_proc(const std::string& name) {
    if (!user_links_.empty()) return refusal(user_links_.back());
    ends_in_proc_ = names_.empty();
    if (ends_in_proc_) return true;
    ONCELOG_TRY_ASSIGN(Entry target, hold(name, O_DIRECTORY));
    ONCELOG_TRY(enter(name, std::move(target)));
    return false;
  }

  const std::string& path_;
  const char* const what_;
  const LastName last_;
  std::vector<std::string> names_;         // still to resolve; the next one is at the back
  std::vector<UserLink> user_links_;       // the innermost is at the back
  std::shared_ptr<const UniqueFd> start_;  // the current directory is `prefix_`, relative to this
  std::string prefix_;
  std::string shown_;  // the current directory, for messages
  struct stat directory_ {};
  bool is_exposed_ = false;  // another user could have replaced one of the names so far
  bool ends_in_proc_ = false;
  int links_ = 0;
};

template <class Open>
Result<UniqueFd> open_uninterrupted(const std::string& path, const char* what, const Open& call) {
  for (;;) {
    const auto fd = static_cast<int>(call());
    if (fd >= 0) return UniqueFd(fd);
    if (errno != EINTR) return os_error(errno, what, path);
  }
}

/// Fails with ELOOP if the path has a link, and with ENOSYS before Linux 5.6. It also does under a
/// seccomp filter, which may end the process at a call that it does not know.
Result<UniqueFd> open_without_links(const std::string& path, int flags, mode_t mode,
                                    const char* what) {
  if (::prctl(PR_GET_SECCOMP) > 0) return os_error(ENOSYS, what, path);
  constexpr long kOpenat2 = 437;  // the system headers may be older
  constexpr std::uint64_t kResolveNoSymlinks = 4;
  const std::array<std::uint64_t, 3> how{static_cast<std::uint64_t>(flags) | O_CLOEXEC,
                                         (flags & O_CREAT) != 0 ? mode : 0, kResolveNoSymlinks};
  return open_uninterrupted(path, what, [&] {
    return ::syscall(kOpenat2, AT_FDCWD, path.c_str(), how.data(), sizeof(how));
  });
}

std::string_view parent_with_slash(std::string_view path) {
  return path.substr(0, path.rfind('/') + 1);
}

PathWalk::LastName last_name_for(int flags) {
  if ((flags & (O_NOFOLLOW | O_EXCL)) != 0) return PathWalk::LastName::kKeep;
  return (flags & O_CREAT) != 0 ? PathWalk::LastName::kFollowOrCreate : PathWalk::LastName::kFollow;
}

}  // namespace

Result<PathAt> PathGuard::locate(const std::string& path, const char* what) const {
  if (!is_active()) return PathAt{nullptr, path};
  return PathWalk(path, what, PathWalk::LastName::kKeep).run();
}

Result<std::pair<PathAt, PathAt>> PathGuard::locate_both(const std::string& first,
                                                         const std::string& second,
                                                         const char* what) const {
  ONCELOG_TRY_ASSIGN(PathAt one, locate(first, what));
  const std::string_view parent = parent_with_slash(first);
  const bool are_siblings =
      parent == parent_with_slash(second) && parent != first && parent != second;
  if (!are_siblings) {
    ONCELOG_TRY_ASSIGN(PathAt other, locate(second, what));
    return std::pair(std::move(one), std::move(other));
  }
  PathAt other{one.start, std::string(parent_with_slash(one.name)).append(second, parent.size())};
  return std::pair(std::move(one), std::move(other));
}

Result<UniqueFd> PathGuard::open(const std::string& path, int flags, mode_t mode,
                                 const char* what) const {
  // A path without links opens alike for every user, so it needs no call of geteuid.
  if (was_root_) {
    Result<UniqueFd> opened = open_without_links(path, flags, mode, what);
    if (opened.ok() || (opened.error().sys_errno != ELOOP && opened.error().sys_errno != ENOSYS))
      return opened;
  }
  if (!is_active())
    return open_uninterrupted(path, what,
                              [&] { return ::open(path.c_str(), flags | O_CLOEXEC, mode); });
  PathWalk walk(path, what, last_name_for(flags));
  ONCELOG_TRY_ASSIGN(const PathAt at, walk.run());
  return open_at(at, walk.ends_in_proc() ? flags : flags | O_NOFOLLOW, mode, path, what);
}

Result<UniqueFd> open_at(const PathAt& at, int flags, mode_t mode, const std::string& path,
                         const char* what) {
  return open_uninterrupted(path, what, [&] {
    return ::openat(at.directory(), at.name.c_str(), flags | O_CLOEXEC, mode);
  });
}

}  // namespace oncelog
