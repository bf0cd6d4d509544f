// Writes the files of sealed segments, the epoch file, the sidecar and the offset checkpoints.
//
// Each of these files lets recovery skip some work, so it must not become durable before the things
// that the skipped work would have rebuilt. For a segment that was rolled at offset 100:
//
//   step  becomes durable                 why not earlier
//   1     the batches below 100, and the  all other files describe them
//         next segment's file
//   2     100.snapshot and the indexes,   a snapshot above the log end would add producers whose
//         in any order                    batches were lost
//   3     the recovery point at 100       Kafka does not check the segments below it. Without a
//                                         .txnindex it would expose aborted records, and a missing
//                                         leader epoch would never be added
//
// The epoch file is saved independently of rolls, by `save_epochs`. Step 3 also waits for it.
//
// The sidecar has its own schedule, and waits only for what recovery cannot rebuild from its
// checkpoint on: the batches below it, the .txnindex entries that it counts, and the snapshots
// below it. If step 2 has not saved those yet, the sidecar's save does so first. Offset and time
// indexes need no such order, because one segment's batches are enough to rebuild them.
//
// Writing all files during the roll would be simpler, but appends would then wait for several
// syncs.
#include "txn/log/checkpoint/derived_file_writer.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// A hard-linked backup must not change, and nothing may follow the remains of a failed write.
/// Blocks.
bool can_extend_sidecar(FileSystem& files, const std::string& directory,
                        const StoredSidecar& stored) {
  if (stored.bytes == 0) return false;
  const Result<FileStat> found = files.stat(directory + '/' + std::string(kSidecarFile));
  return found.ok() && found->link_count <= 1 && found->size == stored.bytes;
}

FileChange to_sidecar_change(SidecarWrite write) {
  return {.name = std::string(kSidecarFile),
          .bytes = std::move(write.bytes),
          .position = write.position};
}

/// The write that saves `sidecar`. Advances `stored` to its result. Blocks.
FileChange sidecar_change(FileSystem& files, const std::string& directory, Sidecar sidecar,
                          const SegmentIndexes* indexes, StoredSidecar& stored) {
  if (!can_extend_sidecar(files, directory, stored)) stored.bytes = 0;
  const OffsetIndex* const offsets = indexes == nullptr ? nullptr : indexes->offset.get();
  const TimeIndex* const times = indexes == nullptr ? nullptr : indexes->time.get();
  return to_sidecar_change(encode_sidecar_write(std::move(sidecar), offsets, times, stored));
}

}  // namespace

std::vector<FileChange> index_file_changes(Offset base_offset, const SegmentIndexes& indexes) {
  std::vector<FileChange> changes;
  changes.push_back({file_name(FileKind::kOffsetIndex, base_offset), indexes.offset->encode()});
  changes.push_back({file_name(FileKind::kTimeIndex, base_offset), indexes.time->encode()});
  changes.push_back({file_name(FileKind::kTxnIndex, base_offset), std::nullopt});
  if (!indexes.txn->empty()) changes.back().bytes = indexes.txn->encode();
  return changes;
}

FileUpdate txn_index_update(const std::string& directory,
                            const std::vector<UnsavedAborts>& segments) {
  FileUpdate update{directory};
  if (!segments.empty()) update.stages.emplace_back();
  for (const UnsavedAborts& segment : segments) {
    update.stages.back().push_back(
        {file_name(FileKind::kTxnIndex, segment.summary.base_offset),
         segment.indexes->txn->copy_below(end_offset_of(segment.summary))->encode()});
  }
  return update;
}

FileChange epoch_file_change(const std::string& text) {
  const auto bytes = std::as_bytes(std::span(text));
  return {std::string(kLeaderEpochFile), std::vector<std::byte>(bytes.begin(), bytes.end())};
}

Status write_index_files(FileSystem& files, const std::string& directory, Offset base_offset,
                         const SegmentIndexes& indexes) {
  return apply_update(files, {directory, {index_file_changes(base_offset, indexes)}});
}

