// Recovers producer state and chooses the snapshots to keep.
//
// If a segment's base offset lacks a snapshot, the scan writes one, unless an offset gap may have
// left the state incomplete. A scan of the whole log writes only those of the last two segments,
// and those from a usable sidecar's checkpoint on. A failed write does not fail the open.
//
// The hashes of `duplicate_search` come from an equal or retired sidecar, and from the later
// batches in the log's last 128 MiB.
#include "recovery/analysis/producer_recovery.h"

#include <algorithm>
#include <utility>

#include "index/producer_snapshot.h"
#include "recovery/analysis/rebuilt_transactions.h"
#include "recovery/analysis/rewind.h"
#include "recovery/analysis/trusted_segments.h"
#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

constexpr std::size_t kSnapshotsValidated = 2;
/// After a scan of the whole log. Each costs as much as the state, and truncations are near the
/// end.
constexpr std::size_t kSnapshotsRebuilt = 2;
/// A scan of a whole log hashes only its end. This is twice the distance between the checkpoints of
/// sidecars.
constexpr std::int64_t kHashedTailBytes = 128 << 20;

ReplayOptions replay_options(const CheckpointedState& checkpointed, const RecoverOptions& options) {
  return {options.producers, options.now_ms, checkpointed.high_watermark.value_or(0)};
}

/// Keeps the rebuilt snapshots that the next recovery would rebuild if the log had `segments`
/// segments: those of the last ones, and those from the sidecar's checkpoint on.
void drop_old_snapshots(RecoveryPlan& plan, ProducerRecovery::SidecarUse use,
                        std::size_t segments) {
  const bool has_checkpoint = use != ProducerRecovery::SidecarUse::kNever;
  std::erase_if(plan.new_snapshots, [&](const auto& snapshot) {
    if (has_checkpoint && snapshot.first >= plan.sidecar.sidecar->active.offset) return false;
    return plan.segments_up_to(snapshot.first) + kSnapshotsRebuilt <= segments;
  });
}

}  // namespace

ProducerRecovery::ProducerRecovery(FileSystem& files, RecoveryPlan& plan)
    : files_(files), plan_(plan), replay_(replay_options(plan.checkpointed, plan.options)) {}

void ProducerRecovery::distrust(const std::vector<Offset>& snapshots) {
  bad_snapshots_.insert(snapshots.begin(), snapshots.end());
}

Status ProducerRecovery::begin(SidecarUse use) {
  ONCELOG_ASSERT(use == SidecarUse::kNever || plan_.sidecar.checkpoint == SidecarMatch::kEqual);
  sidecar_use_ = use;
  if (!plan_.segments.empty()) replay_.set_live_base(plan_.segments.front().open.base_offset);
  begin_recent_batches();
  choose_state_snapshots();
  if (at_checkpoint()) {
    adopt(plan_.sidecar.sidecar->producers, plan_.sidecar.sidecar->active.offset, true);
    plan_.sidecar.sidecar->producers = ProducerList();  // frees it before snapshots are read
  } else if (!plan_.segments.empty()) {
    ONCELOG_TRY(adopt_snapshots_up_to(plan_.segments.front().open.base_offset));
  }
  return {};
}

void ProducerRecovery::adopt(const ProducerList& saved, Offset offset, bool is_sidecar) {
  replay_.adopt(saved, offset, is_sidecar);
  next_offset_ = offset;
  for (const auto& [id, entry] : saved)
    newest_stored_ms_ = std::max(newest_stored_ms_, entry.last_append_ms);
  lacks_batches_ = false;
}

