// Removes files incrementally.
#include "txn/datadir/file_removal.h"

#include <iterator>
#include <utility>

#include "storage/io/disk_share.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

constexpr int kFilesPerStep = 64;

/// Gives the file a temporary name, unless it has one.
Status rename_to_temporary(FileSystem& files, std::string& path) {
  const std::size_t begin = path.rfind('/') + 1;
  if (path.compare(begin, kTempPrefix.size(), kTempPrefix) == 0) return {};
  std::string other = path;
  // An earlier file of the same name may still be being removed.
  do
    other = other.substr(0, begin) + temp_file_name(other.substr(begin));
  while (files.stat(other).ok());
  ONCELOG_TRY(files.rename(path, other));
  path = std::move(other);
  return {};
}

/// Updates `path` if the file is renamed.
Result<RemovedPiece> rename_and_remove_piece(FileSystem& files, std::string& path) {
  const Result<FileStat> found = files.stat(path);
  if (!found.ok() && found.error().code == ErrorCode::kNotFound) return RemovedPiece{0, true};
  ONCELOG_TRY(found.status());
  if (found->size > removal_piece_bytes()) ONCELOG_TRY(rename_to_temporary(files, path));
  return remove_piece(files, path);
}

}  // namespace

void FileRemoval::add(std::vector<std::string> paths) {
  std::move(paths.begin(), paths.end(), std::back_inserter(waiting_));
}

void FileRemoval::try_again() {
  add(std::exchange(postponed_, {}));
}

std::vector<std::string> FileRemoval::take_all() {
  try_again();
  std::vector<std::string> left(std::move_iterator(waiting_.begin()),
                                std::move_iterator(waiting_.end()));
  waiting_.clear();
  return left;
}

Result<std::int64_t> FileRemoval::step() {
  std::int64_t freed = 0;
  for (int i = 0; i < kFilesPerStep && freed < removal_piece_bytes() && !waiting_.empty(); ++i) {
    std::string path = std::move(waiting_.front());
    waiting_.pop_front();
    const Result<RemovedPiece> piece = rename_and_remove_piece(files_, path);
    if (!piece.ok()) postponed_.push_back(path);
    ONCELOG_TRY(piece.status());
    freed += piece->bytes;
    if (!piece->is_unlinked) waiting_.push_front(std::move(path));
  }
  return freed;
}

Status remove_small_files(FileSystem& files, const std::vector<std::string>& paths,
                          std::int64_t bytes_max) {
  for (const std::string& path : paths) {
    const Result<FileStat> found = files.stat(path);
    const std::int64_t frees = found.ok() && found->link_count == 1 ? found->size : 0;
    if (frees > bytes_max) continue;
    bytes_max -= frees;
    ONCELOG_TRY(remove_if_exists(files, path));
  }
  return {};
}

}  // namespace oncelog
