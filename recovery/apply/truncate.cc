// Saves the bytes that recovery removes from a log.
#include "recovery/apply/truncate.h"

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "storage/segment/copy_bytes.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

constexpr std::size_t kCopyBytes = std::size_t{1} << 20;
constexpr int kNamesMax = 1000;

std::string path_in(const std::string& directory, const std::string& name) {
  return directory + '/' + name;
}

Result<bool> is_copy(FileSystem& files, const std::string& path, File& source, std::int64_t from,
                     std::int64_t end) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  if (stat.size != end - from) return false;
  std::vector<std::byte> expected(kCopyBytes);
  std::vector<std::byte> actual(kCopyBytes);
  for (std::int64_t at = from; at < end;) {
    ONCELOG_TRY_ASSIGN(const std::size_t got, source.read_at(at, expected));
    const std::size_t count =
        std::min(got, static_cast<std::size_t>(std::min<std::int64_t>(end - at, kCopyBytes)));
    ONCELOG_TRY_ASSIGN(const std::size_t other,
                       file->read_at(at - from, std::span(actual).first(count)));
    if (count == 0 || other != count ||
        !std::equal(expected.begin(), expected.begin() + static_cast<std::ptrdiff_t>(count),
                    actual.begin())) {
      return false;
    }
    at += static_cast<std::int64_t>(count);
  }
  return true;
}

Result<bool> exists(FileSystem& files, const std::string& path) {
  const Result<FileStat> stat = files.stat(path);
  if (stat.ok()) return true;
  if (stat.error().code == ErrorCode::kNotFound) return false;
  return stat.error();
}

Error no_free_name(const std::string& directory) {
  return make_error(ErrorCode::kAlreadyExists,
                    "1000 oncelog-damaged-* files exist for this position; move some away")
      .at(directory);
}

}  // namespace

Result<std::string> save_tail(FileSystem& files, const std::string& directory,
                              const std::string& log, Offset base_offset, std::int64_t position) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> source,
                     files.open(path_in(directory, log), OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, source->stat());
  if (stat.size <= position) return std::string();
  for (int n = 0; n < kNamesMax; ++n) {
    const std::string name = damaged_file_name(base_offset, position, n);
    const std::string path = path_in(directory, name);
    ONCELOG_TRY_ASSIGN(const bool taken, exists(files, path));
    if (taken) {
      ONCELOG_TRY_ASSIGN(const bool same, is_copy(files, path, *source, position, stat.size));
      if (!same) continue;
      // The process that renamed it may have died before syncing the directory.
      ONCELOG_TRY(files.sync_directory(directory));
      return name;
    }
    const std::string temp = path_in(directory, temp_file_name(name));
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> target, files.open(temp, OpenMode::kCreate));
    ONCELOG_TRY(target->truncate(0));
    ONCELOG_TRY(copy_bytes(*source, position, stat.size, *target));
    ONCELOG_TRY(target->sync());
    ONCELOG_TRY(files.rename(temp, path));
    ONCELOG_TRY(files.sync_directory(directory));
    return name;
  }
  return no_free_name(directory);
}

Result<std::string> set_aside_segment(FileSystem& files, const std::string& directory,
                                      const std::string& log, Offset base_offset) {
  for (int n = 0; n < kNamesMax; ++n) {
    const std::string name = damaged_file_name(base_offset, 0, n);
    ONCELOG_TRY_ASSIGN(const bool taken, exists(files, path_in(directory, name)));
    if (taken) continue;
    // Its bytes may never have been synced.
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                       files.open(path_in(directory, log), OpenMode::kReadWrite));
    ONCELOG_TRY(file->sync());
    ONCELOG_TRY(files.rename(path_in(directory, log), path_in(directory, name)));
    return name;
  }
  return no_free_name(directory);
}

Result<std::string> set_aside_file(FileSystem& files, const std::string& directory,
                                   const std::string& temp, Offset base_offset,
                                   std::int64_t position) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> source,
                     files.open(path_in(directory, temp), OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, source->stat());
  for (int n = 0; n < kNamesMax; ++n) {
    const std::string name = damaged_file_name(base_offset, position, n);
    const std::string path = path_in(directory, name);
    ONCELOG_TRY_ASSIGN(const bool taken, exists(files, path));
    if (taken) {
      ONCELOG_TRY_ASSIGN(const bool same, is_copy(files, path, *source, 0, stat.size));
      if (!same) continue;
    }
    ONCELOG_TRY(files.rename(path_in(directory, temp), path));
    ONCELOG_TRY(files.sync_directory(directory));
    return name;
  }
  return no_free_name(directory);
}

Status repeat_truncation(File& file) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, file.stat());
  ONCELOG_TRY(file.truncate(stat.size));
  // Only the file's owner may do this. A newer time can delay retention but never hasten it.
  static_cast<void>(file.set_modified_ms(stat.modified_ms));
  return {};
}

}  // namespace oncelog
