// The order of the analysis, and its single scan.
//
// A segment that is read from its start must match its summary in the sidecar. If only the hash of
// its batch headers differs, the whole segment counts as corrupt.
#include "recovery/analysis/analysis.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "recovery/analysis/analyse_names.h"
#include "recovery/analysis/log_start.h"
#include "recovery/analysis/offset_overflow.h"
#include "recovery/analysis/text_file_load.h"
#include "recovery/analysis/trusted_segments.h"
#include "recovery/plan/file_slice.h"
#include "storage/base/assert.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// How many of the newest segments stay open; older ones are opened for each read. A read-only
/// analysis holds more, because a running writer may replace or delete them.
constexpr std::size_t held_segments_max(AnalysisMode mode) {
  return mode == AnalysisMode::kInspect ? 256 : 8;
}

thread_local const AnalysisObserver* analysis_observer = nullptr;

RecoveryPlanPtr empty_plan(const std::string& directory, const CheckpointedState& checkpointed,
                           const RecoverOptions& options) {
  RecoveryPlanPtr plan(new RecoveryPlan);
  plan->directory = directory;
  plan->checkpointed = checkpointed;
  plan->options = options;
  plan->producers = ProducerState(options.producers);
  plan->report.clean = checkpointed.clean;
  return plan;
}

/// The sidecar's summary of a segment, if it covers any batch.
const SidecarSegment* covering_summary(const SidecarFindings& findings, Offset base_offset) {
  const SidecarSegment* const recorded = recorded_summary(findings, base_offset);
  return recorded != nullptr && recorded->size > 0 ? recorded : nullptr;
}

bool is_out_of_order(const std::optional<InvalidBatch>& invalid) {
  return invalid && invalid->kind == InvalidReason::kOffsetOrder;
}

}  // namespace

const AnalysisObserver* observe_analyses(const AnalysisObserver* observer) {
  return std::exchange(analysis_observer, observer);
}

Analysis::Analysis(FileSystem& files, const std::string& directory,
                   const CheckpointedState& checkpointed, const RecoverOptions& options,
                   AnalysisMode mode)
    : files_(files),
      mode_(mode),
      plan_(empty_plan(directory, checkpointed, options)),
      tail_(*plan_, mode),
      indexes_(files, *plan_, mode),
      epochs_(*plan_),
      producers_(files, *plan_),
      sole_writer_(*plan_) {
  if (options.clock != nullptr) phase_begin_ns_ = options.clock->monotonic_ns();
}

void Analysis::distrust(const DistrustedFiles& files) {
  if (files.epochs) epochs_.distrust();
  producers_.distrust(files.snapshots);
}

Result<RecoveryPlanPtr> Analysis::run() {
  ONCELOG_ASSERT(plan_ != nullptr);
  ONCELOG_TRY(list());
  ONCELOG_TRY(open_segments());
  ONCELOG_TRY(epochs_.load(files_));
  ONCELOG_TRY(read_topic_id());
  ONCELOG_TRY_ASSIGN(plan_->sidecar, read_sidecar(files_, plan_->directory));
  ONCELOG_TRY(find_uncached_tails());  // before reading any segment fills the page cache
  if (defers_sealed_checks_) find_unchanged_segments();
  const std::vector<OpenSegment> opened = opened_segments(*plan_);
  ONCELOG_TRY_ASSIGN(
      plan_->sidecar,
      compare_sidecar(
          files_, plan_->directory,
          {&plan_->names, opened, plan_->checkpointed.clean, plan_->checkpointed.recovery_point,
           plan_->checkpointed.log_start.value_or(0), plan_->epochs, unchanged_below_},
          std::move(plan_->sidecar)));
  // A running writer's start can be past these segments, so `find_partition` reads it beforehand.
  if (CheckpointedState& stored = plan_->checkpointed; !stored.in_use) {
    const std::optional<Offset> start = log_start_of(stored.log_start, plan_->sidecar, opened);
    plan_->is_start_from_sidecar = std::exchange(stored.log_start, start) != start;
  }
  epochs_.compare_with_sidecar();
  ONCELOG_TRY(tail_.set_floor());
  end_phase("list", static_cast<std::int64_t>(plan_->names.segments.size()), 0);
  ONCELOG_TRY(scan());
  tail_.end_of_scan();
  ONCELOG_TRY(producers_.adopt_snapshots_up_to(plan_->log_end));
  tail_.end_of_log();
  // An open saves a new sidecar, which confirms the same files. A repair leaves the log without.
  if (reads_everything_ && mode_ == AnalysisMode::kRecover && plan_->removes_sidecar)
    indexes_.rebuild_indexes_that_need_sidecar();
  end_phase("scan", static_cast<std::int64_t>(plan_->segments_kept), plan_->report.bytes_scanned);
  ONCELOG_TRY(producers_.finish());
  epochs_.finish();
  sole_writer_.finish();
  end_phase("producers", static_cast<std::int64_t>(plan_->snapshots.size()), 0);
  finish_report();
  if (analysis_observer != nullptr && mode_ == AnalysisMode::kRecover) (*analysis_observer)(*plan_);
  return std::move(plan_);
}

