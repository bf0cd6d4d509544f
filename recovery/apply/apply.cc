// Executes a recovery plan: finishes renames, saves the bytes to be removed, truncates, syncs, and
// writes derived files.
//
// INVARIANTS  After a crash at any step, the next recovery reaches the same decision. Bytes are
// saved before they are removed. Segments past a truncation point are removed durably, highest
// first, before the truncation. Derived files are replaced atomically.
#include <algorithm>
#include <span>
#include <utility>

#include "index/producer_snapshot.h"
#include "recovery/analysis/analysis.h"
#include "recovery/apply/split.h"
#include "recovery/apply/truncate.h"
#include "recovery/apply/writable_segment.h"
#include "recovery/plan/plan.h"
#include "recovery/plan/plan_invariants.h"
#include "recovery/plan/recover.h"
#include "storage/base/assert.h"
#include "storage/format/batch_header.h"
#include "storage/io/disk_share.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// The order of removal. A .swap file that outlived the file that invalidates it (a .cleaned file,
/// or its corrupt .log.swap) would be installed by the next recovery.
enum class Leftover : std::uint8_t { kSwapIndex, kSwapLog, kOther };

Leftover leftover_kind(const std::string& name) {
  const std::optional<PartitionFileName> parsed = parse_file_name(name);
  if (!parsed || parsed->stage != FileStage::kSwap) return Leftover::kOther;
  return parsed->kind == FileKind::kLog ? Leftover::kSwapLog : Leftover::kSwapIndex;
}

class PlanExecutor {
 public:
  PlanExecutor(FileSystem& files, RecoveryPlan& plan) : files_(files), plan_(plan) {}

  Status run(const RecoveryEffects& effects);
  /// Whether no step needs another one to be durable, so that one sync may follow them all.
  bool is_unordered() const;
  /// Whether all files of the log are on this file system.
  Result<bool> is_on(std::uint64_t device) const;
  /// The steps of an unordered plan, without syncing any.
  Status run_unsynced();

 private:
  Status remove_leftover(const std::string& name);
  Status remove_leftovers();
  Status install_swaps();
  Status remove_sidecar();
  Status split_segments();
  Status finish_names();
  Status remove(const std::string& name);
  Status drop_segments(std::size_t begin, std::size_t end);
  Status secure_verdict();
  Status drop_segments_and_sidecar();
  Status drop_segment(std::size_t i);
  Status truncate_segments(bool sync);
  Status write_derived_files();
  Status write_snapshot(Offset offset, std::span<const std::byte> bytes);
  Status save_producers_of_dropped_segments();
  Status write_indexes(const SegmentPlan& segment);
  Status remove_snapshots();
  Status start_empty_segment();
  Status sync_logs();
  Result<std::shared_ptr<File>> repeat_unsynced_changes(const SegmentPlan& segment,
                                                        bool is_unclean_end) const;
  std::int64_t possibly_unsynced_from(const SegmentPlan& segment) const;
  Status rewrite(File& file, std::int64_t begin, std::int64_t end) const;
  Status sync_indexes();
  Status sync_sidecar();
  std::string path_of(const std::string& name) const { return plan_.directory + '/' + name; }

  FileSystem& files_;
  RecoveryPlan& plan_;
  std::size_t segments_left_ = plan_.segments.size();
};

Status PlanExecutor::remove(const std::string& name) {
  return name.empty() ? Status{} : remove_if_exists(files_, path_of(name));
}

Status PlanExecutor::remove_leftover(const std::string& name) {
  const std::optional<PartitionFileName> parsed = parse_file_name(name);
  if (!parsed || !plan_.names.set_aside.contains(name)) {
    return remove_throttled(files_, path_of(name));  // other logs may be open
  }
  ONCELOG_TRY_ASSIGN(std::string kept,
                     set_aside_segment(files_, plan_.directory, name, parsed->base_offset));
  plan_.report.kept_files.push_back(std::move(kept));
  return {};
}

Status PlanExecutor::remove_leftovers() {
  for (const Leftover kind : {Leftover::kSwapIndex, Leftover::kSwapLog, Leftover::kOther}) {
    bool removed = false;
    for (const std::string& name : plan_.names.removals) {
      if (leftover_kind(name) != kind) continue;
      ONCELOG_TRY(remove_leftover(name));
      removed = true;
    }
    if (removed) ONCELOG_TRY(files_.sync_directory(plan_.directory));
  }
  return {};
}

