// Writes the files of sealed segments, the epoch file, the sidecar and the offset checkpoints.
#include "txn/engine/checkpoint/derived_file_writer.h"

#include <algorithm>
#include <utility>

#include "index/derived_file.h"
#include "storage/base/assert.h"
#include "storage/io/shortage.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// The write that saves `sidecar`. Advances `stored` to its result. Blocks.
FileChange sidecar_change(FileSystem& files, const std::string& directory, const Sidecar& sidecar,
                          const SegmentIndexes* indexes, StoredSidecar& stored) {
  const std::string name(kSidecarFile);
  if (stored.bytes > 0) {
    // A hard-linked backup must not change, and nothing may follow the remains of a failed write.
    const Result<FileStat> found = files.stat(directory + '/' + name);
    if (!found.ok() || found->link_count > 1 || found->size != stored.bytes) stored.bytes = 0;
  }
  SidecarWrite write = indexes == nullptr ? encode_sidecar_write(sidecar, nullptr, nullptr, stored)
                                          : encode_sidecar_write(sidecar, indexes->offset.get(),
                                                                 indexes->time.get(), stored);
  return {.name = name, .bytes = std::move(write.bytes), .position = write.position};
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
      tasks_(log.tasks),
      gate_(log.gate),
      background_(log.background) {}

void DerivedFileWriter::load(const LoadedLog& loaded) {
  ONCELOG_ASSERT(!tasks_.busy());
  seals_.clear();
  sealed_base_ = kNoOffset;
  saved_sidecar_end_ = 0;
  saved_entries_ = {loaded.stored_sidecar};
  snapshots_ = loaded.snapshots;
  last_snapshot_ = snapshots_.empty() ? loaded.log_start : snapshots_.back();
  recovery_point_ = loaded.recovery_point;
  durable_end_ = loaded.log_end;
  const SidecarSegment& active = loaded.segments.back().summary;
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
  sealed_base_ = seal.segment->base_offset();
  seal.admission = gate_.hold(LogOperation::kIndexWrite, {sealed_base_, sealed_base_});
  seals_.push_back(std::move(seal));
}

void DerivedFileWriter::follow_durable_end(Offset durable_end) {
  const bool advanced = durable_end > std::exchange(durable_end_, durable_end);
  if (advanced && !epochs_.last.ok() && !epochs_.running) write_epochs({});
  start_seal();
}

/// Whether the segment is sealed and the write of its derived files has not started.
bool DerivedFileWriter::is_seal_queued(Offset base) const {
  const auto waiting = seals_.begin() + (sealing_ && !seals_.empty() ? 1 : 0);
  return std::any_of(waiting, seals_.end(),
                     [base](const Seal& seal) { return seal.segment->base_offset() == base; });
}

void DerivedFileWriter::start_seal() {
  if (sealing_ || seals_.empty() || seals_.front().end > durable_end_) return;
  if (!seals_.front().has_successor) return;  // retention could delete the only segment file
  if (sidecar_.running) return;  // it may write the same index files, and calls this when done
  sealing_ = true;
  const Seal& seal = seals_.front();
  tasks_.save(
      [directory = metadata_.directory(), base = seal.segment->base_offset(),
       indexes = seal.indexes, end = seal.end, snapshot = seal.snapshot] {
        FileUpdate update{.directory = directory, .is_background = true};
        std::vector<FileChange>& changes =
            update.stages.emplace_back(index_file_changes(base, *indexes));
        if (snapshot)
          changes.insert(changes.begin(), {file_name(FileKind::kSnapshot, end), snapshot});
        return update;
      },
      [this](const Status& status) { finish_seal(status); });
}

void DerivedFileWriter::drop_seals() {
  seals_.clear();
  notify_seal_waiters();
}

void DerivedFileWriter::when_sealed(std::function<void()> then) {
  seal_waiters_.push_back(std::move(then));
  start_seal();
  if (seals_.empty()) notify_seal_waiters();
}

void DerivedFileWriter::notify_seal_waiters() {
  for (const std::function<void()>& then : std::exchange(seal_waiters_, {}))
    then();
}

void DerivedFileWriter::finish_seal(const Status& status) {
  sealing_ = false;
  if (seals_.empty()) return;  // `drop_seals` ran during the write
  background_.record(BackgroundTask::kIndexes, status);
  if (!status.ok()) {
    last_error_ = status.error();
    notify_seal_waiters();
    return;  // retried by the next `on_durable`, after a backoff, and on close
  }
  last_error_.reset();
  const Seal& seal = seals_.front();
  const Offset end = seal.end;
  if (seal.snapshot) snapshots_.push_back(end);
  seal.segment->unpin();
  seals_.erase(seals_.begin());
  if (advance_recovery_point(end)) write_offset_checkpoints();
  start_seal();
  if (seals_.empty()) notify_seal_waiters();
}

bool DerivedFileWriter::advance_recovery_point(Offset durable_end) {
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

void DerivedFileWriter::save_epochs(const LeaderEpochCache& epochs, Done done) {
  epochs_text_ = epochs.encode();
  write_epochs(std::move(done));
}

void DerivedFileWriter::ensure_epochs_saved(Done done) {
  if (are_epochs_saved()) return done({});
  write_epochs(std::move(done));
}

void DerivedFileWriter::retry_after_shortage() {
  if (tasks_.busy()) return;  // overlapping retries would never let the log become idle
  if (last_error_ && is_shortage(*last_error_)) start_seal();
  if (failed_by_shortage(epochs_.last)) write_epochs({});
  if (failed_by_shortage(offset_checkpoints_.last)) write_offset_checkpoints();
}

void DerivedFileWriter::write_epochs(Done done) {
  if (done) epochs_.waiting.push_back(std::move(done));
  run_coalesced(epochs_, [this](Done ended) {
    tasks_.save(
        [directory = metadata_.directory(), text = epochs_text_] {
          return FileUpdate{directory, {{epoch_file_change(text)}}};
        },
        std::move(ended));
  });
}

void DerivedFileWriter::save_sidecar(const Sidecar& sidecar,
                                     std::shared_ptr<SegmentIndexes> indexes, Done done) {
  checkpoint_ = std::make_shared<Checkpoint>(Checkpoint{sidecar, std::move(indexes)});
  sidecar_.waiting.emplace_back(
      [this, end = sidecar.active.offset, done = std::move(done)](const Status& saved) {
        if (saved.ok()) saved_sidecar_end_ = end;
        done(saved);
        start_seal();
      });
  run_coalesced(sidecar_, [this](const Done& ended) { write_checkpoint(ended); });
}

void DerivedFileWriter::write_checkpoint(const Done& ended) {
  const std::shared_ptr<Checkpoint> now = std::exchange(checkpoint_, nullptr);
  const SidecarSegment& active = now->sidecar.active.segment;
  const Offset base = active.base_offset;
  if (base <= sealed_base_ && !is_seal_queued(base)) now->indexes = nullptr;  // the seal saves them
  const auto after = std::make_shared<SavedEntries>();
  const bool is_append = saved_entries_.aborted == active.aborted_count &&
                         saved_entries_.sidecar.can_append(now->sidecar);
  tasks_.save(
      [&files = *env_.files, directory = metadata_.directory(), now, before = saved_entries_,
       after] {
        *after = before;
        return now->plan(files, directory, *after);
      },
      [this, after, ended](const Status& saved) {
        if (saved.ok()) saved_entries_ = *after;
        if (!saved.ok()) saved_entries_.sidecar.bytes = 0;
        background_.record(BackgroundTask::kCheckpoint, saved);
        ended(saved);
      },
      nullptr, is_append);
  if (std::exchange(is_sidecar_urgent_, false)) tasks_.expedite_saves();
}

Status DerivedFileWriter::save_sidecar_at_open(const Sidecar& sidecar,
                                               const SegmentIndexes* indexes,
                                               const WriteChange& write) {
  StoredSidecar& stored = saved_entries_.sidecar;
  Status saved =
      write(sidecar_change(*env_.files, metadata_.directory(), sidecar, indexes, stored));
  if (!saved.ok()) stored.bytes = 0;
  return saved;
}

void DerivedFileWriter::expedite_sidecar() {
  is_sidecar_urgent_ = sidecar_.wanted;
  tasks_.expedite_saves();
}

/// The .txnindex comes first, because the next open trusts it up to the sidecar's checkpoint.
FileUpdate DerivedFileWriter::Checkpoint::plan(FileSystem& files, const std::string& directory,
                                               SavedEntries& saved) const {
  FileUpdate update{.directory = directory, .is_background = true};
  const SidecarSegment& segment = sidecar.active.segment;
  if (saved.sidecar.base_offset != segment.base_offset) saved.aborted = 0;
  if (indexes && std::exchange(saved.aborted, segment.aborted_count) != segment.aborted_count) {
    update.stages.emplace_back().push_back(
        {file_name(FileKind::kTxnIndex, segment.base_offset),
         indexes->txn->copy_below(end_offset_of(segment))->encode()});
  }
  update.stages.emplace_back().push_back(
      sidecar_change(files, directory, sidecar, indexes.get(), saved.sidecar));
  return update;
}

}  // namespace oncelog
