// FileSystem over POSIX calls.
#include "storage/io/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <string_view>

#include <linux/magic.h>

#include "storage/io/held_space.h"
#include "storage/io/kernel_version.h"
#include "storage/io/os_error.h"
#include "storage/io/posix_file.h"
#include "storage/io/posix_file_owner.h"

namespace oncelog {
namespace {

// The umask, or a default ACL, decides the permissions, as for Kafka.
constexpr mode_t kFileMode = 0666;
constexpr mode_t kDirectoryMode = 0777;

int open_flags(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead:
      return O_RDONLY;
    case OpenMode::kReadDirect:
      return O_RDONLY | O_DIRECT;
    case OpenMode::kReadWrite:
      return O_RDWR;
    case OpenMode::kCreate:
      return O_RDWR | O_CREAT;
    case OpenMode::kCreateExclusive:
      return O_RDWR | O_CREAT | O_EXCL;
  }
  return O_RDONLY;
}

/// Returns a descriptor that is at least kDescriptorMin.
Result<UniqueFd> above_standard_streams(UniqueFd fd, const std::string& path) {
  if (fd.get() >= kDescriptorMin) return fd;
  UniqueFd higher(::fcntl(fd.get(), F_DUPFD_CLOEXEC, kDescriptorMin));
  if (!higher.valid()) return os_error(errno, "cannot open", path);
  return higher;
}

Result<UniqueFd> open_descriptor(const PathGuard& guard, const std::string& path, int flags) {
  ONCELOG_TRY_ASSIGN(UniqueFd fd, guard.open(path, flags, kFileMode));
  return above_standard_streams(std::move(fd), path);
}

Result<UniqueFd> create_inheriting(const PathGuard& guard, const std::string& path, int flags) {
  ONCELOG_TRY_ASSIGN(const PathAt at, guard.locate(path, "cannot open"));
  ONCELOG_TRY_ASSIGN(UniqueFd fd, open_at(at, flags | O_EXCL, kFileMode, path));
  ONCELOG_TRY(inherit_from_directory(fd.get(), at, path));
  return above_standard_streams(std::move(fd), path);
}

/// Only a file that this call creates changes its owner.
Result<UniqueFd> open_inheriting(const PathGuard& guard, const std::string& path, int flags) {
  if ((flags & O_CREAT) == 0) return open_descriptor(guard, path, flags);
  Result<UniqueFd> created = create_inheriting(guard, path, flags);
  if (created.ok() || created.error().sys_errno != EEXIST || (flags & O_EXCL) != 0) return created;
  return open_descriptor(guard, path, flags);
}

class DirectoryStream {
 public:
  explicit DirectoryStream(UniqueFd fd) : stream_(::fdopendir(fd.get())) {
    if (stream_ != nullptr) static_cast<void>(fd.release());
  }
  DirectoryStream(const DirectoryStream&) = delete;
  DirectoryStream& operator=(const DirectoryStream&) = delete;
  ~DirectoryStream() {
    if (stream_ != nullptr) ::closedir(stream_);
  }
  DIR* get() const { return stream_; }

 private:
  DIR* stream_;
};

/// Follows symbolic links, because a data directory may link to partitions stored elsewhere.
FileType type_of(int directory_fd, const dirent& entry) {
  if (entry.d_type == DT_REG) return FileType::kRegular;
  if (entry.d_type == DT_DIR) return FileType::kDirectory;
  if (entry.d_type != DT_UNKNOWN && entry.d_type != DT_LNK) return FileType::kOther;
  struct stat found {};
  if (::fstatat(directory_fd, entry.d_name, &found, 0) != 0) return FileType::kOther;
  return to_file_stat(found).type;
}

Status done_or(int result, const char* what, const std::string& path) {
  if (result != 0) return os_error(errno, what, path);
  return {};
}

Status synced_or(int result, const char* what, const std::string& path) {
  if (result != 0) return as_sync_failure(os_error(errno, what, path));
  return {};
}

Status run_syncfs(const UniqueFd& fd, const std::string& path) {
  int result = 0;
  do {
    result = ::syncfs(fd.get());
  } while (result != 0 && errno == EINTR);
  return synced_or(result, "cannot sync file system", path);
}

/// Elsewhere syncfs can succeed without proving anything: overlayfs hides write-back errors, and
/// FUSE does not pass the call to its server.
bool has_reliable_syncfs(const struct statfs& file_system) {
  const auto type = static_cast<std::uint32_t>(file_system.f_type);
  return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC;
}

/// syncfs reports every error since its descriptor was opened, even one that another program's
/// syncfs has already reported. A descriptor opened after the writes would miss that one.
class SyncByDescriptor final : public FileSystemSync {
 public:
  SyncByDescriptor(UniqueFd fd, std::string path) : fd_(std::move(fd)), path_(std::move(path)) {}
  Status sync() override { return run_syncfs(fd_, path_); }