/// Renames .log files first: an index renamed before its segment would be mistaken for the
/// original's.
Status PlanExecutor::install_swaps() {
  for (const Leftover kind : {Leftover::kSwapLog, Leftover::kSwapIndex}) {
    bool renamed = false;
    for (const FileRename& rename : plan_.names.renames) {
      if (leftover_kind(rename.from) != kind) continue;
      ONCELOG_TRY(files_.rename(path_of(rename.from), path_of(rename.to)));
      renamed = true;
    }
    if (renamed) ONCELOG_TRY(files_.sync_directory(plan_.directory));
  }
  return {};
}

Status PlanExecutor::remove_sidecar() {
  if (!plan_.removes_sidecar) return {};
  ONCELOG_TRY(remove(std::string(kSidecarFile)));
  return files_.sync_directory(plan_.directory);
}

Status PlanExecutor::split_segments() {
  if (plan_.splits.empty()) return {};
  // With the sidecar, the next recovery would take the gap between two pieces for lost batches.
  ONCELOG_TRY(remove_sidecar());
  for (const SplitPlan& split : plan_.splits)
    ONCELOG_TRY(split_segment(files_, plan_.directory, split));
  for (SegmentPlan& segment : plan_.segments) {
    if (segment.split_from.empty()) continue;
    segment.files = {segment.files.base_offset, segment.files.log, {}, {}, {}};
    segment.on_disk_from = 0;
  }
  return {};
}

/// Finishes interrupted replacements and deletions. Afterwards all files have their final names.
Status PlanExecutor::finish_names() {
  const DirectoryPlan& names = plan_.names;
  // The plan relies on renames and deletions that a dead process may not have synced.
  const auto is_temp = [](const std::string& name) { return name.starts_with(kTempPrefix); };
  if (names.awaits_sidecar || !names.renames.empty() ||
      !std::ranges::all_of(names.removals, is_temp)) {
    ONCELOG_TRY(files_.sync_directory(plan_.directory));
  }
  ONCELOG_TRY(remove_leftovers());
  ONCELOG_TRY(install_swaps());
  for (SegmentPlan& segment : plan_.segments) {
    const auto final_name = [&](std::string& name, FileKind kind) {
      if (!name.empty()) name = file_name(kind, segment.open.base_offset);
    };
    final_name(segment.files.log, FileKind::kLog);
    final_name(segment.files.offset_index, FileKind::kOffsetIndex);
    final_name(segment.files.time_index, FileKind::kTimeIndex);
    final_name(segment.files.txn_index, FileKind::kTxnIndex);
  }
  return {};
}

/// Removes the highest segment first, so that the invalid batch remains until all later ones are
/// gone.
Status PlanExecutor::drop_segments(std::size_t begin, std::size_t end) {
  for (std::size_t i = end; i-- > begin;)
    ONCELOG_TRY(drop_segment(i));
  return {};
}

/// A lower floor makes the sidecar look stale, so the next recovery would accept a gap or a changed
/// header that only the sidecar reveals. This first leaves files that end at the corruption.
Status PlanExecutor::secure_verdict() {
  if (!plan_.truncation || !plan_.sidecar.sidecar || plan_.sidecar.must_be_removed) return {};
  const TruncationPlan& truncation = *plan_.truncation;
  ONCELOG_TRY(
      drop_segments(plan_.segments_kept, std::exchange(segments_left_, plan_.segments_kept)));
  if (!truncation.looks_valid || truncation.segment >= plan_.segments_kept) return {};
  const std::int64_t torn_size = truncation.position + std::int64_t{batch_field::kMagic.end()};
  return truncate_segment(files_, path_of(plan_.segments[truncation.segment].files.log),
                          {.size = torn_size, .sync = true});
}

/// A trusted sidecar may be the only evidence that a gap is a loss and not the work of compaction,
/// so it stays until the segments after the truncation point are gone. An untrusted one goes first,
/// because those segments may hold the only signs of another writer.
Status PlanExecutor::drop_segments_and_sidecar() {
  const std::size_t count = segments_left_;
  const bool keeps_evidence = plan_.truncation && !plan_.sidecar.must_be_removed;
  const std::size_t later = keeps_evidence ? std::min(plan_.truncation->segment + 1, count) : count;
  ONCELOG_TRY(drop_segments(later, count));
  // A killed recovery may have removed one of them without syncing.
  if (keeps_evidence && plan_.removes_sidecar) ONCELOG_TRY(files_.sync_directory(plan_.directory));
  ONCELOG_TRY(remove_sidecar());
  ONCELOG_TRY(remove_snapshots());
  return drop_segments(plan_.segments_kept, later);
}