void ProducerRecovery::add(const ScannedBatch& batch, std::vector<AbortedTxn>& aborted) {
  const BatchHeader& header = batch.header;
  ONCELOG_ASSERT(next_offset_ != kNoOffset);  // a segment has been entered
  // A follower, or a truncation inside a batch, leaves gaps inside a segment. Such a gap hides no
  // producer from a replay that began with those of the sidecar.
  const bool is_harmless =
      follows_sidecar() && !plan_.sidecar.foreign_writer && next_offset_ >= segment_base_;
  if (header.base_offset > next_offset_ && !is_harmless) lacks_batches_ = true;
  next_offset_ = header.next_offset();
  // A truncation has saved the state without this batch, and was interrupted before it removed it.
  const std::vector<Offset>& snapshots = plan_.state_snapshots;
  if (!snapshots.empty() && snapshots.back() > header.base_offset &&
      snapshots.back() < next_offset_)
    bad_snapshots_.insert(snapshots.back());
  replay_.add(batch, aborted);
  if (plan_.options.hashes_batches) add_recent_batch(batch);
}

void ProducerRecovery::forget() {
  replay_.forget();
  lacks_batches_ = true;
}

Result<bool> ProducerRecovery::skip_to(Offset base_offset) {
  if (!plan_.is_state_snapshot(base_offset)) return false;
  ONCELOG_TRY_ASSIGN(const auto saved, load_snapshot(base_offset));
  if (!saved) return false;
  replay_.skip_segments();
  adopt(*saved, base_offset, false);
  plan_.report.snapshot_used = base_offset;
  const std::vector<Offset>& snapshots = plan_.state_snapshots;
  next_snapshot_ = static_cast<std::size_t>(std::ranges::upper_bound(snapshots, base_offset) -
                                            snapshots.begin());
  return true;
}

/// The stored hashes stay true when their batches are deleted, but not when those are truncated.
void ProducerRecovery::begin_recent_batches() {
  const SidecarFindings& found = plan_.sidecar;
  const bool is_same_history =
      found.checkpoint == SidecarMatch::kEqual ||
      (found.checkpoint == SidecarMatch::kRetired && !found.foreign_writer);
  if (found.sidecar && is_same_history) recent_batches_ = found.sidecar->recent_batches;
  std::int64_t left = kHashedTailBytes;
  for (std::size_t i = plan_.segments.size(); i-- > 0 && left > 0;) {
    const OpenSegment& segment = plan_.segments[i].open;
    hashed_from_ = {segment.base_offset, segment.size - left};
    left -= segment.size;
  }
}

void ProducerRecovery::add_recent_batch(const ScannedBatch& batch) {
  if (!is_retriable_batch(batch.header) || batch.header.base_offset < recent_batches_.end() ||
      std::pair(segment_base_, batch.end()) < hashed_from_)
    return;
  const Result<RecordBatchView> view = RecordBatchView::parse(batch.bytes);
  if (!view.ok()) return;
  // The log can replace a placeholder only while it can fetch the batch.
  const bool is_deleted = batch.header.last_offset() < plan_.checkpointed.log_start.value_or(0);
  const ContentHash hash = is_deleted ? hash_content(*view, {}) : hash_or_placeholder(*view);
  if (hash != kNoContentHash) recent_batches_.add(batch.header, hash);
}

/// After a missing segment, the replayed state lacks its batches, so a transaction that ended there
/// appears open. This happens if power is lost while segments are deleted and an earlier one
/// reappears. The snapshot at the next base offset includes those batches.
void ProducerRecovery::enter_segment(std::size_t i) {
  const Offset base = plan_.segments[i].open.base_offset;
  segment_base_ = base;
  if (next_offset_ == kNoOffset) next_offset_ = base;
  if (i == 0 || !at_checkpoint()) return;
  if (base == plan_.segments[i - 1].next_offset) return;
  if (base <= plan_.sidecar.sidecar->active.segment.base_offset) return;  // the sidecar is newer
  after_gap_ = true;
  const std::vector<Offset>& snapshots = plan_.state_snapshots;
  while (next_snapshot_ < snapshots.size() && snapshots[next_snapshot_] < base)
    ++next_snapshot_;
}