DerivedFileWriter::DerivedFileWriter(const LogContext& log)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      segments_(log.segments),
      tasks_(log.tasks),
      gate_(log.gate),
      background_(log.background) {}

void DerivedFileWriter::load(const LoadedLog& loaded) {
  ONCELOG_ASSERT(!tasks_.busy());
  seals_.clear();
  stored_sidecar_ = loaded.stored_sidecar;
  starts_ = {};
  if (loaded.is_start_from_sidecar)  // a reload can find the start of a failed deletion
    env_.data_dir->raise_log_start(metadata_.name(), loaded.log_start);
  snapshots_ = loaded.snapshots;
  // Producers outlive their deleted records, so a roll at the log start offset needs a snapshot.
  // So does the close of a log that has producers but no batch.
  const Offset first = loaded.segments.front().summary.base_offset;
  const Offset without_snapshots = loaded.producers.producers().empty() ? first : first - 1;
  last_snapshot_ = snapshots_.empty() ? without_snapshots : snapshots_.back();
  recovery_point_ = loaded.recovery_point;
  sealed_end_ = 0;
  durable_end_ = loaded.log_end;
  const SidecarSegment& active = loaded.segments.back().summary;
  saved_aborts_ = {active.base_offset, active.aborted_count};
  loaded_data_end_ = active.last_offset == kNoOffset ? active.base_offset : active.last_offset + 1;
  loaded_end_ = loaded.log_end;
  last_error_.reset();
  epochs_.last = {};
  epochs_text_ = loaded.epochs.encode();
}

void DerivedFileWriter::add_snapshot_file(Offset offset) {
  const auto at = std::ranges::lower_bound(snapshots_, offset);
  if (at == snapshots_.end() || *at != offset) snapshots_.insert(at, offset);
  last_snapshot_ = std::max(last_snapshot_, offset);
}

void DerivedFileWriter::add_seal(Seal seal) {
  ONCELOG_ASSERT(seal.segment != nullptr && seal.indexes != nullptr);
  const Offset base = seal.segment->base_offset();
  seal.admission = gate_.hold(LogOperation::kIndexWrite, {base, base});
  seals_.push_back(std::move(seal));
}

/// A store without background work has no timer, so its commits also repeat the failed saves whose
/// backoff has passed.
void DerivedFileWriter::follow_durable_end(Offset durable_end) {
  durable_end_ = durable_end;
  if (!epochs_.last.ok() && !epochs_.running && background_.may_start(BackgroundTask::kEpochs))
    write_epochs({});
  start_seal();
}

void DerivedFileWriter::start_seal() {
  if (!last_error_ || !seal_waiters_.empty() || background_.may_start(BackgroundTask::kIndexes))
    retry_seal();
}

void DerivedFileWriter::retry_seal() {
  if (sealing_ || seals_.empty() || seals_.front().end > durable_end_) return;
  if (!seals_.front().has_successor) return;  // retention could delete the only segment file
  // A checkpoint may write the same index files, and calls this when done.
  if (sidecar_.running && !starts_.is_alone) return;
  sealing_ = true;
  const Seal& seal = seals_.front();
  tasks_.save(
      [directory = metadata_.directory(), base = seal.segment->base_offset(),
       indexes = seal.indexes, end = seal.end, snapshot = seal.snapshot] {
        FileUpdate update{.directory = directory, .is_background = true};
        std::vector<FileChange>& changes =
            update.stages.emplace_back(index_file_changes(base, *indexes));
        if (snapshot)
          changes.insert(changes.begin(), {file_name(FileKind::kSnapshot, end),
                                           encode_producer_snapshot(*snapshot)});
        return update;
      },
      [this](const Status& status) {
        finish_seal(status);
        if (after_seal_) write_checkpoint(std::exchange(after_seal_, nullptr));
      });
}

void DerivedFileWriter::drop_seals() {
  seals_.clear();
  notify_seal_waiters();
}