 private:
  const UniqueFd fd_;
  const std::string path_;
};

}  // namespace

Result<std::unique_ptr<PosixFileSystem>> PosixFileSystem::create(bool inherit_ownership) {
  ONCELOG_TRY_ASSIGN(UniqueFd placeholder, open_descriptor(PathGuard(), "/", O_PATH));
  return std::unique_ptr<PosixFileSystem>(new PosixFileSystem(
      std::make_shared<const UniqueFd>(std::move(placeholder)), inherit_ownership));
}

Result<std::shared_ptr<File>> PosixFileSystem::open(const std::string& path, OpenMode mode) {
  // O_NONBLOCK keeps a FIFO at this path from blocking the open forever. It is cleared below,
  // because with it io_uring returns EAGAIN instead of waiting.
  const int how = open_flags(mode) | O_NONBLOCK;
  Result<UniqueFd> opened =
      inherit_ownership_ ? open_inheriting(guard_, path, how) : open_descriptor(guard_, path, how);
  // With that flag, a lease on a regular file also fails the open, after asking its holder to give
  // it up. File servers take such leases, so wait for that as an ordinary open does.
  if (!opened.ok() && opened.error().sys_errno == EWOULDBLOCK) {
    const Result<FileStat> leased = stat(path);
    if (leased.ok() && leased->type == FileType::kRegular)
      opened = open_descriptor(guard_, path, open_flags(mode));
  }
  const bool refused = !opened.ok() && opened.error().sys_errno == EINVAL;
  if (refused && mode == OpenMode::kReadDirect) return open(path, OpenMode::kRead);
  ONCELOG_TRY_ASSIGN(UniqueFd fd, std::move(opened));
  if (!may_write(mode)) {  // the kernel opens no directory for writing
    struct stat found {};
    if (::fstat(fd.get(), &found) != 0) return os_error(errno, "cannot stat", path);
    if (S_ISDIR(found.st_mode)) return os_error(EISDIR, "cannot open", path);
  }
  if (::fcntl(fd.get(), F_SETFL, open_flags(mode) & O_DIRECT) != 0)
    return os_error(errno, "cannot open", path);
  return std::shared_ptr<File>(
      std::make_shared<PosixFile>(std::move(fd), placeholder_, path, may_write(mode)));
}

Result<std::vector<DirEntry>> PosixFileSystem::list(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(UniqueFd fd, open_descriptor(guard_, directory, O_RDONLY | O_DIRECTORY));
  const int directory_fd = fd.get();
  const DirectoryStream stream(std::move(fd));
  if (stream.get() == nullptr) return os_error(errno, "cannot list", directory);
  std::vector<DirEntry> entries;
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(stream.get());  // NOLINT(concurrency-mt-unsafe): own stream
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") continue;
    entries.push_back({std::string(name), type_of(directory_fd, *entry)});
  }
  if (errno != 0) return os_error(errno, "cannot list", directory);
  std::sort(entries.begin(), entries.end(),
            [](const DirEntry& a, const DirEntry& b) { return a.name < b.name; });
  return entries;
}

Result<FileStat> PosixFileSystem::stat(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0) return os_error(errno, "cannot stat", path);
  return to_file_stat(found);
}

Result<std::int64_t> PosixFileSystem::free_bytes(const std::string& path) {
  struct statvfs found {};
  int result = 0;
  do {
    result = ::statvfs(path.c_str(), &found);
  } while (result != 0 && errno == EINTR);
  if (result != 0) return os_error(errno, "cannot query free space", path);
  if (found.f_blocks == 0) return kUnknownFreeBytes;  // such as tmpfs without a size
  // Amazon EFS reports 8 EiB, which is one more than the type holds.
  std::int64_t bytes = 0;
  return __builtin_mul_overflow(found.f_bavail, found.f_frsize, &bytes) ? INT64_MAX : bytes;
}

