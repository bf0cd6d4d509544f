// Copy-on-write for segment files.
#include "recovery/apply/writable_segment.h"

#include "storage/base/assert.h"
#include "storage/io/clone_file.h"
#include "storage/io/disk_share.h"
#include "storage/segment/copy_bytes.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

Status write_copy(FileSystem& files, File& source, std::int64_t size, bool is_synced,
                  const std::string& path) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, source.stat());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> copy,
                     files.open(path, OpenMode::kCreateExclusive));
  // A clone shares the blocks on disk, but a failed sync may have left other bytes in the cache.
  const bool is_clone = is_synced && clone_file(source, *copy);
  ONCELOG_TRY(is_clone ? copy->truncate(size) : copy_bytes(source, 0, size, *copy));
  // Only the file's owner may do this. A newer time can delay retention but never hasten it.
  if (size == stat.size) static_cast<void>(copy->set_modified_ms(stat.modified_ms));
  ONCELOG_TRY(copy->sync());
  return copy->close();
}

/// Replaces `path`, which `source` has open, with a copy of its first `size` bytes.
///
/// The copy of a hard-linked file keeps a second name until the rename is durable. A process that
/// is killed in between thus leaves a hard-linked file, which the next process copies again.
/// Otherwise that process could write to an inode that a power loss removes from the directory.
Status replace_with_copy(FileSystem& files, const std::string& path, File& source,
                         std::int64_t size, bool is_synced) {
  const std::size_t slash = path.rfind('/');
  ONCELOG_ASSERT(slash != std::string::npos);
  const std::string directory = path.substr(0, slash);
  const std::string name = path.substr(slash + 1);
  const std::string copy = directory + '/' + temp_file_name(name);
  const std::string second_name = directory + '/' + temp_file_name("link." + name);
  ONCELOG_TRY(files.sync_directory(directory));  // before an earlier attempt's link is removed
  ONCELOG_TRY(remove_if_exists(files, second_name));
  ONCELOG_TRY(remove_if_exists(files, copy));

  ONCELOG_TRY_ASSIGN(const FileStat stat, source.stat());
  Status status = write_copy(files, source, size, is_synced, copy);
  if (status.ok() && stat.link_count > 1) status = files.link(copy, second_name);
  if (status.ok()) status = files.rename(copy, path);
  if (!status.ok()) {
    static_cast<void>(files.unlink(copy));  // if this fails, the next recovery removes it
    static_cast<void>(files.unlink(second_name));
    return status;
  }
  ONCELOG_TRY(files.sync_directory(directory));
  return remove_if_exists(files, second_name);
}

}  // namespace

Result<std::shared_ptr<File>> open_writable_segment(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, files.open(path, OpenMode::kReadWrite));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  if (stat.link_count <= 1) return file;
  ONCELOG_TRY(replace_with_copy(files, path, *file, stat.size, false));
  return files.open(path, OpenMode::kReadWrite);
}

Status truncate_segment(FileSystem& files, const std::string& path,
                        const SegmentTruncation& truncation) {
  ONCELOG_ASSERT(truncation.size >= 0);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kReadWrite));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  const bool shrinks = truncation.size < stat.size;
  bool is_shared =
      stat.link_count > 1 || (shrinks && truncation.readers == TailReaders::kFileRanges);
  if (!is_shared && shrinks && truncation.readers == TailReaders::kSockets) {
    // A page that the kernel can evict is not in use by a socket.
    ONCELOG_TRY_ASSIGN(const bool evicted, evict_page(*file, truncation.size));
    is_shared = !evicted;
  }
  if (is_shared)
    return replace_with_copy(files, path, *file, truncation.size, truncation.is_synced);
  ONCELOG_TRY(file->truncate(truncation.size));
  return truncation.sync ? file->sync() : Status{};
}

}  // namespace oncelog
