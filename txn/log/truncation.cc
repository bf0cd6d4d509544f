// Plans a truncation as a FileUpdate, so that many logs can share its flushes.
//
// The steps become durable in this order: sync the log, lower the offset checkpoints, save the
// rewound sidecar, delete the segments from the newest on, save the indexes, truncate the last
// segment, and save the leader epochs. A full truncation has no sidecar, and a recovery point of 0,
// until the files are gone.
//
// If the truncation is full or leaves the log ending below its start offset, or if corruption
// prevents rewinding the sidecar by one gap, the sidecar has only its temporary name while the
// segments change. With `sole_writer`, that distinguishes the gaps of compaction from a log that
// has lost both batches and its sidecar. Recovery, `repair` and failed saves therefore keep the
// file, until a new sidecar is renamed from it. It also has the producers of deleted segments.
//
// A log that ends below its start offset restarts empty there. Its producers are saved in a
// snapshot at that offset before the last segment is emptied.
#include "txn/log/truncation.h"

#include <algorithm>
#include <cstddef>
#include <functional>

#include "index/producer_snapshot.h"
#include "recovery/analysis/rewind.h"
#include "recovery/inspect/table_marks.h"
#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/segment/segment_files.h"

namespace oncelog {
namespace {

RewindSource rewind_source_of(const Truncation::Request& request) {
  const SegmentIndexes& active = *request.indexes;
  return {request.directory, request.state, *active.offset,
          *active.time,      *active.txn,   request.stored_log_start};
}

SegmentIndexes take_rewound_indexes(RewoundLog& log) {
  return {std::move(log.offset_index), std::move(log.time_index), std::move(log.txn_index)};
}

}  // namespace

Status save_summaries_if_damaged(const Status& outcome, FileSystem& files,
                                 const std::string& directory, const Sidecar& state) {
  if (outcome.ok() || outcome.error().code != ErrorCode::kDamaged) return {};
  return replace_file(files, directory, std::string(kSidecarFile), encode_sidecar(state));
}

Status Truncation::plan_rewind(FileSystem& files) {
  ONCELOG_ASSERT(kind() == TruncationTarget::Kind::kSuffix && request_.indexes != nullptr);
  const Sidecar& before = request_.state;
  Result<RewoundLog> rewound =
      rewind_log(files, rewind_source_of(request_), offset(), request_.options);
  // Retention may remove everything below the log start offset, so its corruption is no obstacle.
  if (!rewound.ok() && rewound.error().code == ErrorCode::kDamaged &&
      offset() <= before.log_start) {
    request_.restarts = true;
    return {};
  }
  ONCELOG_TRY(save_summaries_if_damaged(rewound.status(), files, request_.directory, before));
  ONCELOG_TRY_ASSIGN(RewoundLog log, std::move(rewound));
  result_ = std::move(log.state);
  result_->log_start = std::min(before.log_start, offset());
  indexes_ = take_rewound_indexes(log);
  // A log that ends below its start offset has only deleted records, and recovery restarts it.
  rewinds_sidecar_ = result_->active.offset >= before.log_start;
  for (std::size_t i = result_->sealed.size(); i < before.sealed.size(); ++i) {
    const SidecarSegment& next =
        i + 1 < before.sealed.size() ? before.sealed[i + 1] : before.active.segment;
    if (next.base_offset > end_offset_of(before.sealed[i]))
      bases_after_gaps_.push_back(next.base_offset);
  }
  return {};
}

void Truncation::plan_restart() {
  ONCELOG_ASSERT(!rewinds_sidecar_ && bases_after_gaps_.empty());
  result_ = Sidecar();
  result_->active.unsynced_bytes_max = request_.state.active.unsynced_bytes_max;
  result_->active.segment.base_offset = result_->active.offset = offset();
  result_->log_start = result_->active.last_stable_offset = offset();
  result_->producers = request_.target.producers;
  if (!request_.target.snapshot.empty()) result_->snapshots = {offset()};
}

Status Truncation::plan(FileSystem& files) {
  if (result_) return {};
  ONCELOG_ASSERT(offset() >= 0 && !are_files_changed_);
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(request_.directory));
  has_table_ = TableMarks::among(entries).has_table();
  if (!restarts()) ONCELOG_TRY(plan_rewind(files));
  if (restarts()) plan_restart();
  const Sidecar& before = request_.state;
  const Offset base = result_->active.segment.base_offset;
  const Offset end = result_->active.offset;
  ONCELOG_ASSERT(base <= end && end <= offset() && result_->log_start <= offset());
  // It is never raised, because it first applies to the old files. It stays below the end, or a
  // roll there would put the segment below it before its indexes are saved.
  result_->active.recovery_point = std::min(before.active.recovery_point, std::max(base, end - 1));
  // The epoch file is emptied before the segments are removed, so none of them may stay covered.
  if (restarts()) result_->active.recovery_point = 0;

