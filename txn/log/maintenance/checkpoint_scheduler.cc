// Periodic syncs and checkpoints, and the files written on close.
//
// Saving the sidecar shortens the next recovery's scan, but a save is large if the log has many
// producers, hashes, aborts or segments. So a busy log saves after 64 MiB, or after eight times the
// size of a save if that is more. A log also saves after ten idle seconds, unless the save exceeds
// 64 KiB and the scan is at most twice that save's size. Likewise, `ScanLimiter` counts a log only
// once its scan is more than twice the size of a save.
//
// A save appends the checkpoint and the new index entries to the sidecar, or rewrites it if it
// cannot append, as after a roll (see `StoredSidecar::can_append`). It also replaces the
// `.txnindex` if that has changed. A roll or a close writes the segment's whole indexes.
#include "txn/log/maintenance/checkpoint_scheduler.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/producer_snapshot.h"
#include "storage/base/assert.h"
#include "storage/segment/watermarks.h"

namespace oncelog {
namespace {

constexpr std::int64_t kMs = 1'000'000;
constexpr std::int64_t kIdleNs = 100 * kMs;            // then sync, and advance the recovery point
constexpr std::int64_t kTrimIdleNs = 1'000 * kMs;      // then trim the zero-fill
constexpr std::int64_t kSidecarIdleNs = 10'000 * kMs;  // then save a stale sidecar
constexpr std::int64_t kHighWatermarkNs = 5'000 * kMs;
constexpr std::int64_t kSidecarRetryNs = 1000 * kMs;
constexpr std::int64_t kSidecarBytesMin = 64LL << 20;
constexpr std::int64_t kCheapSaveBytes = 64 << 10;  // its syncs cost more than its bytes
constexpr std::size_t kSidecarEntryBytes = 150;     // approximate size of a producer or a segment

/// After a truncation inside a batch, the high watermark can be above the last stored batch. The
/// next open would take such a checkpoint for a loss.
Offset stored_high_watermark(const SegmentSet& segments) {
  return std::min(segments.high_watermark(),
                  std::max(segments.data_end(), segments.local_start().offset));
}

}  // namespace

CheckpointScheduler::CheckpointScheduler(const LogContext& log, DerivedFileWriter& derived_files,
                                         SidecarBuilder& sidecar, LogWriter& writer)
    : env_(log.env),
      metadata_(log.metadata),
      tasks_(log.tasks),
      background_(log.background),
      segments_(log.segments),
      derived_files_(derived_files),
      sidecar_(sidecar),
      writer_(writer) {}

std::int64_t CheckpointScheduler::tick(std::int64_t last_append_ns) {
  const std::int64_t now = env_.clock->monotonic_ns();
  const Watermarks& ends = writer_.ends();
  const std::int64_t idle_ns = now - last_append_ns;
  if (ends.durable_end() == ends.accepted_end()) {
    unsynced_since_ns_.reset();
  } else {
    // A write wakes the timer, so the first unsynced one came after the previous tick.
    if (!unsynced_since_ns_) unsynced_since_ns_ = now - kTickMs * kMs;
    if (idle_ns >= kIdleNs || (now - *unsynced_since_ns_) / kMs >= metadata_.options().flush_ms) {
      unsynced_since_ns_ = now;
      writer_.segment_writer().request_durable();
      writer_.segment_writer().pump();
    }
  }
  if (idle_ns >= kTrimIdleNs) {
    writer_.segment_writer().request_trim();
    writer_.segment_writer().pump();
  }
  // Keep the recovery point below the log end. If the log rolls there, the recovery point must not
  // cover the sealed segment before its indexes are saved: Kafka would not notice a missing
  // .txnindex.
  const Offset below_end = std::max(segments_.active()->base_offset(),
                                    std::min(ends.synced_end(), segments_.data_end()) - 1);
  if (idle_ns >= kIdleNs && derived_files_.advance_recovery_point(below_end)) {
    sidecar_.mark_stale();  // DirectoryWatch writes the recovery points of all logs together
  }
  const std::int64_t save_bytes = estimate_save_bytes();
  const bool is_due =
      may_save() && sidecar_.bytes_since_save() >= std::max(kSidecarBytesMin, 8 * save_bytes);
  // Saving syncs the segment, so an idle log waits until the journal has done that for all logs.
  const bool wants_sidecar =
      may_save() && sidecar_.is_stale() && ends.synced_end() >= ends.durable_end() &&
      (save_bytes <= kCheapSaveBytes || is_save_worthwhile(sidecar_.unsaved_bytes()));
  const bool is_idle_due = wants_sidecar && idle_ns >= kSidecarIdleNs;
  if (is_due || (is_idle_due && env_.checkpoints->admits_idle_save(env_.data_dir->scheduler())))
    save_sidecar({});

  const std::int64_t next_ns = checkpoint_high_watermark(now);
  const bool has_tail = ends.file_end() < ends.staged_end();
  if (has_tail && !unsynced_since_ns_) return next_ns;  // its write wakes the timer
  if (has_tail && idle_ns < kIdleNs) return std::min(next_ns, last_append_ns + kJournalTickNs);
  if (unsynced_since_ns_) return kNextTick;
  if (idle_ns < kIdleNs) return std::min(next_ns, last_append_ns + kIdleNs);
  if (idle_ns < kTrimIdleNs) return std::min(next_ns, last_append_ns + kTrimIdleNs);
  if (!wants_sidecar || !sidecar_.is_stale()) return next_ns;
  return std::min(next_ns, is_idle_due ? now + kSidecarRetryNs : last_append_ns + kSidecarIdleNs);
}

void CheckpointScheduler::on_tail_requested(bool is_early) {
  if (is_early) save_early();
  if (saves_with_next_tail_ && may_save()) save_sidecar({});
}

/// Saves the sidecar if that costs much less than the scan that it avoids.
///
/// Each save leaves an outdated checkpoint in the file, which a restart reads too. If those were
/// allowed to pile up, they would soon cost more than the scan. So the file is replaced in time, at
/// the rate of the idle logs' saves, because that takes several flushes. A file with many index
/// entries is not worth that, and its log is left to `ScanLimiter`.
void CheckpointScheduler::save_early() {
  constexpr std::int64_t kScanBytesMin = 32 << 10;
  constexpr std::int64_t kFileBytesMax = 256 << 10;
  const std::int64_t unsaved = sidecar_.unsaved_bytes();
  const StoredSidecar& stored = derived_files_.stored_sidecar();
  const SidecarSegment& active = segments_.active()->summary();
  const bool is_same_segment = stored.base_offset == active.base_offset;
  if (!may_save() || running_saves_ > 0 || unsaved < kScanBytesMin ||
      !is_save_worthwhile(unsaved / 8) || (is_same_segment && stored.bytes > kFileBytesMax))
    return;
  const bool is_bloated = stored.state_bytes > StoredSidecar::kOutdatedBytesMin;
  const bool only_appends = stored.bytes > 0 && is_same_segment && !is_bloated &&
                            !derived_files_.has_unsaved_aborts(active);
  if (!only_appends && !env_.checkpoints->admits_idle_save(env_.data_dir->scheduler())) return;
  if (is_bloated) derived_files_.replace_sidecar_next();
  save_sidecar({});
}

/// A save with a callback does not depend on the timer, which a store may lack.
void CheckpointScheduler::replace_outdated_sidecar() {
  if (may_save() && running_saves_ == 0 && derived_files_.stored_sidecar().needs_replacing())
    save_sidecar([](const Status&) {});
}

std::int64_t CheckpointScheduler::high_watermark_due_ns() const {
  return last_high_watermark_save_ns_ + kHighWatermarkNs;
}

/// Returns the next deadline.
std::int64_t CheckpointScheduler::checkpoint_high_watermark(std::int64_t now_ns) {
  if (!segments_.embedder_sets_high_watermark()) return kNoDeadline;
  if (now_ns < high_watermark_due_ns()) return high_watermark_due_ns();
  last_high_watermark_save_ns_ = now_ns;
  record_high_watermark();
  return kNoDeadline;
}

void CheckpointScheduler::record_high_watermark() {
  if (!segments_.embedder_sets_high_watermark()) return;
  // A durable log that ends below this checkpoint is reported as having lost records.
  Offset checkpointed = stored_high_watermark(segments_);
  if (metadata_.options().durability == Durability::kDurable)
    checkpointed = std::min(checkpointed, writer_.ends().durable_end());
  env_.data_dir->set_high_watermark(metadata_.name(), checkpointed);
}

std::int64_t CheckpointScheduler::estimate_save_bytes() const {
  const ProducerState& state = writer_.producers();
  const std::size_t entries = state.producers().size() + segments_.all().size();
  std::size_t bytes =
      entries * kSidecarEntryBytes + state.recent_batches().all().size() * sizeof(RecentBatch);
  const SidecarSegment& active = segments_.active()->summary();
  if (derived_files_.has_unsaved_aborts(active))
    bytes += active.aborted_count * kTxnIndexEntryBytes;
  return static_cast<std::int64_t>(bytes);
}

bool CheckpointScheduler::is_save_worthwhile(std::int64_t scan_bytes) const {
  return scan_bytes > 2 * estimate_save_bytes();
}

CheckpointScheduler::Backlog CheckpointScheduler::backlog() const {
  const std::int64_t unsaved = sidecar_.unsaved_bytes();
  if (unsaved == 0) return {};
  const std::int64_t tail = std::min(unsaved, writer_.segment_writer().unwritten_bytes());
  const std::int64_t due = (running_saves_ > 0 ? sidecar_.bytes_since_save() : unsaved) - tail;
  return {unsaved - tail, tail, may_save() && is_save_worthwhile(due) ? due : 0};
}

void CheckpointScheduler::save_sidecar(Done done) {
  const bool is_awaited = done != nullptr;
  saves_with_next_tail_ = false;
  if (is_awaited) writer_.segment_writer().request_sync();
  // Capture the producer state now, at the accepted end. Capture the segments at the same offset,
  // once everything accepted so far is written. Save the sidecar once that data is durable.
  auto checkpoint = std::make_shared<DerivedFileWriter::Checkpoint>();
  checkpoint->producers = writer_.capture_producers();
  const Offset end = writer_.ends().accepted_end();
  sidecar_.on_save_started(derived_files_.base_for(end));
  ++running_saves_;
  done = [this, bytes = sidecar_.started_bytes(), then = std::move(done)](const Status& saved) {
    --running_saves_;
    if (saved.ok()) sidecar_.on_saved(bytes);
    if (then) then(saved);
  };
  writer_.segment_writer().enqueue_barrier([this, self = tasks_.keep_alive(), checkpoint, end,
                                            is_awaited,
                                            done = std::move(done)](const Status& written) mutable {
    if (!written.ok()) {
      done(written);
      return;
    }
    checkpoint->sidecar = sidecar_.build();
    checkpoint->indexes = segments_.active()->pinned_indexes();
    // A sidecar never gets ahead of the segment files.
    if (!is_awaited) {
      writer_.segment_writer().request_sync_soon();
    } else if (writer_.ends().file_end() < end) {
      writer_.segment_writer().request_sync();
    }
    writer_.acks().add_flush(
        end, [this, self, checkpoint, done = std::move(done)](const Status& durable) {
          if (!durable.ok()) {
            done(durable);
            return;
          }
          derived_files_.save_sidecar(std::move(*checkpoint), done);
        });
    writer_.publish();
  });
  writer_.segment_writer().pump();
}

Status CheckpointScheduler::save_sidecar_at_open(const DerivedFileWriter::WriteChange& write) {
  const Sidecar sidecar = make_sidecar();
  const std::shared_ptr<SegmentIndexes> indexes = segments_.active()->pinned_indexes();
  Status saved = derived_files_.save_sidecar_at_open(sidecar, indexes.get(), write);
  if (saved.ok() || saved.error().code != ErrorCode::kDiskFull) return saved;
  // The next recovery can rebuild the index entries.
  return derived_files_.save_sidecar_at_open(sidecar, nullptr, write);
}

FinalFiles CheckpointScheduler::final_files(bool left_deleted) {
  FinalFiles out;
  out.end = segments_.data_end();
  const std::shared_ptr<LogSegment>& active = segments_.active();
  out.active_base = active->base_offset();
  out.indexes = active->pinned_indexes();
  ONCELOG_ASSERT(out.indexes != nullptr);  // the active segment pins its indexes
  out.indexes->time->maybe_append(active->summary().largest_timestamp,
                                  active->summary().largest_timestamp_offset, true);
  writer_.producers().set_map_end(out.end);
  if (derived_files_.wants_snapshot(out.end)) {
    out.needs_snapshot = true;
    derived_files_.take_snapshot(out.end);
    derived_files_.add_snapshot_file(out.end);
  }
  out.epochs = metadata_.epochs().encode();
  out.sidecar = sidecar_.build();
  out.producers = writer_.capture_producers();
  out.has_unsaved_aborts = derived_files_.has_unsaved_aborts(active->summary());
  const Offset first = segments_.all().front()->base_offset();
  const std::optional<Offset> stored =
      env_.data_dir->stored_log_start(metadata_.name(), segments_.local_start().offset);
  if (stored && (*stored != first || left_deleted)) out.log_start = *stored;
  if (segments_.embedder_sets_high_watermark())
    out.high_watermark = stored_high_watermark(segments_);
  return out;
}

DerivedFileWriter::Checkpoint CheckpointScheduler::make_checkpoint() const {
  return {sidecar_.build(), writer_.capture_producers(), nullptr};
}

Sidecar CheckpointScheduler::make_sidecar() const {
  return with_producers(sidecar_.build(), writer_.capture_producers());
}

}  // namespace oncelog
