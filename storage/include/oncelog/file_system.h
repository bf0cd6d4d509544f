// Blocking file and directory operations of the I/O interface (oncelog/io.h).
//
// Errors of any call, with `Error::sys_errno` set:
// - kNotFound: ENOENT.
// - kAlreadyExists: EEXIST.
// - kDiskFull: ENOSPC, EDQUOT or EFBIG, except from a sync or `close`.
// - kUnsupported: the file system lacks `allocate` or `start_writeback`.
// - kIo: any other system error.
//
// Recovery assumes only what ext4, xfs and btrfs have in common. `oncelog torture disk --table`
// shows what each of them does on your kernel.
// - A file must be synced before it is renamed, and its directory afterwards.
// - A file's size can persist without its data.
// - Changes to different files are unordered.
// - Unsynced writes tear at 512-byte sectors.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "oncelog/cxx20.h"
#include "oncelog/result.h"

namespace oncelog {

enum class FileType : std::uint8_t { kRegular, kDirectory, kOther };

struct FileStat {
  FileType type = FileType::kRegular;
  std::int64_t size = 0;         ///< bytes
  std::int64_t link_count = 1;   ///< number of hard links
  std::int64_t modified_ms = 0;  ///< modification time, since the Unix epoch
  std::uint64_t device = 0;      ///< identifies the file system
  std::uint64_t inode = 0;       ///< distinguishes a file from one that replaces it; 0 if unknown
};

struct DirEntry {
  std::string name;  ///< without the directory
  FileType type = FileType::kRegular;
};

enum class OpenMode : std::uint8_t {
  kRead,  ///< must exist
  /// Like kRead, with O_DIRECT where supported, for large data that is read once. Positions,
  /// lengths and buffer addresses must be multiples of kDirectReadAlignment.
  kReadDirect,
  kReadWrite,        ///< must exist
  kCreate,           ///< read and write; created empty when missing
  kCreateExclusive,  ///< read and write; kAlreadyExists if it exists
};

inline constexpr std::size_t kDirectReadAlignment = 4096;

constexpr bool may_write(OpenMode mode) {
  return mode != OpenMode::kRead && mode != OpenMode::kReadDirect;
}

/// An open file. Destruction closes it; call `close` to see the result.
///
/// THREADS  thread-safe; calls block.
class File {
 public:
  File() = default;
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  virtual ~File() = default;

  /// Reads up to `into.size()` bytes and returns the count, which is lower only at end of file.
  virtual Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) = 0;
  /// Writes all bytes, continuing after short writes. After an error any part may be written.
  virtual Status write_at(std::int64_t position, std::span<const std::byte> bytes) = 0;
  /// Like `write_at`, for the concatenation of `parts`.
  virtual Status write_parts_at(std::int64_t position,
                                std::span<const std::span<const std::byte>> parts);
  virtual Status truncate(std::int64_t size) = 0;
  /// Reserves blocks for [position, position + bytes) without changing the size.
  virtual Status allocate(std::int64_t position, std::int64_t bytes) = 0;
  /// Starts writing dirty pages of the range to the disk; a hint, durable only after `sync`.
  virtual Status start_writeback(std::int64_t position, std::int64_t bytes) = 0;
  /// fdatasync: on success, data and size are durable. Never retry a failed sync, because the
  /// kernel may have dropped the pages. An implementation must report it as kIo, and with EIO
  /// instead of ENOMEM, EMFILE or ENFILE, because the library retries those and kDiskFull.
  virtual Status sync() = 0;
  virtual Result<FileStat> stat() = 0;
  /// Sets the modification time, so that a rewritten file keeps its age. The next write updates it,
  /// and a power loss may undo it. It has no effect on a file of another owner.
  virtual Status set_modified_ms(std::int64_t modified_ms) = 0;
  /// Whether the page cache may hold part of the range. After a failed sync, cached bytes may
  /// differ from the disk; uncached ones cannot.
  virtual Result<bool> is_cached(std::int64_t position, std::int64_t bytes) = 0;
  /// Takes an exclusive OFD lock on the whole file, held until it is closed. A child created by
  /// `fork` does not share the lock, and cannot use its copy of a locked file.
  ///
  /// Errors:
  /// - kLocked: another open file holds the lock, in this or another process.
  virtual Status lock() = 0;
  /// Whether another open file holds the lock. Does not acquire it.
  virtual Result<bool> is_locked() = 0;
  /// Closes early and reports the error of close(2). Later calls fail with kNotOpen.
  virtual Status close() = 0;
  /// Descriptor for sendfile, -1 in the simulator. Valid while the File lives.
  virtual int native_handle() const noexcept = 0;
  virtual const std::string& path() const noexcept = 0;
  /// Switches to O_DIRECT if the file system supports it, and returns whether it did. Reads and
  /// writes must then be aligned as for `OpenMode::kReadDirect`. The default returns false.
  virtual bool use_direct_io();
  /// Whether a read of the whole range would not wait for the disk. Never waits itself, but may
  /// start read-ahead. The default returns false, which makes fetches verify file ranges.
  virtual bool is_resident(std::int64_t position, std::int64_t bytes);
};

