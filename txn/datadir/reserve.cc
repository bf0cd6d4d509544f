// Sizes, releases and refills the reserve.
//
// The reserve has two parts. The *base* lets transactions end and logs close on a full disk. The
// rest is room for the write buffers (*tails*), whose acknowledged batches must still fit into
// their segments. A fixed size would waste much of a small disk. So the second part shrinks as
// records fill the disk, and `journal_allowance` shrinks the buffers with it.
//
//   `tail_room_`  the room that the buffers would like: 4/3 of their memory limit
//   `base_`       the part that must be held again before a full directory accepts appends
//   `wanted_`     the target: `base_`, plus as much of `tail_room_` as the disk can afford
//   `most_held_`  the most that was ever held since `watch`
//
// This is a disk of 1 GiB as it fills, with the defaults, one journal and a few logs. *Space* is
// all that records do not occupy: the free bytes, the reserve and the journal. Sizes are in MiB.
//
//   Space  tail_room_  base_  wanted_  most_held_
//   1024   43          16     59       0, then 59  `refill` allocates the reserve
//   146    43          16     59       59          below this, the buffers get less room
//   96     43          16     40       59          they get 3/4 of (space / 2 - 16)
//   32     43          16     16       59          they must fit into the base
//   20     43          16     16       59          `divide_space` offers a base of only 10
//
// In the last row, `most_held_` keeps the base at 16. Otherwise the base would shrink with the
// space, and appends would use up the reserve. Only a store that starts on such a disk gets the
// smaller base.
//
// When a write then finds no space, the directory is full, and `release_piece` frees about 1 MiB at
// a time. Logs may use 12 MiB. The last quarter is for the data directory's own files. If 10 MiB
// are left, `refill` waits until the file system reports the missing 6 MiB as free, plus a margin
// of 4. Appends resume once it has allocated those 6 MiB, which also proves that no quota is in the
// way.
#include "txn/datadir/reserve.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "storage/io/held_space.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/space_budget.h"

namespace oncelog {
namespace {

/// The space that a log may need to close: one more block for each of three indexes, a snapshot and
/// the epoch checkpoint.
constexpr std::int64_t kClosingBytesPerLog = 20 << 10;
/// Inodes reserved per log, as empty files (*spares*). A close can create six files: three indexes,
/// a snapshot, the epoch checkpoint and the segment of a deferred roll. Logs may use only 3/4 of
/// the reserve, so each needs eight.
constexpr std::int64_t kSparesPerLog = 8;
constexpr std::int64_t kSparesPerDirectory = 32;
constexpr std::int64_t kSparesPerRefill = 512;
/// If the file system has this many free inodes beyond those that the logs need, none are reserved:
/// the empty files would only clutter the directory. The reserve files hold a few in any case.
constexpr std::int64_t kPlentyOfInodes = 100'000;
/// After a write has hit a quota, the free space that was reported then is ignored for this many
/// measurements. That is about a minute on a disk that is short of space.
constexpr std::int64_t kUnusableMeasurements = 1200;
/// With this many times the reserve free, appends are unlikely to fill the disk before it is
/// written.
constexpr std::int64_t kLargeDiskFactor = 16;

std::int64_t spares_for(std::int64_t logs) {
  return kSparesPerDirectory + std::max<std::int64_t>(logs, 0) * kSparesPerLog;
}

}  // namespace

Reserve::Reserve(FileSystem& files, std::string directory, int descriptor)
    : files_(files),
      directory_(std::move(directory)),
      descriptor_(descriptor),
      held_(files, directory_) {}

Status Reserve::open() {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(directory_));
  const std::lock_guard lock(mutex_);
  ONCELOG_TRY(held_.load(entries));
  existed_ = !held_.empty();
  wanted_ = held_.bytes();
  most_spares_ = held_.spares();
  logs_ = std::ranges::count_if(entries, [](const DirEntry& entry) {
    if (entry.type != FileType::kDirectory) return false;
    const auto name = parse_directory_name(entry.name);
    return name && name->state == DirectoryState::kLive;
  });
  return {};
}

Status Reserve::watch(std::int64_t bytes, std::int64_t tail_bytes) {
  ONCELOG_ASSERT(bytes >= 0 && tail_bytes >= 0);
  std::unique_lock lock(mutex_);
  configured_ = bytes;
  least_tail_room_ = tail_bytes;
  tail_room_ = tail_bytes;
  wanted_ = whole_bytes();
  most_held_ = std::min(held_.bytes(), whole_bytes());
  has_inode_limit_ = bytes > 0 && free_inodes(descriptor_).has_value();
  is_watched_ = true;
  ONCELOG_TRY(held_.reallocate(most_held_, std::min(most_held_.load(), bytes)));
  if (!has_inode_limit_) ONCELOG_TRY(held_.set_spares(0));
  if (existed_ && held_.bytes() < whole_bytes()) {
    ONCELOG_TRY_ASSIGN(const bool has_space, measure_space());
    if (!has_space) set_full();
  } else if (bytes > 0 && !existed_ && measure_space().ok() && is_urgent()) {
    lock.unlock();
    // On a small disk, the first appends need a piece. After an error, the periodic refill retries.
    static_cast<void>(refill());
  }
  return {};
}

