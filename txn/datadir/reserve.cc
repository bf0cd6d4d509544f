// Shrinks and grows the reserve file.
#include "txn/datadir/reserve.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "index/derived_file.h"
#include "storage/base/assert.h"
#include "storage/base/endian.h"

namespace oncelog {
namespace {

constexpr std::int64_t kPieces = 16;  // the reserve is released in this many steps
constexpr std::int64_t kRefillBytesMax = 1 << 20;
constexpr std::int64_t kPageBytes = 4096;
constexpr std::int64_t kPartialBytesMin = 256 << 10;
/// With this many times the reserve free, appends are unlikely to fill the disk before it is
/// written.
constexpr std::int64_t kLargeDiskFactor = 16;

/// Returns bytes that a file system cannot compress.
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

std::int64_t piece_of(std::int64_t total_bytes) {
  return std::max(kPageBytes, total_bytes / kPieces / kPageBytes * kPageBytes);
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
  existed_ = true;
  held_ = stat->size;
  wanted_ = std::max<std::int64_t>(wanted_, stat->size);
  return {};
}

Status Reserve::watch(std::int64_t bytes, std::int64_t tail_bytes) {
  ONCELOG_ASSERT(bytes >= 0 && tail_bytes >= 0);
  bool was_full = false;
  {
    const std::lock_guard lock(mutex_);
    without_tails_ = bytes;
    whole_ = bytes + tail_bytes;
    wanted_ = whole_.load();
    most_held_ = std::min<std::int64_t>(held_, whole_);
    may_be_partial_ = tail_bytes > 0;
    is_watched_ = true;
    was_full = existed_ && held_ < whole_;
    if (whole_ == 0 && existed_) {
      ONCELOG_TRY(remove_if_exists(files_, path_));
      held_ = 0;
    }
  }
  if (was_full) {
    ONCELOG_TRY_ASSIGN(const bool has_space, measure_space());
    if (!has_space) is_full_ = true;
  } else if (may_be_partial_ && !existed_) {
    // On a small disk, the first appends need a piece. After an error, the periodic refill retries.
    if (measure_space().ok() && is_urgent()) static_cast<void>(refill());
  }
  return {};
}

/// Adapts the target to the disk. Returns whether the missing part fits, plus a quarter of the
/// target so that appends do not fill the disk again at once.
Result<bool> Reserve::measure_space() {
  ONCELOG_TRY_ASSIGN(const std::int64_t free, files_.free_bytes(directory_));
  if (may_be_partial_) {
    const std::int64_t space = free + held_;
    const std::int64_t half = std::max(kPartialBytesMin, space / 2 / kPageBytes * kPageBytes);
    // Never less than was held, or appends would get the space that a full disk has released.
    const std::int64_t partial =
        std::max<std::int64_t>(most_held_, std::min<std::int64_t>(without_tails_, half));
    wanted_ = space - whole_ / 4 >= whole_ ? whole_.load() : partial;
    is_disk_large_ = free / kLargeDiskFactor >= whole_;
  }
  return free >= wanted_ - held_ + wanted_ / 4;
}

/// The part that logs may not use.
std::int64_t Reserve::kept_bytes() const {
  return (may_be_partial_ ? most_held_ : wanted_) / 4;
}

std::optional<std::int64_t> Reserve::journal_allowance() const {
  if (!may_be_partial_ || (!is_full() && (is_complete() || is_disk_large_))) return std::nullopt;
  // The remaining third is for the group that crosses the limit, for markers and for indexes.
  return std::max<std::int64_t>(0, held_ - kept_bytes()) / 3 * 2;
}

bool Reserve::release_piece(Use use) {
  set_full();
  const std::lock_guard lock(mutex_);
  const std::int64_t kept = use == Use::kDirectory ? 0 : kept_bytes();
  if (held_ <= kept) return false;
  const std::int64_t left = std::max(kept, held_ - piece_of(wanted_));
  const Result<std::shared_ptr<File>> file = files_.open(path_, OpenMode::kReadWrite);
  if (!file.ok() || !(*file)->truncate(left).ok()) return false;
  held_ = left;
  // The file system may not free the space until the truncation is durable. An error is ignored,
  // because the caller's retry shows whether there is space.
  static_cast<void>((*file)->sync());
  return true;
}

Status Reserve::refill() {
  ONCELOG_TRY_ASSIGN(const bool has_space, measure_space());
  if (!has_space) return {};
  const std::lock_guard lock(mutex_);
  if (held_ < wanted_) {
    Status written = write_piece(std::min(kRefillBytesMax, wanted_ - held_));
    if (!written.ok()) return written.error().code == ErrorCode::kDiskFull ? Status{} : written;
  }
  if (held_ >= wanted_) is_full_ = false;
  return {};
}

/// REQUIRES: mutex_ is held.
Status Reserve::write_piece(std::int64_t bytes) {
  ONCELOG_ASSERT(bytes > 0 && bytes <= kRefillBytesMax);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files_.open(path_, OpenMode::kCreate));
  Status written = file->write_at(held_, incompressible(bytes));
  if (written.ok()) written = file->sync();
  if (written.ok()) {
    held_ += bytes;
    most_held_ = std::max<std::int64_t>(most_held_, held_);
  } else {
    // If this fails, the partial piece is freed when the next one is released.
    static_cast<void>(file->truncate(held_));
  }
  return written;
}

}  // namespace oncelog