/// Without a snapshot at its base offset, a truncation into a segment replays the earlier ones, and
/// loses their producers once they are deleted. After a gap the state may be incomplete, and a
/// snapshot would make it look authoritative. Nor is an existing one adopted there before the first
/// batch: if that batch is corrupt, the log ends before the gap, and so below the snapshot.
Status ProducerRecovery::rebuild_snapshot(std::size_t i) {
  if (i == 0) return {};
  const Offset base = plan_.segments[i].open.base_offset;
  ONCELOG_ASSERT(segment_base_ == base);
  if (next_offset_ != base) return {};
  ONCELOG_TRY(adopt_snapshots_up_to(base));
  if (lacks_batches_) return {};
  if (at_checkpoint() && plan_.is_state_snapshot(base)) ONCELOG_TRY(load_snapshot(base));
  if (plan_.is_state_snapshot(base) && !bad_snapshots_.contains(base)) return {};
  // The log may still be cut before this segment.
  drop_old_snapshots(plan_, sidecar_use_, i);
  plan_.new_snapshots[base] = encode_producer_snapshot(replay_.state());
  return {};
}

/// A truncation to a log start offset inside the first segment renames the sidecar before it writes
/// its snapshot. If that segment has no snapshot either, only the renamed file has the producers of
/// deleted segments. A full truncation has dropped them once it has removed that segment.
Status ProducerRecovery::restore_from_renamed_sidecar() {
  if (!plan_.names.awaits_sidecar || plan_.segments_kept == 0 || follows_sidecar()) return {};
  const Offset first_base = plan_.segments.front().open.base_offset;
  if (plan_.log_start <= first_base || plan_.is_state_snapshot(first_base)) return {};
  ONCELOG_TRY_ASSIGN(const SidecarFindings found,
                     read_sidecar(files_, plan_.directory, temp_file_name(kSidecarFile)));
  const std::optional<Sidecar>& renamed = found.sidecar;
  if (!renamed || renamed->active.offset < first_base) return {};
  // The truncation may already have removed later segments, and with them a marker.
  const auto keeps_markers = [&](ProducerId) { return renamed->active.offset <= plan_.log_end; };
  restore_deleted_producers(renamed->producers, first_base, plan_.log_end, keeps_markers,
                            replay_.state());
  return {};
}

/// Applies rule B. The replay has left its producers without a time.
void ProducerRecovery::date_and_expire() {
  using Renewed = ProducerState::Renewed;
  const RecoverOptions& options = plan_.options;
  if (options.now_ms <= 0) return;
  const bool is_clean = plan_.checkpointed.clean || options.was_closed_cleanly;
  const bool hides_crash = options.purpose == LoadPurpose::kMaintenance && !is_clean;
  const bool has_renewed =
      plan_.producers.renew(hides_crash ? Renewed::kAll : Renewed::kWithoutTime, options.now_ms);
  if (options.purpose != LoadPurpose::kOpen) return;
  plan_.has_unsaved_times = has_renewed;
  plan_.producers.expire(is_clean ? options.now_ms : std::min(newest_stored_ms_, options.now_ms));
}

void ProducerRecovery::choose_state_snapshots() {
  plan_.state_snapshots.clear();
  std::vector<Offset> bases;
  bases.reserve(plan_.segments.size());
  for (const SegmentPlan& segment : plan_.segments)
    bases.push_back(segment.open.base_offset);
  // A log without segments gets one at its start offset.
  const Offset last_base = bases.empty() ? plan_.checkpointed.log_start.value_or(0) : bases.back();
  std::optional<Offset> greatest;
  for (const Offset offset : plan_.names.snapshots) {
    if (std::binary_search(bases.begin(), bases.end(), offset)) {
      plan_.state_snapshots.push_back(offset);
    } else if (offset >= last_base) {
      greatest = offset;
    }
  }
  if (greatest) plan_.state_snapshots.push_back(*greatest);
  std::sort(plan_.state_snapshots.begin(), plan_.state_snapshots.end());
}