/// The space that the logs need to close. Closed ones count too, because they may be opened.
std::int64_t Reserve::closing_bytes() const {
  return logs_ * kClosingBytesPerLog + log_state_bytes_;
}

/// The base on a large disk. It is the configured size, as long as half of that lets all logs
/// close. Beyond that it grows in large steps, so that it rarely changes.
std::int64_t Reserve::without_tails() const {
  const std::int64_t configured = configured_;
  const std::int64_t missing = room_for(closing_bytes()) - configured / 2;
  if (configured == 0 || missing <= 0) return configured;
  const std::int64_t step = 4 * ReserveFiles::step_of(configured);
  return configured + (missing + step - 1) / step * step;
}

std::int64_t Reserve::whole_spares() const {
  return are_inodes_scarce_ ? spares_for(logs_) : 0;
}

/// Adapts the budget to the disk. Returns whether the missing part of the base fits, plus a quarter
/// so that appends do not fill the disk again at once. REQUIRES: mutex_ is held.
Result<bool> Reserve::measure_space() {
  ONCELOG_TRY_ASSIGN(free_, files_.free_bytes(directory_));
  if (--unusable_measurements_ <= 0) unusable_ = 0;
  // The upper bound keeps the sums below from overflowing when 8 EiB are free.
  const std::int64_t usable = std::clamp<std::int64_t>(free_ - unusable_, 0, kUnknownFreeBytes);
  std::int64_t space = usable + (is_watched_ ? held_.bytes() : 0);
  std::int64_t tail_bytes = 0;
  std::int64_t tail_room = 0;
  for (const auto& [number, usage] : journals_) {
    space += usage.file_bytes;
    tail_bytes += usage.tail_bytes;
    tail_room += room_for(usage.tail_bytes_max);
  }
  if (may_be_partial()) tail_room_ = std::max(tail_room, least_tail_room_.load());
  const std::int64_t base_max = without_tails();
  const SpaceBudget budget = divide_space(space, base_max, tail_room_);
  journal_budget_ = budget.journal_bytes;
  // The base never falls below what was once held. Otherwise it would shrink as the disk fills, and
  // appends would get the space that was meant for markers and checkpoints.
  base_ = std::max({budget.base_bytes, std::min(most_held_.load(), base_max),
                    may_be_partial() ? 0 : configured_.load()});
  if (is_watched_) {
    wanted_ = base_ + budget.tail_bytes;
    is_disk_large_ = usable / kLargeDiskFactor >= base_max + least_tail_room_;
    // The tails in memory keep their room until they are written; see `journal_allowance`.
    const std::int64_t needed = std::max<std::int64_t>(wanted_, 2 * tail_bytes);
    // A target that depends on the load or the free space fluctuates, so tolerate some excess
    // before shrinking the files.
    const bool is_steady = needed == base_max + least_tail_room_;
    if (held_.bytes() - needed > (is_steady ? 0 : budget.tail_bytes / 4)) {
      ONCELOG_TRY(held_.reallocate(needed, base_));
      ONCELOG_TRY_ASSIGN(free_, files_.free_bytes(directory_));
    }
  }
  return free_ >= std::max<std::int64_t>(0, base_ - held_.bytes()) + base_ / 4;
}

/// As `measure_space`, for the spares. They take at most half of the inodes that are left.
/// REQUIRES: mutex_ is held.
bool Reserve::measure_inodes() {
  const std::optional<std::int64_t> free =
      has_inode_limit_ ? free_inodes(descriptor_) : std::nullopt;
  const std::int64_t left = free.value_or(0) + held_.spares();
  const std::int64_t plenty = kPlentyOfInodes + 2 * spares_for(logs_);
  are_inodes_scarce_ = free && left < (held_.spares() > 0 ? 2 * plenty : plenty);
  wanted_spares_ = std::min(whole_spares(), std::max(most_spares_, left / 2));
  most_spares_ = std::min(most_spares_, wanted_spares_);
  return held_.spares() >= most_spares_ || left >= most_spares_ + most_spares_ / 4;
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
  return (may_be_partial() ? std::min(most_held_.load(), wanted_.load()) : wanted_.load()) / 4;
}

