// The reserve: its file shrinks and grows.
#include "txn/datadir/reserve.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "index/derived_file.h"
#include "storage/base/endian.h"

namespace oncelog {
namespace {

constexpr std::int64_t kPieces = 16;  // in which it is given back
constexpr std::int64_t kTakenBytesMax = 1 << 20;
constexpr std::int64_t kPageBytes = 4096;

/// Bytes that no file system packs into less space.
std::vector<std::byte> incompressible(std::int64_t bytes) {
  std::vector<std::byte> out(static_cast<std::size_t>(bytes));
  std::uint64_t state = 0x9e3779b97f4a7c15;
  std::span<std::byte> rest(out);
  for (; rest.size() >= sizeof(state); rest = rest.subspan(sizeof(state))) {
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    store_be(rest, 0, static_cast<std::int64_t>(state));
  }
  return out;
}

std::int64_t piece_of(std::int64_t whole) {
  return std::max(kPageBytes, whole / kPieces / kPageBytes * kPageBytes);
}

}  // namespace

Reserve::Reserve(FileSystem& files, std::string directory)
    : files_(files),
      directory_(std::move(directory)),
      path_(directory_ + '/' + std::string(kReserveFile)) {}

Status Reserve::open() {
  const Result<FileStat> stat = files_.stat(path_);
  if (!stat.ok()) return stat.error().code == ErrorCode::kNotFound ? Status{} : stat.status();
  const std::lock_guard lock(mutex_);
  was_there_ = true;
  held_ = stat->size;
  wanted_ = std::max<std::int64_t>(wanted_, stat->size);
  return {};
}

Status Reserve::watch(std::int64_t bytes) {
  bool was_full = false;
  {
    const std::lock_guard lock(mutex_);
    wanted_ = bytes;
    is_watched_ = true;
    was_full = was_there_ && held_ < bytes;
    if (bytes == 0 && was_there_) {
      ONCELOG_TRY(remove_if_exists(files_, path_));
      held_ = 0;
    }
  }
  if (!was_full) return {};
  ONCELOG_TRY_ASSIGN(const bool has_space, this->has_space());
  if (!has_space) is_full_ = true;
  return {};
}

/// For what is missing, and a quarter more: appends are not to fill the disk again at once.
Result<bool> Reserve::has_space() const {
  ONCELOG_TRY_ASSIGN(const std::int64_t free, files_.free_bytes(directory_));
  return free >= wanted_ - held_ + wanted_ / 4;
}

bool Reserve::give(Use use) {
  set_full();
  const std::lock_guard lock(mutex_);
  const std::int64_t kept = use == Use::kDirectory ? 0 : wanted_ / 4;
  if (held_ <= kept) return false;
  const std::int64_t left = std::max(kept, held_ - piece_of(wanted_));
  const Result<std::shared_ptr<File>> file = files_.open(path_, OpenMode::kReadWrite);
  if (!file.ok() || !(*file)->truncate(left).ok()) return false;
  held_ = left;
  // Until the truncation is on the disk the file system may keep the space for itself. An error of
  // that changes nothing: whoever asked finds out.
  static_cast<void>((*file)->sync());
  return true;
}

Status Reserve::take() {
  ONCELOG_TRY_ASSIGN(const bool has_space, this->has_space());
  if (!has_space) return {};
  const std::lock_guard lock(mutex_);
  if (held_ < wanted_) {
    Status written = write_piece(std::min(kTakenBytesMax, wanted_ - held_));
    if (!written.ok()) return written.error().code == ErrorCode::kDiskFull ? Status{} : written;
  }
  if (held_ >= wanted_) is_full_ = false;
  return {};
}

/// REQUIRES: mutex_ is held.
Status Reserve::write_piece(std::int64_t bytes) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files_.open(path_, OpenMode::kCreate));
  Status written = file->write_at(held_, incompressible(bytes));
  if (written.ok()) written = file->sync();
  if (written.ok()) {
    held_ += bytes;
  } else {
    static_cast<void>(
        file->truncate(held_));  // what stays of the piece is given back with the next
  }
  return written;
}

}  // namespace oncelog
