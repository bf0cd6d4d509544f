// Selects the offsets of a consumer's commits.
#include "txn/client/group_progress.h"

#include <algorithm>
#include <utility>

#include "txn/offsets/client_commits.h"

namespace oncelog {

GroupProgress::GroupProgress(std::shared_ptr<OffsetStore> offsets, std::string group, Clock& clock)
    : offsets_(std::move(offsets)),
      group_(std::move(group)),
      clock_(clock),
      watchers_(commit_watchers(*offsets_)),
      losses_(count_offset_losses(*offsets_, group_)) {}

GroupProgress::~GroupProgress() {
  watchers_.unwatch(group_, watcher_);
}

/// Whether the consumer can continue from a stored offset without repeating another's work.
bool GroupProgress::Partition::accepts(Offset offset, bool is_from_consumer) const {
  if (offset == base() || offset == sought || offset == attempted) return true;
  return !is_from_consumer && offset > sought.value_or(base()) && offset <= exported_max;
}

Result<GroupProgress::Offsets> GroupProgress::load() const {
  ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> list, offsets_->offsets(group_));
  Offsets offsets;
  for (const GroupOffset& offset : list)
    offsets.emplace(offset.partition, offset);
  return offsets;
}

Status GroupProgress::check_stable(const Offsets& offsets, const TopicPartition& name) const {
  const auto found = offsets.find(name);
  if (found == offsets.end() || !found->second.pending) return {};
  return make_error(ErrorCode::kUnstableOffsetCommit,
                    "an open transaction has a pending offset commit on " + to_string(name) +
                        " for group \"" + group_ + '"');
}

Result<GroupProgress::Offsets> GroupProgress::add(const std::vector<TopicPartition>& partitions) {
  const MutexLock lock(mutex_);
  watchers_.watch(group_, watcher_, partitions);  // first, so that no commit is missed
  ONCELOG_TRY_ASSIGN(Offsets offsets, load());
  for (const TopicPartition& name : partitions)
    ONCELOG_TRY(check_stable(offsets, name));
  for (const TopicPartition& name : partitions) {
    by_name_[name] = partitions_.size();
    partitions_.emplace_back().position.next.partition = name;
    adopt(partitions_.size() - 1, offsets);
  }
  return offsets;
}

Result<GroupProgress::Offsets> GroupProgress::reload() {
  const MutexLock lock(mutex_);
  take_notices();
  ONCELOG_TRY_ASSIGN(Offsets offsets, load());
  for (const auto& [name, index] : by_name_)
    ONCELOG_TRY(check_stable(offsets, name));
  for (const auto& [name, index] : by_name_) {
    adopt(index, offsets);
    Partition& partition = partitions_[index];
    partition.attempted.reset();
    partition.exported_max = kNoOffset;
    if (partition.has_commit) partition.sought.reset();
    if (partition.sought) offsets.erase(name);  // a stored first position does not undo a seek
  }
  return offsets;
}

/// Takes the partition's stored offset from the group's `offsets`.
void GroupProgress::adopt(std::size_t index, const Offsets& offsets) {
  Partition& partition = partitions_[index];
  if (const auto found = offsets.find(partition.position.next.partition); found != offsets.end()) {
    if (!partition.stored || partition.stored->offset != found->second.offset)
      partition.has_commit = true;
    partition.stored = found->second;
    oldest_ms_ = std::min(oldest_ms_, found->second.commit_ms);
  } else {
    partition.stored.reset();
  }
  notices_.erase(index);
  classify(index);
}

void GroupProgress::classify(std::size_t index) {
  const auto include_if = [index](Indexes& indexes, bool condition) {
    if (condition) {
      indexes.insert(index);
    } else {
      indexes.erase(index);
    }
  };
  const Partition& partition = partitions_[index];
  const auto& [next, start, returned_end] = partition.position;
  const Offset base = partition.base();
  const bool is_known = partition.writing == 0 && !notices_.contains(index);
  const bool is_stored =
      partition.stored && base == next.offset && partition.stored->fingerprint == next.fingerprint;
  const bool has_advanced = partition.stored ? base < next.offset : base <= next.offset;
  include_if(changed_, !is_known || !is_stored || partition.must_write);
  include_if(idle_advances_, is_known && has_advanced && std::max(start, returned_end) <= base);
  include_if(with_uncommitted_records_, returned_end > base);
}

void GroupProgress::set_position(std::size_t partition, Position position) {
  const MutexLock lock(mutex_);
  Partition& known = partitions_[partition];
  if (known.first == kNoOffset) known.first = position.next.offset;
  known.position = std::move(position);
  classify(partition);
}

void GroupProgress::on_seek(std::size_t partition, Offset offset) {
  const MutexLock lock(mutex_);
  partitions_[partition].sought = offset;
}

void GroupProgress::on_exported(std::size_t partition, Offset offset) {
  const MutexLock lock(mutex_);
  partitions_[partition].exported_max = std::max(partitions_[partition].exported_max, offset);
}