Status PosixFileSystem::rename(const std::string& from, const std::string& to) {
  constexpr const char* kWhat = "cannot rename";
  ONCELOG_TRY_ASSIGN(const auto paths, guard_.locate_both(from, to, kWhat));
  const auto& [source, target] = paths;
  if (inherit_ownership_) ONCELOG_TRY(inherit_from_replaced(source, target, from));
  if (!source.start && !target.start)
    return done_or(::rename(source.name.c_str(), target.name.c_str()), kWhat, from);
  return done_or(
      ::renameat(source.directory(), source.name.c_str(), target.directory(), target.name.c_str()),
      kWhat, from);
}

Status PosixFileSystem::unlink(const std::string& path) {
  constexpr const char* kWhat = "cannot unlink";
  ONCELOG_TRY_ASSIGN(const PathAt at, guard_.locate(path, kWhat));
  return done_or(::unlinkat(at.directory(), at.name.c_str(), 0), kWhat, path);
}

Status PosixFileSystem::link(const std::string& existing, const std::string& name) {
  constexpr const char* kWhat = "cannot link";
  ONCELOG_TRY_ASSIGN(const auto paths, guard_.locate_both(existing, name, kWhat));
  const auto& [source, target] = paths;
  return done_or(
      ::linkat(source.directory(), source.name.c_str(), target.directory(), target.name.c_str(), 0),
      kWhat, name);
}

Status PosixFileSystem::make_directory(const std::string& path) {
  constexpr const char* kWhat = "cannot create directory";
  ONCELOG_TRY_ASSIGN(const PathAt at, guard_.locate(path, kWhat));
  ONCELOG_TRY(done_or(::mkdirat(at.directory(), at.name.c_str(), kDirectoryMode), kWhat, path));
  if (!inherit_ownership_) return {};
  const Result<UniqueFd> fd = open_at(at, O_RDONLY | O_DIRECTORY | O_NOFOLLOW, 0, path);
  Status inherited = fd.ok() ? inherit_from_directory(fd->get(), at, path) : fd.status();
  // Without the directory, the call can be repeated.
  if (!inherited.ok()) ::unlinkat(at.directory(), at.name.c_str(), AT_REMOVEDIR);
  return inherited;
}

Status PosixFileSystem::remove_directory(const std::string& path) {
  constexpr const char* kWhat = "cannot remove directory";
  ONCELOG_TRY_ASSIGN(const PathAt at, guard_.locate(path, kWhat));
  return done_or(::unlinkat(at.directory(), at.name.c_str(), AT_REMOVEDIR), kWhat, path);
}

Status PosixFileSystem::sync_directory(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const UniqueFd fd, open_descriptor(guard_, path, O_RDONLY | O_DIRECTORY));
  int result = 0;
  do {
    result = ::fsync(fd.get());
  } while (result != 0 && errno == EINTR);
  return synced_or(result, "cannot sync directory", path);
}

Status PosixFileSystem::sync_file_system(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const UniqueFd fd, open_descriptor(guard_, path, O_RDONLY | O_NONBLOCK));
  return run_syncfs(fd, path);
}

Result<std::unique_ptr<FileSystemSync>> PosixFileSystem::prepare_file_system_sync(
    const std::string& path) {
  ONCELOG_TRY_ASSIGN(UniqueFd fd, open_descriptor(guard_, path, O_RDONLY | O_NONBLOCK));
  struct statfs found {};
  ONCELOG_TRY(done_or(::fstatfs(fd.get(), &found), "cannot query the file system type", path));
  if (!has_reliable_syncfs(found) || !syncfs_reports_errors()) {
    return std::unique_ptr<FileSystemSync>();
  }
  return std::unique_ptr<FileSystemSync>(std::make_unique<SyncByDescriptor>(std::move(fd), path));
}

std::size_t PosixFileSystem::descriptor_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : FileSystem::descriptor_limit();
}

Result<std::string> PosixFileSystem::absolute_path(const std::string& path) {
  if (path.empty() || path.front() == '/') return path;
  std::array<char, PATH_MAX> directory{};
  if (::getcwd(directory.data(), directory.size()) == nullptr) {
    return os_error(errno, "cannot determine the working directory", path);
  }
  std::string absolute = directory.data();
  if (path == ".") return absolute;
  if (absolute != "/") absolute += '/';
  return absolute + path.substr(path.starts_with("./") ? 2 : 0);
}

}  // namespace oncelog