void DerivedFileWriter::when_sealed(std::function<void()> then, Offset end) {
  seal_waiters_.emplace_back(end, std::move(then));
  start_seal();
  notify_seal_waiters(seals_.empty() ? kUnlimited : seals_.front().segment->base_offset());
}

void DerivedFileWriter::notify_seal_waiters(Offset sealed_end) {
  std::vector<std::function<void()>> ready;
  for (auto& [end, then] : std::exchange(seal_waiters_, {})) {
    if (end <= sealed_end) {
      ready.push_back(std::move(then));
    } else {
      seal_waiters_.emplace_back(end, std::move(then));
    }
  }
  for (const std::function<void()>& then : ready)
    then();
}

void DerivedFileWriter::finish_seal(const Status& status) {
  sealing_ = false;
  if (seals_.empty()) return;  // `drop_seals` ran during the write
  background_.record(BackgroundTask::kIndexes, status);
  if (!status.ok()) {
    last_error_ = status.error();
    notify_seal_waiters();
    return;  // BackgroundTasks repeats it
  }
  last_error_.reset();
  const Seal& seal = seals_.front();
  const Offset end = seal.end;
  if (seal.snapshot) add_snapshot_file(end);
  saved_aborts_ = std::max(saved_aborts_, {end, 0});
  seal.segment->unpin();
  seals_.erase(seals_.begin());
  sealed_end_ = end;
  cover_sealed_segments();
  start_seal();
  notify_seal_waiters(seals_.empty() ? kUnlimited : seals_.front().segment->base_offset());
}

void DerivedFileWriter::cover_sealed_segments() {
  if (advance_recovery_point(sealed_end_)) write_offset_checkpoints();
}

bool DerivedFileWriter::advance_recovery_point(Offset durable_end) {
  if (!are_epochs_saved()) return false;
  const Offset bound = seals_.empty() ? durable_end : seals_.front().segment->base_offset();
  Offset point = std::min(durable_end, bound);
  if (point <= loaded_end_) point = std::min(point, loaded_data_end_);
  if (point <= recovery_point_) return false;
  recovery_point_ = point;
  env_.data_dir->set_recovery_point(metadata_.name(), point);
  return true;
}

void DerivedFileWriter::run_coalesced(CoalescedWrite& write,
                                      const std::function<void(Done)>& start) {
  write.wanted = true;
  if (write.running) return;
  write.running = true;
  write.wanted = false;
  std::vector<Done> waiting = std::exchange(write.waiting, {});
  start([this, &write, start, waiting = std::move(waiting)](const Status& status) {
    write.running = false;
    write.last = status;
    if (write.wanted) run_coalesced(write, start);
    for (const Done& one : waiting)
      one(status);
  });
}

void DerivedFileWriter::write_offset_checkpoints(Done done) {
  if (done) offset_checkpoints_.waiting.push_back(std::move(done));
  run_coalesced(offset_checkpoints_,
                [this](Done ended) { tasks_.write_offset_checkpoints(std::move(ended)); });
}

void DerivedFileWriter::save_log_start(Offset current, Offset start, Done done) {
  if (log_start_saves_ == 0) {
    log_start_saved_ =
        env_.data_dir->stored_log_start(metadata_.name(), current).value_or(kNoOffset);
    log_start_wanted_ = current;
  }
  log_start_wanted_ = std::max(log_start_wanted_, start);
  env_.data_dir->set_log_start(metadata_.name(), log_start_wanted_);
  ++log_start_saves_;
  write_offset_checkpoints([this, start, done = std::move(done)](const Status& status) {
    ONCELOG_ASSERT(log_start_saves_ > 0);
    --log_start_saves_;
    if (status.ok()) log_start_saved_ = std::max(log_start_saved_, start);
    // A log start offset whose save failed must not appear in a later checkpoint.
    if (!status.ok() && log_start_saves_ == 0)
      env_.data_dir->set_log_start(metadata_.name(), log_start_saved_);
    done(status);
  });
}

