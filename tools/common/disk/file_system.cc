// Making, mounting and unmounting file systems, and what is missing for it.
#include "tools/common/disk/file_system.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <thread>
#include <utility>
#include <vector>

#include <spawn.h>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/common/disk/sandbox.h"

namespace oncelog::tools {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

struct Facts {
  FileSystemKind kind;
  std::string_view name;
  std::uint64_t disk_bytes;
  std::string_view package;
  std::vector<std::string> mkfs;  ///< the disk comes behind it
  const char* mount_options;
};

const Facts& facts_of(FileSystemKind kind) {
  static const std::array<Facts, 3> all{{
      // Nothing is made late, in the background, where it would come between.
      {FileSystemKind::kExt4,
       "ext4",
       128 * kMiB,
       "e2fsprogs",
       {"mkfs.ext4", "-q", "-F", "-b", "4096", "-E",
        "nodiscard,lazy_itable_init=0,lazy_journal_init=0"},
       ""},
      // The smallest that its mkfs makes; the copy of a disk has the same name as the disk.
      {FileSystemKind::kXfs,
       "xfs",
       300 * kMiB,
       "xfsprogs",
       {"mkfs.xfs", "-q", "-f", "-K"},
       "nouuid"},
      {FileSystemKind::kBtrfs,
       "btrfs",
       256 * kMiB,
       "btrfs-progs",
       {"mkfs.btrfs", "-q", "-f", "-K"},
       ""},
  }};
  return all[static_cast<std::size_t>(kind)];
}

bool kernel_knows(std::string_view name) {
  std::ifstream in("/proc/filesystems");
  for (std::string line; std::getline(in, line);) {
    if (line.size() > name.size() && line.ends_with(name) &&
        line[line.size() - name.size() - 1] == '\t')
      return true;
  }
  return false;
}

/// mkfs stands in sbin, which is not in everybody's PATH.
std::optional<std::string> program(const std::string& name) {
  for (const char* folder : {"/usr/sbin/", "/sbin/", "/usr/bin/", "/bin/", "/usr/local/sbin/"}) {
    std::string path = folder + name;
    if (::access(path.c_str(), X_OK) == 0) return path;
  }
  return std::nullopt;
}

/// Runs it with its standard output thrown away; its exit code, or -1.
int run(const std::string& path, const std::vector<std::string>& words) {
  std::vector<std::string> copies = words;
  std::vector<char*> arguments;
  arguments.reserve(copies.size() + 1);
  for (std::string& word : copies)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  pid_t child = -1;
  const int failed =
      ::posix_spawn(&child, path.c_str(), &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (failed != 0) return -1;
  int status = 0;
  while (::waitpid(child, &status, 0) < 0)
    if (errno != EINTR) return -1;
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

bool is_openable(const char* path) {
  return UniqueFd(::open(path, O_RDWR | O_CLOEXEC)).valid();
}

}  // namespace

std::string_view to_string(FileSystemKind kind) noexcept {
  return facts_of(kind).name;
}

std::optional<FileSystemKind> file_system_of(std::string_view name) noexcept {
  for (const FileSystemKind kind : kFileSystems)
    if (to_string(kind) == name) return kind;
  return std::nullopt;
}

std::uint64_t disk_bytes(FileSystemKind kind) noexcept {
  return facts_of(kind).disk_bytes;
}

std::optional<std::string> why_unavailable(FileSystemKind kind) {
  const Facts& facts = facts_of(kind);
  if (!kernel_knows(facts.name)) return "this kernel does not support " + std::string(facts.name);
  if (!program(facts.mkfs.front()))
    return "there is no " + facts.mkfs.front() + " (package " + std::string(facts.package) + ")";
  return std::nullopt;
}

std::optional<std::string> why_no_disks() {
  if (ONCELOG_HAS_FUSE == 0)
    return "this program was built without libfuse3 (package libfuse3-dev)";
  if (::geteuid() != 0) return "mounting needs root";
  if (!is_openable("/dev/fuse")) return "/dev/fuse cannot be opened";
  if (!is_openable("/dev/loop-control")) return "/dev/loop-control cannot be opened";
  return why_no_private_mounts();
}

Status make_file_system(FileSystemKind kind, const std::string& file) {
  const Facts& facts = facts_of(kind);
  const auto mkfs = program(facts.mkfs.front());
  if (!mkfs) return make_error(ErrorCode::kNotFound, facts.mkfs.front() + " is not installed");
  std::vector<std::string> words = facts.mkfs;
  words.push_back(file);
  if (run(*mkfs, words) != 0)
    return make_error(ErrorCode::kIo, facts.mkfs.front() + " failed").at(file);
  return {};
}

Result<Mount> Mount::mount(FileSystemKind kind, const std::string& device,
                           const std::string& directory) {
  const Facts& facts = facts_of(kind);
  const std::string name(facts.name);
  if (::mount(device.c_str(), directory.c_str(), name.c_str(), 0, facts.mount_options) != 0)
    return os_error(errno, "cannot mount " + name, device);
  return Mount(directory);
}

Status Mount::unmount() {
  using Clock = std::chrono::steady_clock;
  const auto deadline = Clock::now() + std::chrono::seconds(60);
  while (::umount2(directory_.c_str(), 0) != 0) {
    if (errno != EBUSY || Clock::now() > deadline)
      return os_error(errno, "cannot unmount", directory_);
    std::this_thread::sleep_for(std::chrono::microseconds(500));
  }
  directory_.clear();
  return {};
}

Mount::~Mount() {
  if (directory_.empty() || unmount().ok()) return;
  ::umount2(directory_.c_str(), MNT_DETACH);
}

}  // namespace oncelog::tools