void Analysis::end_phase(const char* name, std::int64_t files, std::int64_t bytes) {
  std::int64_t now = 0;
  if (plan_->options.clock != nullptr) now = plan_->options.clock->monotonic_ns();
  plan_->report.phases.push_back({name, files, bytes, now - phase_begin_ns_});
  phase_begin_ns_ = now;
}

Status Analysis::list() {
  ONCELOG_TRY_ASSIGN(plan_->names, classify_directory(files_, plan_->directory));
  set_aside_segments_below(plan_->checkpointed.set_aside_below, plan_->names);
  plan_->report.foreign = plan_->names.foreign;
  plan_->report.removed = plan_->names.removals;
  plan_->report.notes = plan_->names.notes;
  for (const FileRename& rename : plan_->names.renames)
    plan_->report.notes.push_back(rename.from + ": interrupted replacement finished");
  return {};
}

Status Analysis::open_segments() {
  ONCELOG_ASSERT(plan_->segments.empty());
  ONCELOG_ASSERT(std::ranges::is_sorted(plan_->names.segments, {}, &SegmentFiles::base_offset));
  for (const SegmentFiles& names : plan_->names.segments) {
    SegmentPlan segment;
    segment.files = names;
    segment.open.base_offset = names.base_offset;
    const std::string path = plan_->path_of(names.log);
    ONCELOG_TRY_ASSIGN(segment.open.log, files_.open(path, OpenMode::kRead));
    ONCELOG_TRY_ASSIGN(const FileStat stat, segment.open.log->stat());
    ONCELOG_TRY(check_segment_size(stat, path));
    if (plan_->names.segments.size() - plan_->segments.size() > held_segments_max(mode_)) {
      segment.open.log = make_file_slice(files_, path, 0, stat.size);
    }
    segment.open.size = stat.size;
    segment.device = stat.device;
    segment.summary.base_offset = names.base_offset;
    segment.next_offset = names.base_offset;
    plan_->segments.push_back(std::move(segment));
  }
  plan_->segments_kept = plan_->segments.size();
  return {};
}

Status Analysis::read_topic_id() {
  ONCELOG_TRY_ASSIGN(const auto text, load_partition_text(files_, *plan_, kPartitionMetadataFile));
  if (!text) return {};
  const Result<Uuid> id = decode_partition_metadata(*text);
  if (id.ok()) {
    plan_->topic_id = *id;
  } else {
    note_invalid_text(*plan_, kPartitionMetadataFile, id.error());
  }
  return {};
}