/// Returns nothing if the snapshot is corrupt, and records that.
Result<std::optional<ProducerList>> ProducerRecovery::load_snapshot(Offset offset) {
  const std::string name = file_name(FileKind::kSnapshot, offset);
  if (bad_snapshots_.contains(offset)) return std::optional<ProducerList>();
  Result<ProducerList> list = load_producer_snapshot(files_, plan_.path_of(name), offset);
  if (list.ok()) return std::optional<ProducerList>(std::move(list).value());
  if (list.error().code != ErrorCode::kDamaged) return std::move(list).error();
  bad_snapshots_.insert(offset);
  plan_.report.notes.push_back(name + ": corrupt snapshot, ignored: " + list.error().message);
  return std::optional<ProducerList>();
}

Status ProducerRecovery::adopt_snapshots_up_to(Offset offset) {
  if (at_checkpoint() && !after_gap_) return {};
  while (next_snapshot_ < plan_.state_snapshots.size() &&
         plan_.state_snapshots[next_snapshot_] <= offset) {
    const Offset at = plan_.state_snapshots[next_snapshot_++];
    adopt_sidecar_up_to(at - 1);  // at the same offset, the sidecar is the later state
    ONCELOG_TRY_ASSIGN(const auto list, load_snapshot(at));
    if (!list) continue;
    adopt(*list, at, false);
    plan_.report.snapshot_used = at;
  }
  adopt_sidecar_up_to(offset);
  return {};
}

/// If the whole log is scanned because a derived file was lost, the sidecar still has every
/// producer at its checkpoint. The next recovery starts there, and must reach the same state.
void ProducerRecovery::adopt_sidecar_up_to(Offset offset) {
  const bool usable = sidecar_use_ == SidecarUse::kWhenReached;
  if (sidecar_adopted_ || !usable || plan_.sidecar.sidecar->active.offset > offset) return;
  sidecar_adopted_ = true;
  adopt(plan_.sidecar.sidecar->producers, plan_.sidecar.sidecar->active.offset, true);
}

/// Deletes the snapshots that are stray, corrupt or above the log end. Unlike Kafka, it keeps those
/// at or below the log start, because a truncation into the first segment replays from there.
Status ProducerRecovery::choose_snapshots() {
  const Offset end = plan_.log_end;
  if (at_checkpoint()) {
    // The scan did not read the snapshots, so validate the newest ones now.
    std::size_t good = 0;
    for (std::size_t i = plan_.state_snapshots.size(); i-- > 0 && good < kSnapshotsValidated;) {
      if (plan_.state_snapshots[i] > end) continue;
      ONCELOG_TRY_ASSIGN(const auto list, load_snapshot(plan_.state_snapshots[i]));
      if (list) ++good;
    }
  }
  std::vector<Offset> good;
  for (const Offset offset : plan_.state_snapshots) {
    const bool is_in_log = plan_.reset_to_log_start ? offset == end : offset <= end;
    if (is_in_log && !bad_snapshots_.contains(offset)) good.push_back(offset);
  }
  plan_.snapshots = good;
  drop_old_snapshots(plan_, sidecar_use_, plan_.segments_kept);
  std::erase_if(plan_.new_snapshots, [this](const auto& snapshot) {
    return plan_.reset_to_log_start || plan_.segments_up_to(snapshot.first) > plan_.segments_kept;
  });
  for (const Offset offset : plan_.names.snapshots) {
    if (!std::binary_search(good.begin(), good.end(), offset)) {
      plan_.snapshot_removals.push_back(offset);
    }
  }
  return {};
}

bool ProducerRecovery::follows_sidecar() const {
  return at_checkpoint() || sidecar_adopted_;
}

