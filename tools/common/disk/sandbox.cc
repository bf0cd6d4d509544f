// Scratch directories and mount namespaces.
#include "tools/common/disk/sandbox.h"

#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <csignal>
#include <filesystem>
#include <string_view>
#include <system_error>

#include <sched.h>

#include "storage/io/os_error.h"
#include "tools/common/child_process.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kPrefix = "oncelog-torture-disk-";

/// The process that a scratch directory belongs to is gone. Its mounts went with it, so there is
/// nothing in the directory but empty ones.
bool is_stale(const fs::path& path) {
  const std::string name = path.filename().string();
  if (!name.starts_with(kPrefix)) return false;
  int owner = 0;
  const char* const end = name.data() + name.size();
  const auto parsed = std::from_chars(name.data() + kPrefix.size(), end, owner);
  if (parsed.ec != std::errc() || parsed.ptr != end || owner <= 0) return false;
  return ::kill(owner, 0) != 0 && errno == ESRCH;
}

void remove_empty_tree(const fs::path& path) {
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error))
    fs::remove(it->path(), error);
  fs::remove(path, error);
}

void remove_stale(const fs::path& parent) {
  std::error_code error;
  for (fs::directory_iterator it(parent, error), end; !error && it != end; it.increment(error))
    if (is_stale(it->path())) remove_empty_tree(it->path());
}

}  // namespace

Result<ScratchDirectory> ScratchDirectory::make() {
  std::error_code error;
  const fs::path parent = fs::temp_directory_path(error);
  if (error) return os_error(error.value(), "no directory for temporary files", {});
  remove_stale(parent);
  const std::string path = (parent / (std::string(kPrefix) + std::to_string(::getpid()))).string();
  if (::mkdir(path.c_str(), 0700) != 0) return os_error(errno, "cannot create a directory", path);
  return ScratchDirectory(path);
}

ScratchDirectory::~ScratchDirectory() {
  if (path_.empty()) return;
  ::umount2(path_.c_str(), MNT_DETACH);  // where this process has a file system on it
  remove_empty_tree(path_);
}

Status enter_private_mounts(const std::string& directory) {
  if (::unshare(CLONE_NEWNS) != 0) return os_error(errno, "cannot create a mount namespace", {});
  if (::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    return os_error(errno, "mounts cannot be made private", "/");
  if (::mount("oncelog-torture", directory.c_str(), "tmpfs", 0, "mode=0700") != 0)
    return os_error(errno, "cannot mount a file system in memory", directory);
  return {};
}

std::optional<std::string> why_no_private_mounts() {
  const Result<pid_t> child = start_child(ChildLifetime::kIndependent,
                                          [] { return enter_private_mounts("/tmp").ok() ? 0 : 1; });
  if (child.ok()) {
    const int status = wait_for_child(*child);
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return std::nullopt;
  }
  return "mounting is not allowed here, not even in a private mount namespace";
}

Result<std::string> make_directory(const std::string& parent, const std::string& name) {
  std::string path = parent + '/' + name;
  if (::mkdir(path.c_str(), 0700) != 0) return os_error(errno, "cannot create a directory", path);
  return path;
}

}  // namespace oncelog::tools