Status PlanExecutor::drop_segment(std::size_t i) {
  const SegmentPlan& segment = plan_.segments[i];
  // A whole segment is preserved by renaming it. Only a truncated segment's tail is copied.
  const bool whole = plan_.sets_aside(i);
  ONCELOG_TRY(remove(segment.files.offset_index));
  ONCELOG_TRY(remove(segment.files.time_index));
  ONCELOG_TRY(remove(segment.files.txn_index));
  if (whole) {
    ONCELOG_TRY_ASSIGN(
        const std::string name,
        set_aside_segment(files_, plan_.directory, segment.files.log, segment.open.base_offset));
    plan_.report.kept_files.push_back(name);
  } else {
    ONCELOG_TRY(remove(segment.files.log));
  }
  return files_.sync_directory(plan_.directory);
}

Status PlanExecutor::truncate_segments(bool sync) {
  // A killed recovery may have removed later segments without syncing. If a power loss brought one
  // back after the truncation, only a sidecar would distinguish the gap from compaction.
  bool removals_in_doubt = !plan_.sidecar.sidecar || plan_.sidecar.foreign_writer;
  for (std::size_t i = 0; i < plan_.segments_kept; ++i) {
    SegmentPlan& segment = plan_.segments[i];
    const bool at_truncation = plan_.truncation && plan_.truncation->segment == i;
    if (!at_truncation && segment.zero_tail_bytes == 0) continue;
    const std::int64_t size = at_truncation ? plan_.truncation->position : segment.summary.size;
    if (size >= segment.open.size) continue;
    if (std::exchange(removals_in_doubt, false))
      ONCELOG_TRY(files_.sync_directory(plan_.directory));
    ONCELOG_TRY(truncate_segment(files_, path_of(segment.files.log), {.size = size, .sync = sync}));
    segment.open.size = size;
    segment.open.log.reset();
  }
  return {};
}

Status PlanExecutor::write_indexes(const SegmentPlan& segment) {
  const Offset base = segment.open.base_offset;
  const auto write = [&](FileKind kind, const std::vector<std::byte>& bytes) {
    return replace_file(files_, plan_.directory, file_name(kind, base), bytes, false);
  };
  if (segment.write_offset_index) {
    ONCELOG_TRY(write(FileKind::kOffsetIndex, segment.offset_index->encode()));
  }
  if (segment.write_time_index) {
    ONCELOG_TRY(write(FileKind::kTimeIndex, segment.time_index->encode()));
  }
  if (segment.write_txn_index) {
    ONCELOG_TRY(write(FileKind::kTxnIndex, segment.txn_index->encode()));
  }
  return {};
}

Status PlanExecutor::write_derived_files() {
  for (std::size_t i = 0; i < plan_.segments_kept; ++i) {
    ONCELOG_TRY(write_indexes(plan_.segments[i]));
  }
  const auto write_text = [&](std::string_view name, const std::string& text) {
    return replace_file(files_, plan_.directory, std::string(name),
                        std::as_bytes(std::span(text.data(), text.size())), false);
  };
  if (plan_.write_epochs) ONCELOG_TRY(write_text(kLeaderEpochFile, plan_.epochs.encode()));
  if (plan_.write_topic_id) {
    ONCELOG_TRY(write_text(kPartitionMetadataFile, encode_partition_metadata(*plan_.topic_id)));
  }
  for (const auto& [offset, bytes] : plan_.new_snapshots) {
    const Status written = write_snapshot(offset, bytes);
    if (plan_.requires_snapshots) ONCELOG_TRY(written);
    if (!written.ok())
      plan_.report.notes.push_back("a snapshot is not rebuilt: " + to_string(written.error()));
  }
  return {};
}

Status PlanExecutor::write_snapshot(Offset offset, std::span<const std::byte> bytes) {
  ONCELOG_TRY(
      replace_file(files_, plan_.directory, file_name(FileKind::kSnapshot, offset), bytes, false));
  if (!std::ranges::binary_search(plan_.snapshots, offset))
    plan_.snapshots.insert(std::ranges::upper_bound(plan_.snapshots, offset), offset);
  return {};
}