/// The log has no batch, and starts at its log start offset. Leaves in the replay the producers
/// that were saved for that offset. Returns whether they need a new snapshot there.
///
/// The replayed state is preferred, because it has the append times. It is
/// right only if no batch is missing between its end and the log start offset. The running log, or
/// a sidecar or snapshot that was saved with that start offset, shows this.
Result<bool> ProducerRecovery::keep_producers_at_log_start() {
  ONCELOG_ASSERT(plan_.segments_kept == 0);
  const Offset start = plan_.log_start;
  replay_.set_live_base(start);
  std::optional<ProducerList> saved;
  if (plan_.is_state_snapshot(start)) {
    ONCELOG_TRY_ASSIGN(saved, load_snapshot(start));
  }
  bool is_complete = plan_.options.complete_end >= start;
  if (follows_sidecar() && !plan_.sidecar.foreign_writer) {
    is_complete = is_complete || plan_.sidecar.sidecar->log_start >= start ||
                  (saved && check_producers(*saved, next_offset_).ok());
  }
  if (is_complete && plan_.report.verdict != Verdict::kDamage)
    return saved || !replay_.state().producers().empty();
  forget();
  recent_batches_ = {};
  sidecar_use_ = SidecarUse::kNever;
  sidecar_adopted_ = false;
  plan_.report.snapshot_used = saved ? start : kNoOffset;
  if (saved) adopt(*saved, start, false);
  return false;
}

/// Kafka's cleaner does not save the sidecar. The corrupt ranges of a read-only log can hold the
/// batches of any transaction.
Status ProducerRecovery::settle_rebuilt_transactions() {
  const bool is_settled = at_checkpoint() || (sidecar_adopted_ && !plan_.sidecar.foreign_writer);
  if (is_settled || plan_.read_only) return {};
  const RecoverOptions& options = plan_.options;
  RebuiltLog log{.directory = plan_.directory,
                 .options = options,
                 .first_base = plan_.segments_kept == 0 ? plan_.log_start
                                                        : plan_.segments.front().open.base_offset,
                 .stored_start = plan_.checkpointed.log_start,
                 .end = plan_.log_end,
                 .known_open = options.known_open,
                 .is_known_ended = [&options](ProducerId) { return options.are_others_ended; }};
  if (plan_.report.trusted_end > 0) {
    log.find_first_batches = [this](std::span<OngoingTxn> txns) {
      return find_first_batches(files_, plan_, txns);
    };
  }
  return settle_transactions(files_, log, replay_);
}

Status ProducerRecovery::finish() {
  ONCELOG_ASSERT(plan_.segments_kept <= plan_.segments.size());
  ONCELOG_ASSERT(!plan_.reset_to_log_start || plan_.log_end == plan_.log_start);
  if (!plan_.splits.empty()) choose_state_snapshots();  // there are new base offsets
  RecoveryReport& report = plan_.report;
  report.sidecar_used = at_checkpoint();
  bool needs_snapshot = false;
  if (plan_.segments_kept == 0 && !plan_.read_only) {
    ONCELOG_TRY_ASSIGN(needs_snapshot, keep_producers_at_log_start());
  }
  ONCELOG_TRY(choose_snapshots());
  ONCELOG_TRY(restore_from_renamed_sidecar());
  ONCELOG_TRY(settle_rebuilt_transactions());
  plan_.producers = replay_.take_state();
  recent_batches_.truncate(plan_.log_end);
  plan_.producers.recent_batches() = std::move(recent_batches_);
  plan_.producers.txns().on_log_start(plan_.log_start);
  plan_.producers.set_map_end(plan_.log_end);
  date_and_expire();
  if (needs_snapshot)
    plan_.new_snapshots[plan_.log_start] = encode_producer_snapshot(plan_.producers);
  const bool from_the_start =
      plan_.segments_kept > 0 && plan_.segments.front().open.base_offset == 0;
  report.duplicate_window_full =
      at_checkpoint() || from_the_start || plan_.producers.producers().empty();
  return {};
}

}  // namespace oncelog