/// Records which segment tails are not in the page cache. Those are read from the disk, so `apply`
/// need not rewrite them.
Status Analysis::find_uncached_tails() {
  if (mode_ == AnalysisMode::kInspect || plan_->checkpointed.clean) return {};
  for (SegmentPlan& segment : plan_->segments) {
    std::int64_t begin = 0;
    if (plan_->sidecar.sidecar) {
      const SidecarSegment& checkpoint = plan_->sidecar.sidecar->active.segment;
      if (segment.open.base_offset < checkpoint.base_offset) continue;
      if (segment.open.base_offset == checkpoint.base_offset) begin = checkpoint.size;
    }
    if (begin >= segment.open.size) continue;
    ONCELOG_TRY_ASSIGN(const bool cached,
                       segment.open.log->is_cached(begin, segment.open.size - begin));
    if (!cached) segment.on_disk_from = begin;
  }
  return {};
}

/// File times only decide when a segment is checked, so a wrong one does no harm.
///
/// Reading from every sealed segment would slow the start of a large store. If a segment's files
/// are older than the sidecar, a store's first open of the log therefore checks only the names, the
/// sizes and the `.txnindex`. After a crash, that also requires a recovery point past the segment's
/// end, or a time index that is newer than the segment. The segment's last header is checked when a
/// reader opens it, and its time index when that is loaded. The `.txnindex` cannot wait, because
/// only recovery can rebuild it. Compacted logs are checked at once, because Kafka's cleaner keeps
/// a segment's time and may keep its size.
void Analysis::find_unchanged_segments() {
  ONCELOG_ASSERT(plan_->segments.size() == plan_->names.segments.size());
  const std::optional<Sidecar>& sidecar = plan_->sidecar.sidecar;
  if (!sidecar || sidecar->sealed.empty() || !sidecar->replaced.empty() ||
      !plan_->names.renames.empty())
    return;
  const Result<FileStat> saved = files_.stat(plan_->path_of(std::string(kSidecarFile)));
  if (!saved.ok()) return;
  const auto modified_ms = [&](const std::string& name) {
    if (name.empty()) return saved->modified_ms;
    const Result<FileStat> found = files_.stat(plan_->path_of(name));
    return found.ok() ? found->modified_ms : saved->modified_ms;
  };
  const CheckpointedState& checkpointed = plan_->checkpointed;
  const std::vector<SegmentFiles>& segments = plan_->names.segments;
  for (std::size_t i = 0; i + 1 < segments.size(); ++i) {
    const std::int64_t log_ms = modified_ms(segments[i].log);
    const std::int64_t index_ms = modified_ms(segments[i].time_index);
    const Offset end = segments[i + 1].base_offset;
    // The sidecar can list a rolled segment whose index files are still those of an earlier close.
    const bool is_index_final =
        checkpointed.clean || checkpointed.recovery_point.value_or(0) > end || index_ms > log_ms;
    if (!is_index_final || std::max(log_ms, index_ms) >= saved->modified_ms) return;
    unchanged_below_ = end;
  }
}

/// Takes the segments below the sidecar's checkpoint from the sidecar. False if a derived file that
/// only a full scan can rebuild is missing or invalid.
/// REQUIRES: the sidecar covers the segments from `first` on.
Result<bool> Analysis::take_covered_segments(std::size_t first) {
  ONCELOG_ASSERT(plan_->sidecar.sidecar.has_value());
  const Sidecar& sidecar = *plan_->sidecar.sidecar;
  if (!epochs_.confirm_up_to(sidecar) &&
      sidecar.active.offset != plan_->segments.front().open.base_offset) {
    return false;
  }
  auto listed = sidecar.sealed.begin();
  std::size_t i = first;
  for (; plan_->segments[i].open.base_offset < sidecar.active.segment.base_offset; ++i) {
    SegmentPlan& segment = plan_->segments[i];
    while (listed->base_offset < segment.open.base_offset)
      ++listed;
    segment.summary = *listed;
    segment.next_offset =
        listed->last_offset == kNoOffset ? listed->base_offset : listed->last_offset + 1;
    const bool is_unchanged =
        segment.open.base_offset < unchanged_below_ && !plan_->sidecar.foreign_writer;
    ONCELOG_TRY_ASSIGN(const bool usable, indexes_.check_covered_indexes(i, is_unchanged));
    if (!usable) return false;
  }
  return indexes_.check_aborted_at_checkpoint(i);
}