  for (const DirEntry& entry : entries) {
    const std::optional<PartitionFileName> name = parse_file_name(entry.name);
    if (entry.type != FileType::kRegular || !name || name->stage != FileStage::kLive) continue;
    if (name->kind == FileKind::kLog && (restarts() || name->base_offset > base))
      removed_segments_.push_back(name->base_offset);
    if (name->kind == FileKind::kSnapshot && (restarts() || name->base_offset > end))
      removed_snapshots_.push_back(name->base_offset);
  }
  if (ends_below_start()) std::erase(removed_snapshots_, result_->log_start);  // it is replaced
  std::ranges::sort(removed_segments_, std::greater());
  return {};
}

/// A follower's truncation above the high watermark removes nothing that a table has restored.
Status Truncation::mark_for_table(FileSystem& files) const {
  ONCELOG_ASSERT(result_ && has_table_);
  const Offset first = restarts() ? request_.state.log_start : result_->active.offset;
  const Offset end = std::min(request_.state.active.offset, request_.high_watermark);
  if (first >= end) return {};
  return record_table_truncation(files, request_.directory, first, end);
}

bool Truncation::ends_below_start() const {
  return result_->active.offset < result_->log_start;
}

/// Raised first, so that the log may end anywhere below it after a crash. Lowered last, or a crash
/// would restore deleted records.
Offset Truncation::interim_log_start() const {
  return std::max(request_.state.log_start, result_->log_start);
}

/// Until a file's truncation is synced, POSIX lets a power loss keep the old size and any of the
/// removed pages. Recovery takes a valid batch that follows a hole by more than the sidecar's limit
/// for proof of corruption, and would refuse the log. So the limit must cover the removed bytes.
std::int64_t Truncation::interim_unsynced_bytes() const {
  const std::int64_t limit = result_->active.unsynced_bytes_max;
  if (!rewinds_sidecar_ || limit == kUnsyncedUnlimited) return limit;
  const Sidecar& before = request_.state;
  const SidecarSegment& kept = result_->active.segment;
  const auto sealed =
      std::ranges::find(before.sealed, kept.base_offset, &SidecarSegment::base_offset);
  const SidecarSegment& whole = sealed == before.sealed.end() ? before.active.segment : *sealed;
  return std::max(limit, whole.size - kept.size);
}

/// Removing a suffix deletes nothing before the first segment, so it never raises the entry.
std::optional<Offset> Truncation::entry_for(Offset log_start) const {
  return restarts() || request_.stored_log_start > log_start ? log_start
                                                             : request_.stored_log_start;
}

void Truncation::prepare_checkpoints(DataDir& data_dir) const {
  ONCELOG_ASSERT(result_ && !has_unsaved_aborts());
  const TopicPartition& name = request_.name;
  data_dir.set_recovery_point(name, result_->active.recovery_point);
  if (!are_files_changed_) {
    data_dir.raise_log_start_max(name, interim_log_start());  // the sidecar will not confirm it
    data_dir.set_log_start(name, entry_for(interim_log_start()).value_or(kNoOffset));
    // Nor the gaps inside removed segments, which an interrupted compaction has not recorded.
    if (request_.options.is_compacted && !restarts() && !removed_segments_.empty())
      data_dir.raise_gaps_end(name, removed_segments_.front());
  }
  // The log may end below the requested offset, which must not look like a loss.
  data_dir.lower_high_watermark(name, std::min(request_.high_watermark, result_->active.offset));
  data_dir.lower_cleaned_to(name, offset());
}