/// Syncs a whole file system; see `FileSystem::prepare_file_system_sync`.
///
/// THREADS  one thread at a time; calls block.
class FileSystemSync {
 public:
  FileSystemSync() = default;
  FileSystemSync(const FileSystemSync&) = delete;
  FileSystemSync& operator=(const FileSystemSync&) = delete;
  virtual ~FileSystemSync() = default;

  /// On success, everything written to the file system since this object was created is durable.
  /// Never retry a failure; see `File::sync`.
  virtual Status sync() = 0;
};

/// Paths are used as given; directories are separated by '/'. Renames replace the target.
///
/// THREADS  any thread; calls block.
class FileSystem {
 public:
  FileSystem() = default;
  FileSystem(const FileSystem&) = delete;
  FileSystem& operator=(const FileSystem&) = delete;
  virtual ~FileSystem() = default;

  virtual Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  /// Entries without "." and "..", sorted by name.
  virtual Result<std::vector<DirEntry>> list(const std::string& directory) = 0;
  /// Returns the metadata of a file or directory.
  ///
  /// Errors:
  /// - kNotFound: the path does not exist.
  virtual Result<FileStat> stat(const std::string& path) = 0;
  /// Returns 2^60 if the file system reports no size.
  virtual Result<std::int64_t> free_bytes(const std::string& path) = 0;
  virtual Status rename(const std::string& from, const std::string& to) = 0;
  virtual Status unlink(const std::string& path) = 0;
  virtual Status link(const std::string& existing, const std::string& name) = 0;
  /// Creates one directory.
  ///
  /// Errors:
  /// - kAlreadyExists: the path exists.
  virtual Status make_directory(const std::string& path) = 0;
  /// The directory must be empty.
  virtual Status remove_directory(const std::string& path) = 0;
  /// fsync of a directory: creates, renames and unlinks in it are durable.
  virtual Status sync_directory(const std::string& path) = 0;
  /// syncfs: syncs the whole file system that contains `path`. Success proves durability only if
  /// `sync_file_system_reports_errors()`.
  virtual Status sync_file_system(const std::string& path) = 0;

  // A FileSystem that wraps another one should forward the following calls too.

  /// Whether `sync_file_system` reports every write-back error, for any path. The default is false,
  /// as on Linux, where another program's syncfs can consume the error.
  virtual bool sync_file_system_reports_errors();
  /// The current limit on open files (the soft RLIMIT_NOFILE). The default is SIZE_MAX, no limit.
  virtual std::size_t descriptor_limit();
  /// A path to the same file that does not depend on the working directory. The file need not
  /// exist, and symbolic links are not resolved. The default returns `path` unchanged.
  virtual Result<std::string> absolute_path(const std::string& path);
  /// Starts tracking write-back errors on the file system that contains `path`, so call it before
  /// the writes. Returns null if one sync cannot prove them durable there; the library then syncs
  /// files individually. The default uses `sync_file_system` if that reports errors. The result
  /// must not outlive this object.
  virtual Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(const std::string& path);
};

}  // namespace oncelog