/// Returns the next segment to scan, which is `first` if none can be skipped.
Result<std::size_t> Analysis::skip_trusted_segments(std::size_t first) {
  if (first < trust_checked_end_ || reads_everything_ || !may_trust_segments(*plan_)) return first;
  ONCELOG_ASSERT(mode_ == AnalysisMode::kInspect);
  ONCELOG_TRY_ASSIGN(auto run, summarize_trusted_segments(files_, *plan_, first));
  trust_checked_end_ = first + run.size() + 1;
  for (; !run.empty(); run.pop_back()) {
    const Offset end = plan_->segments[first + run.size()].open.base_offset;
    ONCELOG_TRY_ASSIGN(const bool has_snapshot, producers_.skip_to(end));
    if (!has_snapshot) continue;
    indexes_.skip_segments();
    plan_->report.trusted_end = end;
    break;
  }
  for (const SidecarSegment& summary : run) {
    SegmentPlan& segment = plan_->segments[first++];
    segment.summary = summary;
    segment.next_offset = end_offset_of(summary);
  }
  return first;
}

Status Analysis::scan() {
  using SidecarUse = ProducerRecovery::SidecarUse;
  const SidecarFindings& found = plan_->sidecar;
  ONCELOG_ASSERT(!found.covers || found.checkpoint == SidecarMatch::kEqual);
  ONCELOG_ASSERT(plan_->report.batches_scanned == 0);
  const bool covers = found.covers && !reads_everything_;
  bool skips = false;
  if (covers) {
    ONCELOG_TRY_ASSIGN(skips, take_covered_segments(0));
  }
  if (!skips) ONCELOG_TRY(producers_.begin(covers ? SidecarUse::kWhenReached : SidecarUse::kNever));
  bool more = true;
  for (std::size_t i = 0; more && i < plan_->segments.size(); ++i) {
    if (!reads_everything_ && plan_->segments[i].open.base_offset == found.covers_from &&
        plan_->report.verdict == Verdict::kNone) {
      ONCELOG_TRY_ASSIGN(skips, take_covered_segments(i));
    }
    if (skips) {
      i = plan_->segments_up_to(found.sidecar->active.segment.base_offset) - 1;
      ONCELOG_TRY(producers_.begin(SidecarUse::kAtStart));
    }
    ONCELOG_TRY_ASSIGN(i, skip_trusted_segments(i));
    ONCELOG_TRY_ASSIGN(more, scan_segment(i, std::exchange(skips, false)));
  }
  return {};
}

