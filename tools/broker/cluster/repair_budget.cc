// The budget is computed from the space that would be free without the copies, so it does not
// shrink as they progress.
#include "tools/broker/cluster/repair_budget.h"

#include <algorithm>

#include "storage/base/assert.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kHeadroomBytesMax = std::int64_t{1} << 30;

std::int64_t headroom_of(std::int64_t available_bytes) {
  return std::min(available_bytes / 4, kHeadroomBytesMax);
}

}  // namespace

std::int64_t segment_bytes_in(FileSystem& files, const std::string& directory) {
  const Result<std::vector<DirEntry>> entries = files.list(directory);
  if (!entries.ok()) return 0;
  std::int64_t bytes = 0;
  for (const DirEntry& entry : *entries) {
    if (!entry.name.ends_with(".log")) continue;
    const Result<FileStat> stat = files.stat(directory + '/' + entry.name);
    if (stat.ok()) bytes += stat->size;
  }
  return bytes;
}

RepairBudget::Claims RepairBudget::claims() const {
  const std::lock_guard lock(mutex_);
  return claims_;
}

std::int64_t RepairBudget::copied_bytes(const TopicPartition& name, const Claim& claim) const {
  if (claim.use == Use::kSegment) return 0;
  return segment_bytes_in(io_->files(), claim.directory + '/' + to_string(name));
}

Status RepairBudget::check_room(const Claim& wanted) const {
  ONCELOG_TRY_ASSIGN(const std::int64_t free_bytes, io_->files().free_bytes(wanted.directory));
  Claims others = claims();
  std::erase_if(others, [&](const auto& other) { return other.second.device != wanted.device; });
  std::int64_t claimed = 0;
  for (const auto& [name, claim] : others)
    claimed += claim.bytes;
  if (claimed + wanted.bytes <= free_bytes - headroom_of(free_bytes)) return {};
  std::int64_t copied = 0;
  std::int64_t outstanding = 0;
  for (const auto& [name, claim] : others) {
    const std::int64_t bytes = copied_bytes(name, claim);
    copied += bytes;
    outstanding += std::max<std::int64_t>(claim.bytes - bytes, 0);
  }
  const std::int64_t headroom = headroom_of(std::min(free_bytes, INT64_MAX - copied) + copied);
  if (outstanding + wanted.bytes <= free_bytes - headroom) return {};
  const std::string advice =
      others.empty()
          ? "add space, or stop the broker and remove the damaged directory"
          : text("it waits for {} other repairs, which still need {}", others.size(), outstanding);
  return make_error(ErrorCode::kDiskFull,
                    text("the repair needs {} bytes; {} are free, of which {} are left to other "
                         "replicas; {}",
                         wanted.bytes, free_bytes, headroom, advice))
      .at(wanted.directory);
}

Result<std::string> RepairBudget::claim(const TopicPartition& name, Use use, std::int64_t bytes,
                                        const std::vector<std::string>& directories) {
  ONCELOG_ASSERT(!directories.empty());
  const std::lock_guard admission(admission_);
  release(name);
  Status first_refusal;
  for (const std::string& directory : directories) {
    const Result<FileStat> stat = io_->files().stat(directory);
    const Claim wanted{use, bytes, directory, stat.ok() ? stat->device : 0};
    const Status room = stat.ok() ? check_room(wanted) : stat.status();
    if (room.ok()) {
      const std::lock_guard lock(mutex_);
      claims_[name] = wanted;
      return directory;
    }
    if (first_refusal.ok()) first_refusal = room;
  }
  return first_refusal.error();
}

void RepairBudget::restore(const TopicPartition& name, std::int64_t bytes,
                           const std::string& data_dir) {
  const Result<FileStat> stat = io_->files().stat(data_dir);
  const std::lock_guard lock(mutex_);
  if (stat.ok()) claims_[name] = {Use::kPartition, bytes, data_dir, stat->device};
}

bool RepairBudget::release(const TopicPartition& name) {
  const std::lock_guard lock(mutex_);
  return claims_.erase(name) > 0;
}

bool RepairBudget::has_partition_copies() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(claims_,
                             [](const auto& claim) { return claim.second.use == Use::kPartition; });
}

/// Each copy counts only itself and those before it. So the first one continues the longest, and
/// frees space for the others when it is verified.
std::set<TopicPartition> RepairBudget::find_overruns() const {
  struct Disk {
    std::int64_t free_bytes = 0;
    std::int64_t copied = 0;
  };
  std::map<std::uint64_t, Disk> disks;
  std::set<TopicPartition> overruns;
  for (const auto& [name, claim] : claims()) {
    if (claim.use != Use::kPartition) continue;
    if (!disks.contains(claim.device)) {
      const Result<std::int64_t> free_bytes = io_->files().free_bytes(claim.directory);
      if (!free_bytes.ok()) continue;
      disks[claim.device].free_bytes = *free_bytes;
    }
    Disk& disk = disks.at(claim.device);
    if (disk.free_bytes >= kHeadroomBytesMax / 2) continue;
    disk.copied += copied_bytes(name, claim);
    if (disk.free_bytes < headroom_of(disk.free_bytes + disk.copied) / 2) overruns.insert(name);
  }
  return overruns;
}

}  // namespace oncelog::tools::broker