/// Snapshots join the last stage. Segments follow one at a time and newest first, so that a crash
/// leaves no gap above the log start offset.
void Truncation::add_removals(const SidecarCheckpoint& end, FileUpdate& update) const {
  for (const Offset snapshot : removed_snapshots_) {
    if (restarts() || snapshot > end.offset)
      update.stages.back().push_back({file_name(FileKind::kSnapshot, snapshot), std::nullopt});
  }
  if (restarts()) update.stages.emplace_back().push_back(epoch_file());
  Offset next_base = request_.state.active.offset;
  bool needs_order = true;
  for (const Offset base : removed_segments_) {
    if (!restarts() && base <= end.segment.base_offset) break;
    if (needs_order) update.stages.emplace_back();
    for (const FileKind kind : kSegmentFileKinds)
      update.stages.back().push_back({file_name(kind, base), std::nullopt});
    needs_order = std::exchange(next_base, base) > interim_log_start();
  }
}

FileUpdate Truncation::rewind_update(const Sidecar& state, const SegmentIndexes& indexes,
                                     TailReaders readers) const {
  ONCELOG_ASSERT(rewinds_sidecar_ && state.active.offset >= result_->active.offset);
  ONCELOG_ASSERT(state.active.recovery_point <= state.active.offset);
  FileUpdate update{request_.directory};
  update.stages.emplace_back().push_back({std::string(kSidecarFile), encode_sidecar(state)});
  add_removals(state.active, update);
  // Recovery adds missing index entries past the checkpoint, but does not remove outdated ones.
  const SidecarSegment& last = state.active.segment;
  update.stages.push_back(index_file_changes(last.base_offset, indexes));
  const SegmentTruncation kept{.size = last.size, .readers = readers, .is_synced = true};
  update.stages.emplace_back().push_back(
      {file_name(FileKind::kLog, last.base_offset), std::nullopt, kept});
  return update;
}

Status Truncation::truncate_to_last_gap(FileSystem& files) {
  ONCELOG_ASSERT(has_gap() && !are_files_changed_);
  const Offset base = bases_after_gaps_.back();
  ONCELOG_ASSERT(base > result_->active.segment.base_offset);
  Result<RewoundLog> rewound =
      rewind_to_segment(files, rewind_source_of(request_), base, request_.options);
  if (!rewound.ok() && rewound.error().code == ErrorCode::kDamaged) {
    rewinds_sidecar_ = false;  // `plan` has shown that the truncation removes the corruption
    return {};
  }
  ONCELOG_TRY_ASSIGN(RewoundLog log, std::move(rewound));
  log.state.active.recovery_point = result_->active.recovery_point;
  // A page may pin this segment too, so a new, empty file takes its place.
  ONCELOG_TRY(apply_update(
      files, rewind_update(log.state, take_rewound_indexes(log), TailReaders::kFileRanges)));
  const auto is_removed = [base](Offset file) { return file > base; };
  std::erase_if(removed_segments_, is_removed);
  std::erase_if(removed_snapshots_, is_removed);
  bases_after_gaps_.pop_back();
  return {};
}

FileChange Truncation::epoch_file() const {
  LeaderEpochCache epochs = restarts() ? LeaderEpochCache() : request_.epochs;
  // As in recovery: if all records were deleted, the entry that starts at the log end is kept.
  const Offset end = result_->active.offset;
  const bool keeps_last = !restarts() && end > 0 && end == result_->log_start;
  epochs.truncate_from_end(keeps_last ? end + 1 : end);
  return epoch_file_change(epochs.encode());
}

