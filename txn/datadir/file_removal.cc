// Removing files piece by piece.
#include "txn/datadir/file_removal.h"

#include <iterator>
#include <optional>
#include <utility>

#include "index/derived_file.h"
#include "storage/io/disk_share.h"
#include "storage/io/shortage.h"

namespace oncelog {
namespace {

constexpr int kFilesPerStep = 64;

/// Gives the file a name that is nobody's, unless it has one.
Status make_private(FileSystem& files, std::string& path) {
  const std::size_t begin = path.rfind('/') + 1;
  if (path.compare(begin, kTempPrefix.size(), kTempPrefix) == 0) return {};
  std::string other = path;
  // An earlier file of the name may still be on its way.
  do
    other = other.substr(0, begin) + temp_file_name(other.substr(begin));
  while (files.stat(other).ok());
  ONCELOG_TRY(files.rename(path, other));
  path = std::move(other);
  return {};
}

}  // namespace

void FileRemoval::add(std::vector<std::string> paths) {
  std::move(paths.begin(), paths.end(), std::back_inserter(waiting_));
}

void FileRemoval::try_again() {
  add(std::exchange(open_, {}));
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
  for (int i = 0; i < kFilesPerStep && freed < kRemovalPieceBytes && !waiting_.empty(); ++i) {
    std::string path = std::move(waiting_.front());
    waiting_.pop_front();
    const Result<State> removed = remove_some(path, freed);
    if (!removed.ok() && is_shortage(removed.error())) open_.push_back(path);
    ONCELOG_TRY_ASSIGN(const State state, removed);
    if (state == State::kShortened) {
      waiting_.push_front(std::move(path));
    } else if (state == State::kOpen) {
      open_.push_back(std::move(path));
    }
  }
  return freed;
}

Result<FileRemoval::State> FileRemoval::remove_some(std::string& path, std::int64_t& freed) {
  const Result<FileStat> found = files_.stat(path);
  if (!found.ok() && found.error().code == ErrorCode::kNotFound) return State::kGone;
  ONCELOG_TRY(found.status());
  if (found->size > kRemovalPieceBytes && found->link_count == 1) {
    ONCELOG_TRY(make_private(files_, path));
    const Result<std::shared_ptr<File>> file = files_.open(path, OpenMode::kReadWrite);
    const std::optional<bool> open = file.ok() ? is_open_elsewhere(**file) : std::nullopt;
    if (open.value_or(false)) return State::kOpen;
    // A reader who found it by its old name may have given it another one just now.
    const Result<FileStat> now = file.ok() ? (*file)->stat() : found;
    if (open && now.ok() && now->link_count == 1) {
      freed += kRemovalPieceBytes;
      ONCELOG_TRY((*file)->truncate(found->size - kRemovalPieceBytes));
      return State::kShortened;
    }
  }
  if (found->link_count == 1) freed += found->size;
  ONCELOG_TRY(remove_if_exists(files_, path));
  return State::kGone;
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