void DerivedFileWriter::append_log_start(Offset start, Done done) {
  starts_.wanted = std::max(starts_.wanted, start);
  sidecar_.waiting.emplace_back([this, start, done = std::move(done)](const Status& saved) {
    if (!saved.ok()) {
      starts_.failed = std::max(starts_.failed, start);
      save_log_start(segments_.local_start().offset, start, done);
    } else {
      // A concurrent `save_log_start` must not lower the entry.
      log_start_wanted_ = std::max(log_start_wanted_, start);
      log_start_saved_ = std::max(log_start_saved_, start);
      env_.data_dir->raise_log_start(metadata_.name(), start);
      done(saved);
    }
    start_seal();
  });
  const bool follows_checkpoint = is_checkpoint_wanted_ || (sidecar_.running && !starts_.is_alone);
  run_sidecar_write();
  if (follows_checkpoint) expedite_sidecar();  // that one may queue behind other logs
}

void DerivedFileWriter::save_epochs(const LeaderEpochCache& epochs, Done done) {
  epochs_text_ = epochs.encode();
  write_epochs(std::move(done));
}

void DerivedFileWriter::ensure_epochs_saved(Done done) {
  if (are_epochs_saved()) return done({});
  write_epochs(std::move(done));
}

void DerivedFileWriter::write_epochs(Done done) {
  if (done) epochs_.waiting.push_back(std::move(done));
  run_coalesced(epochs_, [this](Done ended) {
    tasks_.save(
        [directory = metadata_.directory(), text = epochs_text_] {
          return FileUpdate{directory, {{epoch_file_change(text)}}};
        },
        [this, ended = std::move(ended)](const Status& saved) {
          background_.record(BackgroundTask::kEpochs, saved);
          ended(saved);
          if (lifecycle_.is_open()) cover_sealed_segments();
        });
  });
}

DerivedFileWriter::Snapshots DerivedFileWriter::unsaved_snapshots_below(Offset end) const {
  Snapshots unsaved;
  for (const Seal& seal : seals_) {
    if (seal.snapshot && seal.end < end) unsaved.emplace(seal.end, seal.snapshot);
  }
  return unsaved;
}

bool DerivedFileWriter::has_unsaved_aborts(const SidecarSegment& segment) const {
  return segment.aborted_count > 0 &&
         std::pair(segment.base_offset, segment.aborted_count) > saved_aborts_;
}

std::vector<UnsavedAborts> DerivedFileWriter::unsaved_aborts(const Sidecar& sidecar) const {
  std::vector<UnsavedAborts> unsaved;
  const auto add = [&](const SidecarSegment& summary) {
    if (!has_unsaved_aborts(summary)) return;
    // A segment is listed and pins its indexes until they are saved.
    const LogSegment& segment = *segments_.all().at(segments_.list()->floor(summary.base_offset));
    ONCELOG_ASSERT(segment.pinned_indexes() != nullptr);
    unsaved.push_back({summary, segment.pinned_indexes()});
  };
  std::ranges::for_each(sidecar.sealed, add);
  add(sidecar.active.segment);
  return unsaved;
}

void DerivedFileWriter::save_sidecar(Checkpoint checkpoint, Done done) {
  checkpoint_ = std::make_shared<Checkpoint>(std::move(checkpoint));
  is_checkpoint_wanted_ = true;
  sidecar_.waiting.emplace_back([this, done = std::move(done)](const Status& saved) {
    done(saved);
    start_seal();
  });
  run_sidecar_write();
}

void DerivedFileWriter::run_sidecar_write() {
  run_coalesced(sidecar_, [this](const Done& ended) {
    starts_.running = std::max(starts_.saved, std::exchange(starts_.wanted, 0));
    starts_.is_alone = !std::exchange(is_checkpoint_wanted_, false);
    const Done finish = [this, ended](const Status& saved) {
      if (saved.ok()) starts_.saved = starts_.running;
      if (saved.ok() && !starts_.is_alone) starts_.failed = 0;
      ended(saved);
    };
    starts_.is_alone ? write_start(finish) : write_checkpoint(finish);
  });
}

