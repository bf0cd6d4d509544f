// Replaces small files atomically and reads them with a size limit.
#include "index/derived_file.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "index/sidecar.h"
#include "storage/io/os_error.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

std::string temp_path(const std::string& directory, const std::string& name) {
  return directory + '/' + temp_file_name(name);
}

/// Returns `status`.
Status remove_temp_on_error(FileSystem& files, const std::string& directory,
                            const std::string& name, Status status) {
  if (!status.ok()) discard_temp_file(files, directory, name);
  return status;
}

struct OpenedFile {
  std::shared_ptr<File> file;
  FileStat existing;
};

Result<OpenedFile> open_or_create(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, files.open(path, OpenMode::kCreate));
  ONCELOG_TRY_ASSIGN(const FileStat existing, file->stat());
  return OpenedFile{std::move(file), existing};
}

Status overwrite(FileSystem& files, const std::string& path, OpenedFile opened,
                 std::span<const std::byte> bytes, bool sync) {
  std::shared_ptr<File>& file = opened.file;
  if (opened.existing.link_count > 1) {  // a hard-linked backup shares its contents
    ONCELOG_TRY(files.unlink(path));
    ONCELOG_TRY_ASSIGN(file, files.open(path, OpenMode::kCreate));
  }
  // A crash may have left a longer file with the same name. ext4 writes a truncated file when it is
  // closed, in a request of its own, so a new one is left alone.
  if (opened.existing.size > 0) ONCELOG_TRY(file->truncate(0));
  ONCELOG_TRY(file->write_at(0, bytes));
  if (sync) ONCELOG_TRY(as_rewritable(file->sync()));
  return as_rewritable(file->close());
}

/// During a truncation, and after a crash in one, the sidecar's temporary file is the only record
/// of which producers had expired. A crash while it is overwritten would revive them, so it is
/// itself replaced through a temporary file. A disk without room for both copies must not keep the
/// log from opening, and there the file is overwritten after all.
Status write_temp(FileSystem& files, const std::string& directory, const std::string& name,
                  std::span<const std::byte> bytes, bool sync) {
  const std::string path = temp_path(directory, name);
  ONCELOG_TRY_ASSIGN(OpenedFile opened, open_or_create(files, path));
  if (name != kSidecarFile || opened.existing.size == 0)
    return overwrite(files, path, std::move(opened), bytes, sync);
  opened.file.reset();
  const std::string temp_name = temp_file_name(name);
  Status written = write_file(files, temp_path(directory, temp_name), bytes, true);
  if (written.ok()) return place_file(files, directory, temp_name);
  discard_temp_file(files, directory, temp_name);
  if (written.error().code != ErrorCode::kDiskFull) return written;
  return write_file(files, path, bytes, sync);
}

}  // namespace

std::string temp_file_name(std::string_view name) {
  return std::string(kTempPrefix).append(name).append(has_kafka_suffix(name) ? ".part" : "");
}

void discard_temp_file(FileSystem& files, const std::string& directory, const std::string& name) {
  if (name == kSidecarFile && !files.stat(directory + '/' + name).ok()) return;
  static_cast<void>(files.unlink(temp_path(directory, name)));
}

Status write_file(FileSystem& files, const std::string& path, std::span<const std::byte> bytes,
                  bool sync) {
  ONCELOG_TRY_ASSIGN(OpenedFile opened, open_or_create(files, path));
  return overwrite(files, path, std::move(opened), bytes, sync);
}

Status replace_file(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes, bool sync_directory) {
  ONCELOG_TRY(remove_temp_on_error(files, directory, name,
                                   write_temp(files, directory, name, bytes, true)));
  ONCELOG_TRY(place_file(files, directory, name));
  return sync_directory ? files.sync_directory(directory) : Status{};
}

Status prepare_file(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes) {
  return remove_temp_on_error(files, directory, name,
                              write_temp(files, directory, name, bytes, false));
}

Status place_file(FileSystem& files, const std::string& directory, const std::string& name) {
  const std::string temp = temp_path(directory, name);
  return remove_temp_on_error(files, directory, name, files.rename(temp, directory + '/' + name));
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