/// On a full disk, the snapshot is written once the segments have made room for it.
Status PlanExecutor::save_producers_of_dropped_segments() {
  const auto snapshot = plan_.new_snapshots.find(plan_.log_start);
  if (!plan_.reset_to_log_start || snapshot == plan_.new_snapshots.end()) return {};
  Status written = write_snapshot(snapshot->first, snapshot->second);
  if (!written.ok()) return written.error().code == ErrorCode::kDiskFull ? Status() : written;
  std::erase(plan_.snapshot_removals, snapshot->first);
  plan_.new_snapshots.erase(snapshot);
  return files_.sync_directory(plan_.directory);
}

Status PlanExecutor::remove_snapshots() {
  for (const Offset offset : plan_.snapshot_removals) {
    ONCELOG_TRY(remove(file_name(FileKind::kSnapshot, offset)));
  }
  return {};
}

/// A log has at least one segment.
Status PlanExecutor::start_empty_segment() {
  if (plan_.segments_kept > 0) return {};
  // A killed process may have removed an earlier segment without syncing. If a power loss brought
  // it back and kept the new one, the two could overlap.
  if (plan_.log_end > 0) ONCELOG_TRY(files_.sync_directory(plan_.directory));
  const std::string name = file_name(FileKind::kLog, plan_.log_end);
  ONCELOG_TRY(files_.open(path_of(name), OpenMode::kCreate).status());
  // After an unclean shutdown `sync_logs` syncs it.
  ONCELOG_TRY(
      truncate_segment(files_, path_of(name), {.size = 0, .sync = plan_.checkpointed.clean}));
  SegmentPlan segment;
  segment.files.base_offset = plan_.log_end;
  segment.files.log = name;
  segment.open.base_offset = plan_.log_end;
  segment.summary.base_offset = plan_.log_end;
  segment.next_offset = plan_.log_end;
  plan_.segments.clear();
  plan_.segments.push_back(std::move(segment));
  plan_.segments_kept = 1;
  return {};
}

/// The position from which a segment's bytes may be readable without being on the disk. After a
/// failed sync the kernel keeps pages that it will never write, so another sync is not enough. Only
/// a sidecar narrows the range. Signs of another writer do not, because they can be wrong.
std::int64_t PlanExecutor::possibly_unsynced_from(const SegmentPlan& segment) const {
  const std::int64_t size = segment.summary.size;
  const SidecarFindings& findings = plan_.sidecar;
  if (!findings.sidecar) return 0;
  const SidecarSegment& checkpoint = findings.sidecar->active.segment;
  if (segment.open.base_offset < checkpoint.base_offset) return size;
  std::int64_t from = 0;
  if (segment.open.base_offset == checkpoint.base_offset) from = checkpoint.size;
  const std::int64_t window = findings.window_bytes();
  if (window != kUnsyncedUnlimited) from = std::max(from, size - window);
  return std::clamp<std::int64_t>(from, 0, size);
}

/// Writes the bytes back unchanged, so that their pages are dirty for the next sync.
Status PlanExecutor::rewrite(File& file, std::int64_t begin, std::int64_t end) const {
  ONCELOG_ASSERT(begin >= 0 && begin < end);
  constexpr std::int64_t kPieceBytes = 1 << 20;
  std::vector<std::byte> piece(static_cast<std::size_t>(std::min(kPieceBytes, end - begin)));
  for (std::int64_t at = begin; at < end;) {
    const auto want = static_cast<std::size_t>(
        std::min<std::int64_t>(static_cast<std::int64_t>(piece.size()), end - at));
    ONCELOG_TRY_ASSIGN(const std::size_t got, file.read_at(at, std::span(piece).first(want)));
    if (got == 0) return make_error(ErrorCode::kIo, "the file became shorter").at(file.path(), at);
    ONCELOG_TRY(file.write_at(at, std::span(piece).first(got)));
    at += static_cast<std::int64_t>(got);
  }
  return {};
}

/// Repeats the writes and the truncation that a failed sync may have dropped. Returns the file for
/// the caller to sync, or null if there was nothing to repeat.
Result<std::shared_ptr<File>> PlanExecutor::repeat_unsynced_changes(const SegmentPlan& segment,
                                                                    bool is_unclean_end) const {
  const std::int64_t end = std::min(segment.summary.size, segment.on_disk_from);
  const std::int64_t from = segment.needs_sync ? possibly_unsynced_from(segment) : end;
  const bool truncates = is_unclean_end && !segment.has_durable_size;
  if (from >= end && !truncates) return std::shared_ptr<File>();
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file,
                     open_writable_segment(files_, path_of(segment.files.log)));
  if (from < end) ONCELOG_TRY(rewrite(*file, from, end));
  if (truncates) ONCELOG_TRY(repeat_truncation(*file));
  return file;
}