/// False if the log is truncated in this segment.
Result<bool> Analysis::scan_segment(std::size_t i, bool at_checkpoint) {
  using Next = TailClassifier::Next;
  ONCELOG_ASSERT(i < plan_->segments.size());
  ONCELOG_ASSERT(!at_checkpoint ||
                 plan_->segments[i].open.base_offset <= plan_->sidecar.sidecar->active.offset);
  producers_.enter_segment(i);
  recorded_ = at_checkpoint ? nullptr
                            : covering_summary(plan_->sidecar, plan_->segments[i].open.base_offset);
  // No state may come from batches that a truncation will remove, so look for those in advance.
  const bool cuts = mode_ == AnalysisMode::kRecover && plan_->options.on_damage == OnDamage::kCut;
  std::optional<SegmentFault> changed;
  if (cuts) {
    ONCELOG_TRY_ASSIGN(changed, find_changed_header(i));
  }
  ONCELOG_TRY_ASSIGN(SegmentPass pass,
                     at_checkpoint ? indexes_.begin_pass_at_checkpoint(i) : indexes_.begin_pass(i));
  // A raised base offset makes the replay adopt later snapshots, in which these have ended.
  const Offset undecided_at_start = producers_.first_unstable().value_or(pass.build.next_offset());
  if (mode_ == AnalysisMode::kRecover) ONCELOG_TRY(producers_.rebuild_snapshot(i));
  TailClassifier::Resume resume{Next::kResume, pass.build.summary().size};
  while (resume.next == Next::kResume) {
    SegmentPlan& segment = plan_->segments[i];
    const ScanOptions options{.begin = resume.position,
                              .end = changed ? changed->error.position : segment.open.size,
                              .segment_base = segment.open.base_offset,
                              .expected_offset = pass.build.next_offset()};
    SegmentScanner scanner(*segment.open.log, options);
    ONCELOG_TRY_ASSIGN(const auto raised, read_batches(i, scanner, pass));
    plan_->report.bytes_scanned += scanner.position() - options.begin;
    segment.bytes_scanned += scanner.position() - options.begin;
    plan_->log_end = pass.build.next_offset();
    segment.summary = pass.build.summary();
    segment.next_offset = pass.build.next_offset();
    ONCELOG_TRY_ASSIGN(const auto overflow,
                       find_offset_overflow(*plan_, i, scanner.invalid_batch()));
    if (overflow) {
      resume.position = overflow->position;
      plan_split(files_, *plan_, i, *overflow);  // invalidates `segment` and `scanner`
      continue;
    }
    // A raised base offset ends the scan early, and makes the next batch look like a torn write.
    if (recorded_ != nullptr && !segment.has_hole &&
        (scanner.position() >= recorded_->size ||
         scanner.next_offset() >= end_offset_of(*recorded_))) {
      ONCELOG_TRY_ASSIGN(changed, find_changed_header(i));
    }
    if (changed && !raised) {
      ONCELOG_TRY_ASSIGN(resume, tail_.on_changed_header(i, *changed));
      segment.has_hole = !cuts;
      note_undecided(undecided_at_start);
      break;
    }
    if (scanner.invalid_batch()) sole_writer_.on_invalid_batch(*scanner.invalid_batch());
    ONCELOG_TRY_ASSIGN(resume,
                       raised ? tail_.on_raised_offset(i, *raised)
                              : tail_.classify_chain_end(i, scanner, epochs_.next_epoch_min()));
    note_undecided(is_out_of_order(scanner.invalid_batch()) ? undecided_at_start
                                                            : std::numeric_limits<Offset>::max());
    if (resume.next == Next::kResume) {
      segment.has_hole = true;
      pass.build.index_next();
    }
  }
  // A crash brought deleted segments back. Without the markers in the gap, a completed transaction
  // would stay open forever.
  if (resume.next == Next::kAfterDeletedGap) producers_.forget();
  const bool more = resume.next != Next::kStop;
  ONCELOG_TRY(finish_segment(i, pass, more && i + 1 < plan_->segments.size()));
  return more;
}

/// The corrupt range that was just found may hold the marker of any transaction that is open, or
/// that has records from `suspect_from` on.
void Analysis::note_undecided(Offset suspect_from) {
  if (!plan_->read_only) return;
  ONCELOG_ASSERT(!plan_->report.damage.empty());
  const Offset corrupt = plan_->report.damage.back().first_offset;
  const Offset open = std::min(producers_.first_unstable().value_or(corrupt), suspect_from);
  std::vector<DamagedRange>& undecided = plan_->undecided;
  if (open < corrupt && (undecided.empty() || undecided.back().last_offset < corrupt - 1))
    undecided.push_back({open, corrupt - 1});
}

/// A changed base offset or leader epoch leaves a batch valid. The summary of this scan would then
/// replace the only evidence.
Result<std::optional<SegmentFault>> Analysis::find_changed_header(std::size_t i) {
  const SidecarSegment* const recorded = std::exchange(recorded_, nullptr);
  if (recorded == nullptr) return std::optional<SegmentFault>();
  ONCELOG_TRY_ASSIGN(std::optional<SegmentFault> fault,
                     find_change(plan_->segments[i].open, *recorded));
  const bool is_in_header = fault && (fault->reason == InvalidReason::kOffsetOrder ||
                                      fault->unconfirmed_end != kNoOffset);
  return is_in_header ? fault : std::nullopt;
}

