// Shrinks and grows the reserve file.
#include "txn/engine/datadir/reserve.h"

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
#include "storage/scheduler/scheduled_files.h"
#include "txn/engine/datadir/space_budget.h"

namespace oncelog {
namespace {

constexpr std::int64_t kPieces = 16;  // the reserve is released in this many steps
constexpr std::int64_t kRefillBytesMax = 1 << 20;
constexpr std::int64_t kPageBytes = 4096;
/// About a minute, on a disk that is short of space.
constexpr std::int64_t kUnusableMeasurements = 1200;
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
  std::unique_lock lock(mutex_);
  without_tails_ = bytes;
  least_whole_ = bytes + tail_bytes;
  whole_ = least_whole_.load();
  wanted_ = whole_.load();
  most_held_ = std::min<std::int64_t>(held_, whole_);
  may_be_partial_ = tail_bytes > 0;
  is_watched_ = true;
  if (whole_ == 0 && existed_) {
    ONCELOG_TRY(remove_if_exists(files_, path_));
    held_ = 0;
  }
  if (existed_ && held_ < whole_) {
    ONCELOG_TRY_ASSIGN(const bool has_space, measure_space());
    if (!has_space) is_full_ = true;
  } else if (may_be_partial_ && !existed_ && measure_space().ok() && is_urgent()) {
    lock.unlock();
    // On a small disk, the first appends need a piece. After an error, the periodic refill retries.
    static_cast<void>(refill());
  }
  return {};
}

/// Adapts the budget to the disk. Returns whether the missing part of the base fits, plus a quarter
/// so that appends do not fill the disk again at once. REQUIRES: mutex_ is held.
Result<bool> Reserve::measure_space() {
  ONCELOG_TRY_ASSIGN(free_, files_.free_bytes(directory_));
  if (--unusable_measurements_ <= 0) unusable_ = 0;
  const std::int64_t usable = std::max<std::int64_t>(0, free_ - unusable_);
  std::int64_t space = usable + (is_watched_ ? held_.load() : 0);
  std::int64_t tail_bytes = 0;
  std::int64_t whole = without_tails_;
  for (const auto& [number, usage] : journals_) {
    space += usage.file_bytes;
    tail_bytes += usage.tail_bytes;
    whole += room_for(usage.tail_bytes_max);
  }
  if (may_be_partial_) whole_ = std::max(whole, least_whole_.load());
  const SpaceBudget budget = divide_space(space, without_tails_, whole_ - without_tails_);
  journal_budget_ = budget.journal_bytes;
  // Never less than was held, or appends would get the space that a full disk has released.
  base_ = std::max(budget.base_bytes, std::min(most_held_.load(), without_tails_.load()));
  if (may_be_partial_) {
    wanted_ = base_ + budget.tail_bytes;
    is_disk_large_ = usable / kLargeDiskFactor >= least_whole_;
    // The tails in memory keep their room until they are written; see `journal_allowance`.
    const std::int64_t needed = std::max<std::int64_t>(wanted_, 2 * tail_bytes);
    if (held_ - needed > budget.tail_bytes / 4) {
      ONCELOG_TRY(shrink_to(needed));
      ONCELOG_TRY_ASSIGN(free_, files_.free_bytes(directory_));
    }
  }
  return free_ >= std::max<std::int64_t>(0, base_ - held_) + base_ / 4;
}

/// A write within the budget found no space, so a quota applies. REQUIRES: mutex_ is held.
void Reserve::distrust_free_space() {
  const Result<std::int64_t> free = files_.free_bytes(directory_);
  unusable_ = free.ok() ? *free : 0;
  unusable_measurements_ = kUnusableMeasurements;
}

std::int64_t Reserve::journal_budget(JournalNumber number, const JournalUsage& usage) {
  const std::lock_guard lock(mutex_);
  journals_[number] = usage;
  if (usage.found_no_space) distrust_free_space();
  static_cast<void>(measure_space());
  return journal_budget_;
}

/// The part that logs may not use.
std::int64_t Reserve::kept_bytes() const {
  return (may_be_partial_ ? std::min(most_held_.load(), wanted_.load()) : wanted_.load()) / 4;
}

std::optional<std::int64_t> Reserve::journal_allowance() const {
  const std::int64_t covered = std::min(held_.load(), wanted_.load());
  if (!may_be_partial_) return std::nullopt;
  if (!is_full() && (covered >= least_whole_ || is_disk_large_)) {
    const std::int64_t counted = std::max(covered, least_whole_.load());
    if (counted >= whole_) return std::nullopt;
    return (counted - without_tails_) / 4 * 3;
  }
  // The remaining third is for the group that crosses the limit, for markers and for indexes.
  return std::max<std::int64_t>(0, covered - kept_bytes()) / 3 * 2;
}

bool Reserve::release_piece(Demand& demand) {
  set_full();
  const std::lock_guard lock(mutex_);
  const std::int64_t kept = demand.use == Use::kDirectory ? 0 : kept_bytes();
  const std::int64_t held = std::min(held_.load(), demand.held_bytes_max);
  if (held <= kept) return false;
  demand.held_bytes_max = std::max(kept, held - piece_of(wanted_));
  return shrink_to(demand.held_bytes_max).ok();
}

/// REQUIRES: mutex_ is held.
Status Reserve::shrink_to(std::int64_t bytes) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files_.open(path_, OpenMode::kReadWrite));
  ONCELOG_TRY(file->truncate(bytes));
  held_ = bytes;
  // The file system may not free the space until the truncation is durable. An error is ignored,
  // because the next write shows whether there is space.
  static_cast<void>(file->sync());
  return {};
}

Status Reserve::refill() {
  const std::lock_guard lock(mutex_);
  ONCELOG_TRY_ASSIGN(const bool has_space, measure_space());
  if (!has_space) return {};
  // The budget counts space that a journal may not have given back yet.
  const std::int64_t target = wanted_ - held_ <= free_ - free_ / 4 ? wanted_.load() : base_;
  if (held_ < target) {
    Status written = grow_towards(target);
    if (!written.ok()) {
      if (written.error().code != ErrorCode::kDiskFull) return written;
      if (may_be_partial_) distrust_free_space();
      return {};
    }
  }
  if (held_ >= base_) is_full_ = false;
  return {};
}

/// REQUIRES: mutex_ is held.
Status Reserve::grow_towards(std::int64_t target) {
  std::int64_t bytes = target - held_;
  ONCELOG_ASSERT(bytes > 0);
  ScheduledFiles scheduled(files_, IoClass::kReserve);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, scheduled.open(path_, OpenMode::kCreate));
  bool allocates = may_be_partial_;
  Status written;
  if (allocates) {
    written = file->allocate(held_, bytes);
    // ZFS accepts the call and holds no space.
    const Result<std::int64_t> free = files_.free_bytes(directory_);
    allocates = written.ok() ? free.ok() && free_ - *free >= bytes / 2
                             : written.error().code != ErrorCode::kUnsupported;
  }
  if (!allocates) {
    bytes = std::min(bytes, kRefillBytesMax);
    written = file->write_at(held_, incompressible(bytes));
  }
  if (written.ok() && may_be_partial_) written = file->truncate(held_ + bytes);
  if (written.ok()) written = file->sync();
  // A replay on a full disk needs the file, so its name must survive a power loss too.
  if (written.ok() && held_ == 0) written = files_.sync_directory(directory_);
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