/// Everything that the log will serve must survive a power loss, because a reader may act on it at
/// once.
Status PlanExecutor::sync_logs() {
  for (std::size_t i = 0; i < plan_.segments_kept; ++i) {
    const SegmentPlan& segment = plan_.segments[i];
    // A truncation of the last segment may be visible without being durable.
    const bool unclean_end = !plan_.checkpointed.clean && i + 1 == plan_.segments_kept;
    if (!(segment.needs_sync || unclean_end)) continue;
    ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, repeat_unsynced_changes(segment, unclean_end));
    if (!file) {  // only synced, so a hard link is kept
      ONCELOG_TRY_ASSIGN(file, files_.open(path_of(segment.files.log), OpenMode::kReadWrite));
    }
    ONCELOG_TRY(file->sync());
  }
  return {};
}

/// The index files that are kept may not have been synced either.
Status PlanExecutor::sync_indexes() {
  for (std::size_t i = 0; i < plan_.segments_kept; ++i) {
    const SegmentPlan& segment = plan_.segments[i];
    if (!segment.needs_sync) continue;
    for (const std::string* name :
         {&segment.files.offset_index, &segment.files.time_index, &segment.files.txn_index}) {
      if (name->empty()) continue;
      ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                         files_.open(path_of(*name), OpenMode::kReadWrite));
      ONCELOG_TRY(file->sync());
    }
  }
  return {};
}

bool PlanExecutor::is_unordered() const {
  const bool writes =
      std::any_of(plan_.segments.begin(), plan_.segments.end(), [](const SegmentPlan& segment) {
        return segment.write_offset_index || segment.write_time_index || segment.write_txn_index;
      });
  const bool names =
      plan_.names.awaits_sidecar || !plan_.names.removals.empty() || !plan_.names.renames.empty();
  const bool keeps_bytes = plan_.truncation && plan_.truncation->keep_bytes;
  return !names && plan_.splits.empty() && !plan_.read_only && !keeps_bytes &&
         !plan_.lowers_floor && !plan_.removes_sidecar &&
         plan_.segments_kept == plan_.segments.size() && plan_.segments_kept > 0 && !writes &&
         !plan_.write_epochs && plan_.new_snapshots.empty() && !plan_.write_topic_id;
}

Result<bool> PlanExecutor::is_on(std::uint64_t device) const {
  ONCELOG_TRY_ASSIGN(const FileStat directory, files_.stat(plan_.directory));
  return directory.device == device &&
         std::all_of(plan_.segments.begin(), plan_.segments.end(),
                     [&](const SegmentPlan& segment) { return segment.device == device; });
}

/// Checkpoints are appended to it, so a killed process may have left its last record unsynced.
Status PlanExecutor::sync_sidecar() {
  if (!plan_.sidecar.was_appended_to) return {};
  const auto file = files_.open(path_of(std::string(kSidecarFile)), OpenMode::kRead);
  if (file.ok()) return (*file)->sync();
  return file.error().code == ErrorCode::kNotFound ? Status() : file.status();
}

Status PlanExecutor::run_unsynced() {
  ONCELOG_TRY(remove_snapshots());
  ONCELOG_TRY(truncate_segments(false));
  for (const SegmentPlan& segment : plan_.segments) {
    const bool unclean_end = !plan_.checkpointed.clean && &segment == &plan_.segments.back();
    ONCELOG_TRY(repeat_unsynced_changes(segment, unclean_end).status());
  }
  return {};
}