void DerivedFileWriter::write_start(const Done& ended) {
  is_sidecar_urgent_ = false;
  const auto after = std::make_shared<StoredSidecar>();
  const auto plan = [&files = *env_.files, directory = metadata_.directory(),
                     start = starts_.running, before = stored_sidecar_, after] {
    FileUpdate update{directory};
    *after = before;
    if (can_extend_sidecar(files, directory, before)) {
      update.stages = {{to_sidecar_change(encode_start_write(start, *after))}};
    } else {
      after->bytes = 0;
    }
    return update;
  };
  const auto finish = [this, after, ended](const Status& saved) {
    if (saved.ok()) stored_sidecar_ = *after;
    if (!saved.ok()) stored_sidecar_.bytes = 0;
    ended(saved.ok() && after->bytes == 0
              ? make_error(ErrorCode::kBusy, "the sidecar has to be replaced first")
              : saved);
  };
  tasks_.save(plan, finish, nullptr, true);
}

void DerivedFileWriter::write_checkpoint(const Done& ended) {
  const std::shared_ptr<const Checkpoint> now = checkpoint_;
  const std::vector<UnsavedAborts> unsaved = unsaved_aborts(now->sidecar);
  const Snapshots snapshots = unsaved_snapshots_below(now->sidecar.active.offset);
  const bool is_alone = unsaved.empty() && snapshots.empty();
  if (sealing_ && !is_alone) {  // it may be writing one of those files
    after_seal_ = tasks_.track(ended);
    if (is_sidecar_urgent_) tasks_.expedite_saves();
    return;
  }
  // If this is a later one than the run began with, the next run saves it again for its callers.
  if (!is_checkpoint_wanted_) checkpoint_ = nullptr;
  const auto after = std::make_shared<StoredSidecar>();
  const auto plan = [&files = *env_.files, directory = metadata_.directory(), now, unsaved,
                     snapshots, start = starts_.running, before = stored_sidecar_, after] {
    *after = before;
    FileUpdate update = txn_index_update(directory, unsaved);
    update.is_background = true;
    if (!snapshots.empty()) update.stages.resize(1);
    for (const auto& [offset, producers] : snapshots) {
      update.stages.front().push_back(
          {file_name(FileKind::kSnapshot, offset), encode_producer_snapshot(*producers)});
    }
    Sidecar sidecar = with_producers(now->sidecar, now->producers);
    sidecar.log_start = std::max(sidecar.log_start, start);
    update.stages.emplace_back().push_back(
        sidecar_change(files, directory, std::move(sidecar), now->indexes.get(), *after));
    return update;
  };
  const auto finish = [this, after, ended, snapshots,
                       active = now->sidecar.active.segment](const Status& saved) {
    if (saved.ok()) {
      stored_sidecar_ = *after;
      for (Seal& seal : seals_) {
        if (!snapshots.contains(seal.end)) continue;
        add_snapshot_file(seal.end);
        seal.snapshot = nullptr;
      }
      saved_aborts_ = std::max(saved_aborts_, {active.base_offset, active.aborted_count});
    } else {
      stored_sidecar_.bytes = 0;
    }
    background_.record(BackgroundTask::kCheckpoint, saved);
    ended(saved);
  };
  tasks_.save(plan, finish, nullptr, is_alone && stored_sidecar_.can_append(now->sidecar));
  if (is_sidecar_urgent_) expedite_sidecar();
}

Status DerivedFileWriter::save_sidecar_at_open(const Sidecar& sidecar,
                                               const SegmentIndexes* indexes,
                                               const WriteChange& write) {
  StoredSidecar after = stored_sidecar_;
  Status saved = write(sidecar_change(*env_.files, metadata_.directory(), sidecar, indexes, after));
  if (saved.ok()) stored_sidecar_ = after;
  if (!saved.ok()) stored_sidecar_.bytes = 0;
  return saved;
}

void DerivedFileWriter::expedite_sidecar() {
  is_sidecar_urgent_ = sidecar_.wanted || after_seal_ != nullptr;
  tasks_.expedite_saves();
}

}  // namespace oncelog
