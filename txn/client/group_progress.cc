// Selects the offsets of a consumer's commits.
#include "txn/client/group_progress.h"

#include <algorithm>
#include <utility>

#include "txn/offsets/client_commits.h"
#include "txn/records/fingerprint.h"

namespace oncelog {
namespace {

void move_offset(GroupOffset& stored, const GroupOffset& position) {
  stored.offset = position.offset;
  stored.fingerprint = position.fingerprint;
}

}  // namespace

GroupProgress::GroupProgress(std::shared_ptr<OffsetStore> offsets, std::string group, Clock& clock)
    : offsets_(std::move(offsets)),
      group_(std::move(group)),
      clock_(clock),
      watchers_(commit_watchers(*offsets_)),
      losses_(count_offset_losses(*offsets_, group_)) {}

GroupProgress::~GroupProgress() {
  watchers_.unwatch(group_, watcher_);
}

/// Whether the consumer can continue after the group has got `offset`, without repeating work.
bool GroupProgress::Partition::continues(const StoredOffset& offset) const {
  if (offset.origin.kind != OffsetKind::kCommit) return true;
  if (is_sought && offset.offset == start.offset) return true;
  if (offset.offset != base()) return false;
  if (!stored) return true;
  // After a truncation, the same offset can follow other records.
  const Fingerprint::Batch before = decode_fingerprint(stored->fingerprint).batch;
  const Fingerprint::Batch now = decode_fingerprint(offset.fingerprint).batch;
  return before.base_offset < 0 || now.base_offset < 0 || before == now;
}

/// Whether a commit can skip the position.
bool GroupProgress::Partition::is_committed() const {
  if (!stored || must_write || !movers.empty()) return false;
  if (has(OffsetKind::kProvisional) || (has(OffsetKind::kStart) && is_sought)) return false;
  return base() == position.next.offset && stored->fingerprint == position.next.fingerprint;
}

/// Whether the consumer has read from the stored offset to its position, and found no record.
bool GroupProgress::Partition::can_advance() const {
  if (!stored || has(OffsetKind::kProvisional) || base() >= position.next.offset) return false;
  if (unstored_start) return false;
  // An operator has moved the offset, because the job has had no record to commit.
  if (movers.contains(CommitWatchers::kUnknownWriter) && position.returned_end == kNoOffset)
    return false;
  return std::max(start.offset, position.returned_end) <= base();
}

/// A fingerprint keeps a broker from expiring the offset.
bool GroupProgress::Partition::is_incomplete(bool is_reading) const {
  if (!stored) return needs_start;
  if (!is_reading || stored->offset < 0) return false;
  return needs_start || unstored_start || stored->fingerprint.empty() ||
         stored->origin.partition_count < partition_count;
}

/// The offset that the consumer stores by itself. It keeps the application's fields, such as the
/// metadata.
StoredOffset GroupProgress::Partition::unrequested(bool is_reading) const {
  StoredOffset next{unstored_start.value_or(start),
                    {is_reading ? OffsetKind::kStart : OffsetKind::kProvisional}};
  if (stored && !needs_start) {
    next = *stored;
    if (unstored_start) move_offset(next, *unstored_start);
    if (next.fingerprint.empty()) next.fingerprint = encode_fingerprint({});
    next.commit_ms = next.expire_ms = kNoTimestamp;
  }
  next.origin.partition_count = std::max(next.origin.partition_count, partition_count);
  return next;
}

Result<GroupProgress::Offsets> GroupProgress::load() const {
  return stored_offsets(*offsets_, group_);
}

std::vector<TopicPartition> GroupProgress::partition_names() {
  const MutexLock lock(mutex_);
  std::vector<TopicPartition> names;
  names.reserve(by_name_.size());
  for (const auto& entry : by_name_)
    names.push_back(entry.first);
  return names;
}

GroupProgress::Reading GroupProgress::reading_of(const TopicPartition& name) {
  const MutexLock lock(mutex_);
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return {};
  const Partition& partition = partitions_[found->second];
  return {partition.start.offset, partition.position.returned_end, partition.position.next.offset};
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

void GroupProgress::require_start(std::size_t partition) {
  const MutexLock lock(mutex_);
  if (!partitions_[partition].stored) partitions_[partition].needs_start = true;
  classify(partition);
}

void GroupProgress::on_subscribed() {
  const MutexLock lock(mutex_);
  const TopicPartition* highest = nullptr;
  for (auto one = by_name_.end(); one != by_name_.begin();) {
    --one;
    if (highest == nullptr || highest->topic != one->first.topic) highest = &one->first;
    partitions_[one->second].partition_count = highest->partition + 1;
    classify(one->second);
  }
}

void GroupProgress::on_reading() {
  const MutexLock lock(mutex_);
  is_reading_ = true;
  for (std::size_t index = 0; index < partitions_.size(); ++index)
    classify(index);
}

Result<std::vector<GroupProgress::Resume>> GroupProgress::reload() {
  const MutexLock lock(mutex_);
  take_notices();
  ONCELOG_TRY_ASSIGN(const Offsets offsets, load());
  for (const auto& [name, index] : by_name_)
    ONCELOG_TRY(check_stable(offsets, name));
  std::vector<Resume> resumes(partitions_.size());
  for (std::size_t index = 0; index < partitions_.size(); ++index) {
    adopt(index, offsets);
    Partition& partition = partitions_[index];
    if (partition.has(OffsetKind::kCommit)) partition.is_sought = false;
    if (!partition.is_sought) resumes[index].offset = partition.stored;
    // A commit of exactly the returned records shares their fate, whoever has written it.
    resumes[index].is_from_another = partition.has(OffsetKind::kCommit) &&
                                     !partition.movers.empty() &&
                                     partition.base() != partition.position.returned_end;
    partition.movers.clear();
    classify(index);
  }
  return resumes;
}

/// Takes the partition's stored offset from the group's `offsets`, and its writers from the notice.
void GroupProgress::adopt(std::size_t index, const Offsets& offsets) {
  Partition& partition = partitions_[index];
  Notice notice;
  if (auto node = notices_.extract(index)) notice = std::move(node.mapped());
  partition.reviewed = std::max(partition.reviewed, notice.number);
  const auto found = offsets.find(partition.position.next.partition);
  if (found == offsets.end()) {
    partition.stored.reset();
    partition.movers.clear();
    return classify(index);
  }
  const StoredOffset& now = found->second;
  if (!partition.continues(now)) partition.movers.merge(notice.writers);
  partition.stored = now;
  partition.needs_start = partition.has(OffsetKind::kProvisional);
  oldest_ms_ = std::min(oldest_ms_, now.commit_ms);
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
  Partition& partition = partitions_[index];
  if (partition.unstored_start) {
    const bool is_lower =
        partition.has(OffsetKind::kStart) && partition.unstored_start->offset < partition.base();
    if (!partition.needs_start && !is_lower) partition.unstored_start.reset();
    include_if(unstored_starts_, partition.unstored_start.has_value());
  }
  const bool is_known = partition.writing == 0 && !notices_.contains(index);
  include_if(changed_, !is_known || !partition.is_committed());
  include_if(moved_, !partition.movers.empty());
  include_if(incomplete_, is_known && partition.is_incomplete(is_reading_));
  include_if(idle_advances_, is_known && partition.can_advance());
  include_if(with_uncommitted_records_, partition.position.returned_end > partition.base());
}

void GroupProgress::set_start(std::size_t partition, GroupOffset start) {
  const MutexLock lock(mutex_);
  Partition& known = partitions_[partition];
  if (known.first.offset == kNoOffset) known.first = start;
  known.position = {start};
  known.exported_max = kNoOffset;
  known.start = std::move(start);
  classify(partition);
}

void GroupProgress::set_position(std::size_t partition, Position position) {
  const MutexLock lock(mutex_);
  partitions_[partition].position = std::move(position);
  classify(partition);
}

/// Before reading begins, a seek chooses the start. Afterwards it can only lower it. A job may look
/// at its newest record and seek back, and its next run must not begin at that record. A higher
/// start would let a crash skip records that were polled and not committed. A start below the
/// position at the open would turn a look at old records into input for the next run.
void GroupProgress::on_seek(std::size_t partition, const GroupOffset& target, Offset log_start) {
  const MutexLock lock(mutex_);
  take_notices();  // earlier commits are judged by the position that they followed
  Partition& known = partitions_[partition];
  known.is_sought = true;
  if (is_reading_ && (known.needs_start || known.has(OffsetKind::kStart))) {
    StoredOffset start = known.unrequested(true);
    const GroupOffset& lowest = target.offset < known.first.offset ? known.first : target;
    // A start out of range fails the next run, which is right only if it is the job's own position.
    const bool is_valid =
        target.offset >= 0 && (lowest.offset >= log_start || target.offset == known.first.offset);
    if ((is_valid && lowest.offset < start.offset) || start.offset < 0) {  // -1 cannot be stored
      move_offset(start, lowest);
      // The write of the higher start may still be queued. The next write follows it.
      if (!known.is_writing_commit) known.writing = 0;
    }
    known.unstored_start = std::move(start);
  }
  classify(partition);
}

bool GroupProgress::has_unstored_start() {
  const MutexLock lock(mutex_);
  return !unstored_starts_.empty();
}

void GroupProgress::on_exported(std::size_t partition, Offset offset) {
  const MutexLock lock(mutex_);
  take_notices();  // earlier commits are judged by the earlier exports
  partitions_[partition].exported_max = std::max(partitions_[partition].exported_max, offset);
}

void GroupProgress::take_notices() {
  for (auto& [name, taken] : watchers_.take_notices(group_, watcher_)) {
    const auto found = by_name_.find(name);
    if (found == by_name_.end()) continue;  // its `add` has failed
    // `OffsetStore::commit` does not know its caller, who may have taken this consumer's position.
    const Partition& partition = partitions_[found->second];
    const Offset from = partition.is_sought ? partition.start.offset : partition.base();
    if (taken.of_unknown_writer >= std::min(from, partition.exported_max) &&
        taken.of_unknown_writer <= partition.exported_max && partition.exported_max >= 0)
      taken.writers.erase(CommitWatchers::kUnknownWriter);
    Notice& notice = notices_[found->second];
    notice.number = ++last_number_;
    notice.writers.merge(taken.writers);
    classify(found->second);
  }
}

/// Loads the offsets of `indexes` and of the partitions that have a notice. One that is pending
/// keeps its notice, and fails the call.
Status GroupProgress::review(Indexes indexes) {
  take_notices();
  for (const auto& [index, notice] : notices_)
    indexes.insert(index);
  if (indexes.empty()) return {};
  ONCELOG_TRY_ASSIGN(const Offsets offsets, load());
  Status status;
  for (const std::size_t index : indexes) {
    const auto found = offsets.find(partitions_[index].position.next.partition);
    if (found == offsets.end() || !found->second.pending) {
      adopt(index, offsets);
      continue;
    }
    notices_.try_emplace(index);
    classify(index);
    if (status.ok()) status = commit_conflict(group_, found->second);
  }
  return status;
}

/// Only the transaction's own producer may have moved an offset.
Status GroupProgress::check_movers(CommitWatchers::Writer producer) {
  for (const std::size_t index : Indexes(moved_)) {
    Partition& partition = partitions_[index];
    partition.movers.erase(producer);
    classify(index);
    if (!partition.movers.empty() && partition.stored)
      return commit_conflict(group_, *partition.stored);
  }
  return {};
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

/// The write raises the partition counts together with the starts of the added partitions.
GroupProgress::Write GroupProgress::select_unrequested(bool with_advances) const {
  const bool advances = with_advances && with_uncommitted_records_.empty();
  Indexes indexes = incomplete_;
  if (advances) indexes.insert(idle_advances_.begin(), idle_advances_.end());
  Write write;
  for (const std::size_t index : indexes) {
    const Partition& partition = partitions_[index];
    StoredOffset next = partition.unrequested(is_reading_);
    if (advances && idle_advances_.contains(index)) move_offset(next, partition.position.next);
    write.partitions.push_back(index);
    write.origins.push_back(next.origin);
    write.offsets.push_back(std::move(next));
  }
  return write;
}

GroupProgress::Write GroupProgress::begin(Write write) {
  if (write.announcement == nullptr)
    write.announcement = watchers_.announce(group_, write.offsets, watcher_.id);
  write.time_ms = clock_.wall_ms();
  write.number = ++last_number_;
  for (const std::size_t index : write.partitions) {
    partitions_[index].writing = write.number;
    partitions_[index].is_writing_commit = write.origins.empty();
    classify(index);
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

Result<GroupProgress::Write> GroupProgress::claim_changed(CommitWatchers::Writer producer) {
  const MutexLock lock(mutex_);
  while (true) {
    ONCELOG_TRY(review({}));
    ONCELOG_TRY(check_movers(producer));
    find_outdated();
    Write write = select(changed_);
    ONCELOG_TRY_ASSIGN(write.announcement, watchers_.claim(group_, write.offsets, watcher_, true));
    if (write.announcement != nullptr) return begin(std::move(write));
  }
}

GroupProgress::Write GroupProgress::claim_unrequested(bool with_advances) {
  const MutexLock lock(mutex_);
  if (!with_advances && incomplete_.empty() && notices_.empty()) return {};
  // A deletion causes no notice, and the write must not undo it.
  Indexes doubtful = is_reading_ ? incomplete_ : Indexes();
  // A review loads all offsets of the group, which is too slow for a seek in each partition.
  if (!unstored_starts_.empty() && losses_ && count_offset_losses(*offsets_, group_) == losses_) {
    for (const std::size_t index : unstored_starts_) {
      if (!partitions_[index].must_write) doubtful.erase(index);
    }
  }
  const Status reviewed = review(std::move(doubtful));
  // A partition that keeps its notice is not selected.
  if (!reviewed.ok() && reviewed.error().code != ErrorCode::kTransactionAbortable) return {};
  Write write = select_unrequested(with_advances);
  if (write.offsets.empty()) return {};
  auto claimed = watchers_.claim(group_, write.offsets, watcher_, false);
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
    if (is_stored) on_stored(write, i);
    classify(index);
  }
}

void GroupProgress::on_stored(Write& write, std::size_t i) {
  const std::size_t index = write.partitions[i];
  Partition& partition = partitions_[index];
  const bool is_commit = write.origins.empty();
  // A commit keeps the partition count; see `OffsetLog::note_write`.
  const std::int32_t count =
      partition.stored ? partition.stored->origin.partition_count : partition.partition_count;
  partition.stored = {std::move(write.offsets[i]),
                      is_commit ? OffsetOrigin{OffsetKind::kCommit, count} : write.origins[i]};
  partition.stored->commit_ms = write.time_ms;
  partition.needs_start = partition.has(OffsetKind::kProvisional);
  oldest_ms_ = std::min(oldest_ms_, write.time_ms);
  if (is_commit) partition.is_sought = false;
  if (is_commit && partition.exported_max <= partition.base()) partition.exported_max = kNoOffset;
  if (partition.reviewed > write.number) {
    notices_[index].number = ++last_number_;  // another's write may have followed this one
  } else if (is_commit) {
    partition.movers.clear();
    const auto notice = notices_.find(index);
    if (notice != notices_.end() && notice->second.number < write.number) notices_.erase(notice);
  }
}

}  // namespace oncelog
