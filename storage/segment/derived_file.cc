// Replaces small files atomically and reads them with a size limit.
#include "storage/segment/derived_file.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "storage/io/os_error.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

std::string staged_path(const std::string& directory, const std::string& name) {
  return directory + '/' + staged_file_name(name);
}

std::string renamed_sidecar_path(const std::string& directory) {
  return directory + '/' + temp_file_name(kSidecarFile);
}

/// Returns `status`.
Status remove_temp_on_error(FileSystem& files, const std::string& directory,
                            const std::string& name, Status status) {
  if (!status.ok()) discard_temp_file(files, directory, name);
  return status;
}

/// A disk without room for a second sidecar must not keep the log from opening, so there the
/// renamed one is overwritten after all.
Status write_staged(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes, bool sync) {
  Status written = write_file(files, staged_path(directory, name), bytes, sync);
  if (written.ok() || written.error().code != ErrorCode::kDiskFull || name != kSidecarFile ||
      !files.stat(renamed_sidecar_path(directory)).ok())
    return written;
  ONCELOG_TRY(remove_if_exists(files, staged_path(directory, name)));
  return write_file(files, renamed_sidecar_path(directory), bytes, sync);
}

/// The new sidecar first replaces a renamed one, so that one of the two names always exists.
Status rename_staged(FileSystem& files, const std::string& directory, const std::string& name) {
  const std::string staged = staged_path(directory, name);
  const std::string path = directory + '/' + name;
  if (name != kSidecarFile) return files.rename(staged, path);
  const std::string renamed = renamed_sidecar_path(directory);
  if (const Result<FileStat> found = files.stat(renamed); !found.ok())
    return found.error().code == ErrorCode::kNotFound ? files.rename(staged, path) : found.error();
  Status replaced = files.rename(staged, renamed);
  if (!replaced.ok() && replaced.error().code != ErrorCode::kNotFound) return replaced;
  return files.rename(renamed, path);
}

}  // namespace

std::string temp_file_name(std::string_view name) {
  return std::string(kTempPrefix).append(name).append(has_kafka_suffix(name) ? ".part" : "");
}

std::string staged_file_name(std::string_view name) {
  return name == kSidecarFile ? temp_file_name(temp_file_name(name)) : temp_file_name(name);
}

void discard_temp_file(FileSystem& files, const std::string& directory, const std::string& name) {
  static_cast<void>(files.unlink(staged_path(directory, name)));
}

Status write_file(FileSystem& files, const std::string& path, std::span<const std::byte> bytes,
                  bool sync) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, files.open(path, OpenMode::kCreate));
  ONCELOG_TRY_ASSIGN(const FileStat existing, file->stat());
  if (existing.link_count > 1) {  // a hard-linked backup shares its contents
    ONCELOG_TRY(files.unlink(path));
    ONCELOG_TRY_ASSIGN(file, files.open(path, OpenMode::kCreate));
  }
  // A crash may have left a longer file with the same name. ext4 writes a truncated file when it is
  // closed, in a request of its own, so a new one is left alone.
  if (existing.size > 0) ONCELOG_TRY(file->truncate(0));
  ONCELOG_TRY(file->write_at(0, bytes));
  if (sync) ONCELOG_TRY(as_rewritable(file->sync()));
  return as_rewritable(file->close());
}

Status replace_file(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes, bool sync_directory) {
  ONCELOG_TRY(remove_temp_on_error(files, directory, name,
                                   write_staged(files, directory, name, bytes, true)));
  ONCELOG_TRY(place_file(files, directory, name));
  return sync_directory ? files.sync_directory(directory) : Status{};
}

Status prepare_file(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes) {
  return remove_temp_on_error(files, directory, name,
                              write_staged(files, directory, name, bytes, false));
}

Status place_file(FileSystem& files, const std::string& directory, const std::string& name) {
  return remove_temp_on_error(files, directory, name, rename_staged(files, directory, name));
}

Result<std::vector<std::byte>> read_whole_file(FileSystem& files, const std::string& path,
                                               std::int64_t bytes_max) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
  return read_whole_file(*file, bytes_max);
}

Result<std::vector<std::byte>> read_whole_file(File& file, std::int64_t bytes_max) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, file.stat());
  if (stat.size > bytes_max) {
    return make_error(ErrorCode::kDamaged, "file of " + std::to_string(stat.size) +
                                               " bytes, expected at most " +
                                               std::to_string(bytes_max))
        .at(file.path(), bytes_max);
  }
  std::vector<std::byte> bytes(static_cast<std::size_t>(std::max<std::int64_t>(stat.size, 0)));
  std::size_t count = 0;
  while (count < bytes.size()) {
    ONCELOG_TRY_ASSIGN(const std::size_t read, file.read_at(static_cast<std::int64_t>(count),
                                                            std::span(bytes).subspan(count)));
    if (read == 0) break;  // the file was truncated concurrently
    count += read;
  }
  bytes.resize(count);
  return bytes;
}

Status remove_if_exists(FileSystem& files, const std::string& path) {
  Status status = files.unlink(path);
  if (!status.ok() && status.error().code == ErrorCode::kNotFound) return {};
  return status;
}

}  // namespace oncelog