void GroupProgress::take_notices() {
  for (const auto& [name, is_from_consumer] : watchers_.take_notices(group_, watcher_)) {
    const auto found = by_name_.find(name);
    if (found == by_name_.end()) continue;  // its `add` has failed
    Notice& notice = notices_[found->second];
    notice = {++last_number_, notice.is_from_consumer || is_from_consumer};
    classify(found->second);
  }
}

/// Drops the notices of commits that failed or are harmless, and fails if any other is left.
Status GroupProgress::review_notices() {
  take_notices();
  if (notices_.empty()) return {};
  ONCELOG_TRY_ASSIGN(const Offsets offsets, load());
  Status status;
  for (const auto& [index, notice] : std::map<std::size_t, Notice>(notices_)) {
    const Partition& partition = partitions_[index];
    const auto found = offsets.find(partition.position.next.partition);
    if (found == offsets.end() ||
        (!found->second.pending &&
         partition.accepts(found->second.offset, notice.is_from_consumer))) {
      adopt(index, offsets);
    } else if (status.ok()) {
      status = commit_conflict(group_, found->second);
    }
  }
  return status;
}

/// An unchanged offset is written again long before it could expire.
void GroupProgress::find_outdated() {
  constexpr std::int64_t kWritesPerRetention = 10;
  const std::optional<std::uint64_t> losses = count_offset_losses(*offsets_, group_);
  const bool may_be_lost = !losses || losses != losses_;
  const TimestampMs old_ms =
      clock_.wall_ms() - offsets_retention_ms(*offsets_) / kWritesPerRetention;
  if (!may_be_lost && oldest_ms_ > old_ms) return;
  losses_ = losses;
  oldest_ms_ = kUnlimited;
  for (std::size_t index = 0; index < partitions_.size(); ++index) {
    Partition& partition = partitions_[index];
    if (may_be_lost || !partition.stored || partition.stored->commit_ms <= old_ms) {
      partition.must_write = true;
      classify(index);
    } else {
      oldest_ms_ = std::min(oldest_ms_, partition.stored->commit_ms);
    }
  }
}

GroupProgress::Write GroupProgress::select(const Indexes& indexes) const {
  Write write;
  for (const std::size_t index : indexes) {
    write.partitions.push_back(index);
    write.offsets.push_back(partitions_[index].position.next);
  }
  return write;
}

GroupProgress::Write GroupProgress::begin(Write write) {
  if (write.announcement == nullptr)
    write.announcement = watchers_.announce(group_, write.offsets, &watcher_);
  write.time_ms = clock_.wall_ms();
  write.number = ++last_number_;
  for (std::size_t i = 0; i < write.partitions.size(); ++i) {
    Partition& partition = partitions_[write.partitions[i]];
    partition.writing = write.number;
    partition.attempted = write.offsets[i].offset;
    classify(write.partitions[i]);
  }
  return write;
}

GroupProgress::Write GroupProgress::write_offset(std::size_t partition, GroupOffset offset) {
  const MutexLock lock(mutex_);
  take_notices();
  Write write;
  write.partitions.push_back(partition);
  write.offsets.push_back(std::move(offset));
  return begin(std::move(write));
}

GroupProgress::Write GroupProgress::write_changed() {
  const MutexLock lock(mutex_);
  take_notices();
  find_outdated();
  return begin(select(changed_));
}

Result<GroupProgress::Write> GroupProgress::claim_changed() {
  const MutexLock lock(mutex_);
  while (true) {
    ONCELOG_TRY(review_notices());
    find_outdated();
    Write write = select(changed_);
    ONCELOG_TRY_ASSIGN(write.announcement, watchers_.claim(group_, write.offsets, watcher_));
    if (write.announcement != nullptr) return begin(std::move(write));
  }
}

GroupProgress::Write GroupProgress::claim_idle_advances() {
  const MutexLock lock(mutex_);
  static_cast<void>(review_notices());  // a partition that keeps its notice is not selected
  if (idle_advances_.empty() || !with_uncommitted_records_.empty()) return {};
  Write write = select(idle_advances_);
  write.is_requested = false;
  auto claimed = watchers_.claim(group_, write.offsets, watcher_);
  if (!claimed.ok() || *claimed == nullptr) return {};
  write.announcement = std::move(claimed).value();
  return begin(std::move(write));
}

void GroupProgress::finish(Write& write, bool is_stored) {
  const MutexLock lock(mutex_);
  write.announcement.reset();
  for (std::size_t i = 0; i < write.partitions.size(); ++i) {
    const std::size_t index = write.partitions[i];
    Partition& partition = partitions_[index];
    if (partition.writing != write.number) continue;  // a later write decides
    partition.writing = 0;
    partition.must_write = !is_stored;
    if (is_stored) {
      partition.stored.emplace(std::move(write.offsets[i])).commit_ms = write.time_ms;
      oldest_ms_ = std::min(oldest_ms_, write.time_ms);
      const auto notice = notices_.find(index);
      if (notice != notices_.end() && notice->second.number < write.number) notices_.erase(notice);
    }
    if (is_stored && write.is_requested) {
      partition.has_commit = true;
      partition.sought.reset();
    }
    classify(index);
  }
}

}  // namespace oncelog