Status PlanExecutor::run(const RecoveryEffects& effects) {
  ONCELOG_TRY(finish_names());
  ONCELOG_TRY(split_segments());
  // A read-only log gets no other changes.
  if (plan_.read_only) return {};
  if (plan_.truncation && plan_.truncation->keep_bytes) {
    const SegmentPlan& segment = plan_.segments[plan_.truncation->segment];
    if (plan_.truncation->segment < plan_.segments_kept) {
      ONCELOG_TRY_ASSIGN(const std::string name,
                         save_tail(files_, plan_.directory, segment.files.log,
                                   segment.open.base_offset, plan_.truncation->position));
      if (!name.empty()) plan_.report.kept_files.push_back(name);
    }
  }
  // Only after saving the bytes: with a lower floor, the next recovery could discard them as a torn
  // tail.
  if (plan_.lowers_floor && effects.before_truncation) {
    ONCELOG_TRY(secure_verdict());
    ONCELOG_TRY(effects.before_truncation(plan_.log_end));
  }
  ONCELOG_TRY(save_producers_of_dropped_segments());
  ONCELOG_TRY(drop_segments_and_sidecar());
  ONCELOG_TRY(truncate_segments(true));
  ONCELOG_TRY(start_empty_segment());
  // Sync before writing derived files. Preallocated indexes are the only sign that Kafka, which
  // rolls without syncing, wrote the log, so they must remain until all its data is durable.
  ONCELOG_TRY(sync_logs());
  ONCELOG_TRY(files_.sync_directory(plan_.directory));
  ONCELOG_TRY(write_derived_files());
  ONCELOG_TRY(sync_indexes());
  ONCELOG_TRY(sync_sidecar());
  return files_.sync_directory(plan_.directory);
}

}  // namespace

void RecoveryPlanDeleter::operator()(RecoveryPlan* plan) const noexcept {
  delete plan;
}

Result<RecoveryPlanPtr> analyse(FileSystem& files, const std::string& directory,
                                const CheckpointedState& checkpointed,
                                const RecoverOptions& options) {
  return analyse_for_open(files, directory, checkpointed, options, false);
}

Result<RecoveryPlanPtr> analyse_for_open(FileSystem& files, const std::string& directory,
                                         const CheckpointedState& checkpointed,
                                         const RecoverOptions& options, bool defers_sealed_checks) {
  Analysis analysis(files, directory, checkpointed, options, AnalysisMode::kRecover);
  if (defers_sealed_checks) analysis.defer_sealed_checks();
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan, analysis.run());
  const RecoveryReport& report = plan->report;
  if (!report.sidecar_used) return plan;
  if (report.verdict != Verdict::kDamage && !plan->sidecar.must_be_removed) return plan;
  // The segments that the sidecar covers were not read. If durable data is corrupt, one decision
  // must account for all corruption. If the sidecar is to be deleted, this is the last recovery
  // that knows them to be durable, and can distinguish their corruption from a torn write.
  Analysis complete(files, directory, checkpointed, options, AnalysisMode::kRecover);
  complete.read_everything();
  return complete.run();
}

Result<LoadedLog> apply(FileSystem& files, RecoveryPlanPtr plan, const RecoveryEffects& effects) {
  ONCELOG_ASSERT(plan != nullptr);
  if (plan->refusal) return *std::move(plan->refusal);
  assert_plan_invariants(*plan);
  const auto now = [&] {
    return plan->options.clock != nullptr ? plan->options.clock->monotonic_ns() : 0;
  };
  const std::int64_t begin_ns = now();
  PlanExecutor steps(files, *plan);
  bool unsynced = effects.synced_later && steps.is_unordered();
  if (unsynced) {
    ONCELOG_TRY_ASSIGN(unsynced, steps.is_on(*effects.synced_later));
  }
  ONCELOG_TRY(unsynced ? steps.run_unsynced() : steps.run(effects));
  plan->report.phases.push_back({"effects", 0, plan->report.truncated_bytes, now() - begin_ns});
  LoadedLog loaded = to_loaded_log(std::move(*plan));
  loaded.unsynced = unsynced;
  return loaded;
}

Result<LoadedLog> load_read_only(FileSystem& files, const std::string& directory,
                                 const CheckpointedState& checkpointed,
                                 const RecoverOptions& options) {
  ONCELOG_TRY_ASSIGN(
      RecoveryPlanPtr plan,
      Analysis(files, directory, checkpointed, options, AnalysisMode::kInspect).run());
  if (!plan->splits.empty()) {
    const std::vector<SplitPiece>& pieces = plan->splits.front().pieces;
    return make_error(ErrorCode::kUnsupportedFormat,
                      "segment offset overflow; open or repair the log to split the segment")
        .at(plan->path_of(file_name(FileKind::kLog, pieces[0].base_offset)), pieces[1].position)
        .with_offset(pieces[1].base_offset);
  }
  return to_loaded_log(std::move(*plan));
}

}  // namespace oncelog