std::optional<std::int64_t> Reserve::journal_allowance() const {
  if (!may_be_partial()) return std::nullopt;
  const std::int64_t covered = std::min(held_.bytes(), wanted_.load());
  const std::int64_t room = covered - without_tails();
  if (!is_full() && (room >= least_tail_room_ || is_disk_large_)) {
    const std::int64_t counted = std::max(room, least_tail_room_.load());
    if (counted >= tail_room_) return std::nullopt;
    return counted / 4 * 3;
  }
  // The remaining third is for the group that crosses the limit, and for markers.
  return std::max<std::int64_t>(0, covered - kept_bytes() - closing_bytes()) / 3 * 2;
}

bool Reserve::release_piece(Demand& demand) {
  set_full();
  const std::lock_guard lock(mutex_);
  const std::int64_t quarter = kept_bytes();
  const std::int64_t kept = demand.use == Use::kDirectory ? 0 : quarter;
  const std::int64_t before = held_.bytes();
  const std::int64_t held = std::min(before, demand.held_bytes_max);
  if (held <= kept) return false;
  const std::int64_t step = ReserveFiles::step_of(wanted_);
  const std::int64_t target = std::max(kept, held - step);
  const std::int64_t spares = held_.spares();
  // The spares are released in proportion.
  static_cast<void>(held_.set_spares(
      std::min(spares, most_spares_ * target / std::max<std::int64_t>(4 * quarter, 1))));
  if (!held_.shrink_towards(target, std::max(kept, target - step)).ok()) return false;
  // If nothing was freed, the next reserve file is too large to release whole. Splitting it means
  // deleting it and allocating a part again, and other writers can take the space in between. So
  // risk that only if the releasable bytes exceed a quarter of those that must be kept.
  const bool divides = held_.bytes() == before && before - kept > kept / 4;
  if (divides && !held_.reallocate(target, target).ok()) return false;
  demand.held_bytes_max = std::min(target, held_.bytes());
  return held_.bytes() < before || held_.spares() < spares;
}

bool Reserve::release_spare_bytes(std::int64_t bytes) {
  std::unique_lock lock(mutex_);
  const Result<std::int64_t> free = files_.free_bytes(directory_);
  if (!free.ok()) return false;
  const std::int64_t missing = bytes - std::max<std::int64_t>(*free - unusable_, 0);
  if (missing <= 0) return true;
  // The last release can overshoot by a piece, and one more is for the markers.
  std::int64_t needed = kept_bytes() + closing_bytes() + 2 * ReserveFiles::step_of(wanted_);
  for (const auto& [number, usage] : journals_)
    needed += usage.tail_bytes;
  const std::int64_t target = held_.bytes() - missing;
  if (target < needed) return false;
  lock.unlock();
  for (Demand demand; held_bytes() > target;) {
    if (!release_piece(demand)) return false;
  }
  return true;
}

/// Recreates the reserve files that another program has deleted. Unlike growth, this does not wait
/// for a margin of free space: appends would use up the freed space, and leave none for the next
/// start. REQUIRES: mutex_ is held.
Status Reserve::replace_lost() {
  const std::int64_t bytes = held_.bytes();
  const std::int64_t spares = held_.spares();
  held_.forget_lost();
  lost_bytes_ += bytes - held_.bytes();
  if (held_.bytes() < bytes) ONCELOG_TRY(held_.reallocate(bytes, base_ > 0 ? base_ : bytes));
  return held_.set_spares(spares);
}

Status Reserve::refill() {
  const std::lock_guard lock(mutex_);
  ONCELOG_TRY(replace_lost());
  ONCELOG_TRY_ASSIGN(const bool has_space, measure_space());
  if (!has_space || !measure_inodes()) return {};
  const std::int64_t held = held_.bytes();
  // The budget counts space that a journal may not have given back yet.
  const std::int64_t target = wanted_ - held <= free_ - free_ / 4 ? wanted_.load() : base_;
  if (held < target) {
    Status grown = held_.grow_towards(target, base_);
    if (!grown.ok()) {
      if (grown.error().code != ErrorCode::kDiskFull) return grown;
      Status undone = held_.shrink_towards(held, held);  // it has taken all the space
      if (may_be_partial()) distrust_free_space();
      return undone;
    }
  }
  most_held_ = std::max(most_held_.load(), held_.bytes());
  Status spared = held_.set_spares(std::min(wanted_spares_, held_.spares() + kSparesPerRefill));
  most_spares_ = std::max(most_spares_, held_.spares());
  if (held_.bytes() >= base_ && held_.spares() >= most_spares_) is_full_ = false;
  return spared;
}

}  // namespace oncelog