/// Stops before a batch whose base offset the next one contradicts, and returns it. A segment's
/// summary in the sidecar is better evidence, so the batches that it covers are left to that.
Result<std::optional<RaisedOffset>> Analysis::read_batches(std::size_t i, SegmentScanner& scanner,
                                                           SegmentPass& pass) {
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return std::optional<RaisedOffset>();
    const Offset expected = pass.build.next_offset();
    if (batch->header.base_offset > expected && recorded_ == nullptr) {
      auto raised = find_raised_offset(*plan_, i, scanner, *batch, expected);
      if (!raised.ok() || *raised) return raised;
    }
    ONCELOG_TRY(check_overlap(i, *batch));
    ONCELOG_TRY(producers_.adopt_snapshots_up_to(batch->header.base_offset));
    if (hooks_ != nullptr) ONCELOG_TRY(hooks_->on_batch(plan_->segments[i], *batch));
    ++plan_->report.batches_scanned;
    tail_.add(batch->header, expected);
    pass.add(*batch);
    if (recorded_ != nullptr && recorded_->headers_hash == pass.build.summary().headers_hash)
      recorded_ = nullptr;
    sole_writer_.add(*batch, expected, pass.build.summary().base_offset);
    epochs_.add(batch->header);
    producers_.add(*batch, pass.aborted);
  }
}

/// Two segments that hold the same offsets cannot both be right.
Status Analysis::check_overlap(std::size_t i, const ScannedBatch& batch) const {
  if (i + 1 >= plan_->segments.size()) return {};
  const SegmentPlan& next = plan_->segments[i + 1];
  if (batch.header.last_offset() < next.open.base_offset) return {};
  const std::string& name = plan_->segments[i].files.log;
  return make_error(ErrorCode::kDamaged, "segments overlap: " + name + " reaches offset " +
                                             std::to_string(batch.header.last_offset()) + ", but " +
                                             next.files.log + " begins at " +
                                             std::to_string(next.open.base_offset))
      .at(plan_->path_of(name), batch.position)
      .with_offset(batch.header.base_offset);
}

Status Analysis::finish_segment(std::size_t i, SegmentPass& pass, bool sealed) {
  ONCELOG_TRY(indexes_.finish_pass(i, pass, sealed));
  SegmentPlan& segment = plan_->segments[i];
  const Offset durable = plan_->checkpointed.recovery_point.value_or(0);
  segment.needs_sync = !plan_->checkpointed.clean && segment.next_offset > durable;
  if (hooks_ != nullptr) hooks_->on_segment(segment, pass, sealed);
  if (segment.summary.last_batch_position >= 0) indexes_.release_indexes_below(i);
  return {};
}

void Analysis::finish_report() {
  RecoveryReport& report = plan_->report;
  if (!plan_->checkpointed.journal_note.empty())
    report.notes.push_back(plan_->checkpointed.journal_note);
  const std::vector<std::string>& from_sidecar = plan_->sidecar.notes;
  report.notes.insert(report.notes.end(), from_sidecar.begin(), from_sidecar.end());
  const std::vector<std::string>& from_replay = producers_.notes();
  report.notes.insert(report.notes.end(), from_replay.begin(), from_replay.end());
  for (const Offset offset : plan_->snapshot_removals)
    report.removed.push_back(file_name(FileKind::kSnapshot, offset));
  for (std::size_t i = plan_->segments_kept; i < plan_->segments.size(); ++i)
    report.removed.push_back(plan_->segments[i].files.log);
  if (plan_->lowers_floor && !plan_->refusal) {
    report.notes.push_back("the durable floor is lowered from " +
                           std::to_string(report.durable_floor) + " to " +
                           std::to_string(plan_->log_end));
  }
}

}  // namespace oncelog