FileUpdate Truncation::file_update(TailReaders readers) const {
  ONCELOG_ASSERT(is_ready_for_update());
  FileUpdate update{request_.directory};
  if (are_files_changed_) return update;
  if (rewinds_sidecar_) {
    Sidecar interim = *result_;
    interim.active.unsynced_bytes_max = interim_unsynced_bytes();
    update = rewind_update(interim, indexes_, readers);
    update.stages.emplace_back().push_back(epoch_file());
    return update;
  }
  std::vector<std::vector<FileChange>>& stages = update.stages;
  const SidecarSegment& active = result_->active.segment;
  const std::string log = file_name(FileKind::kLog, active.base_offset);

  // Recovery restarts a log that ends below its start offset, and saves that sidecar itself.
  const bool saves_sidecar = !ends_below_start();
  stages.emplace_back().push_back({std::string(kSidecarFile), std::nullopt});
  add_removals(result_->active, update);
  if (restarts()) {
    stages.emplace_back().push_back({log, std::vector<std::byte>()});
    if (!result_->snapshots.empty())
      stages.back().push_back({file_name(FileKind::kSnapshot, offset()), request_.target.snapshot});
  } else if (saves_sidecar) {
    const SegmentTruncation kept{.size = active.size, .readers = readers, .is_synced = true};
    stages.emplace_back().push_back({log, std::nullopt, kept});
  } else {
    const Offset start = result_->log_start;
    stages.emplace_back().push_back(
        {.name = file_name(FileKind::kSnapshot, start),
         .bytes = encode_producer_snapshot(restore_producers(result_->producers, start)),
         .yields_to_full_disk = true});
    // Only deleted records would remain. A new, empty file needs no copy of a pinned segment.
    stages.emplace_back().push_back({log, std::vector<std::byte>()});
    // From here on, any recovery takes the producers from that snapshot. Emptying the renamed
    // sidecar gives a full disk room for the remaining files.
    stages.emplace_back().push_back({temp_file_name(kSidecarFile), std::vector<std::byte>()});
  }
  if (!restarts())
    stages.emplace_back(index_file_changes(active.base_offset, indexes_)).push_back(epoch_file());
  if (saves_sidecar)
    stages.emplace_back().push_back({std::string(kSidecarFile), encode_sidecar(*result_)});
  return update;
}

bool Truncation::finish_checkpoints(DataDir& data_dir) const {
  ONCELOG_ASSERT(is_ready_for_update());
  data_dir.set_log_start(request_.name, entry_for(result_->log_start).value_or(kNoOffset));
  // Until now, recovery needed it to accept the gaps among the removed batches.
  const bool had_gaps = data_dir.lower_gaps_end(request_.name, offset());
  return had_gaps || result_->log_start < interim_log_start();
}

/// The snapshot at the log start offset has no append times, and may not have fitted on the disk.
ProducerState Truncation::kept_producers() const {
  ONCELOG_ASSERT(ends_below_start());
  ProducerState kept =
      restore_producers(result_->producers, result_->log_start, request_.options.producers);
  kept.recent_batches() = result_->recent_batches;
  // A producer whose open transaction was removed has no known time.
  kept.renew(ProducerState::Renewed::kWithoutTime, request_.options.now_ms);
  return kept;
}

Result<LoadedLog> Truncation::load(FileSystem& files, std::uint64_t device) {
  ONCELOG_ASSERT(is_ready_for_update());
  const bool is_repeated = std::exchange(are_files_changed_, true);
  // The segment is synced now, so the interim limit has served its purpose. The lower one lets
  // recovery detect more corruption.
  if (interim_unsynced_bytes() != result_->active.unsynced_bytes_max)
    ONCELOG_TRY(replace_file(files, request_.directory, std::string(kSidecarFile),
                             encode_sidecar(*result_)));
  CheckpointedState checkpointed;
  checkpointed.recovery_point = result_->active.recovery_point;
  checkpointed.log_start = entry_for(result_->log_start);
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr recovery,
                     analyse(files, request_.directory, checkpointed, request_.options));
  // The update has synced everything that its sidecar covers.
  const bool is_covered = report_of(*recovery).sidecar_used;
  RecoveryEffects effects;
  if (is_covered && !is_repeated) effects.synced_later = device;
  ONCELOG_TRY_ASSIGN(LoadedLog loaded, apply(files, std::move(recovery), effects));
  if (ends_below_start()) loaded.producers = kept_producers();
  for (const GapFinding& gap : request_.gaps) {
    if (is_covered && !restarts() && gap.last_offset < loaded.log_end)
      loaded.report.gaps.push_back(gap);
  }
  return loaded;
}

}  // namespace oncelog
