// Verifies one partition directory: runs recovery's analysis and reports the result of every check.
#include "recovery/inspect/verify.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "index/producer_snapshot.h"
#include "recovery/analysis/analysis.h"
#include "recovery/inspect/committed_loss.h"
#include "recovery/inspect/recorded_loss.h"
#include "recovery/inspect/segment_survey.h"
#include "recovery/inspect/snapshot_check.h"
#include "recovery/inspect/table_marks.h"
#include "recovery/inspect/verify_batch.h"
#include "recovery/inspect/verify_file.h"
#include "recovery/legacy/name_fixes.h"
#include "storage/base/message_text.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// The reason why recovery deletes a snapshot.
std::string snapshot_removal_reason(const RecoveryPlan& plan, Offset offset) {
  if (offset > plan.log_end) return "above the log end";
  if (!plan.is_state_snapshot(offset)) return "neither the newest nor at a segment's base";
  if (offset <= plan.log_start) return "at or below the log start";
  return "corrupt";
}

class Verifier {
 public:
  Verifier(FileSystem& files, const std::string& directory, const CheckpointedState& checkpointed,
           const VerifyOptions& options, const ContentCheck& check_content)
      : files_(files),
        directory_(directory),
        checkpointed_(checkpointed),
        options_(options),
        check_content_(check_content),
        snapshot_check_(checkpointed.log_start.value_or(0)) {}

  Result<VerifyReport> run();

 private:
  Status list_files();
  Status on_batch(const SegmentPlan& segment, const ScannedBatch& batch);
  void on_segment(const SegmentPlan& segment, const SegmentPass& pass, bool sealed);
  void check_epoch(const SegmentPlan& segment, const ScannedBatch& batch);
  Status check_snapshots_up_to(Offset offset);
  Status check_snapshot(Offset offset);
  std::string segment_name_for(Offset offset) const;
  void report_index(const SegmentPlan& segment, FileKind kind, const std::string& name,
                    const std::optional<IndexFault>& fault, bool checkpoint_covers);
  void finish(const RecoveryPlan& plan);
  void finish_names(const RecoveryPlan& plan);
  bool blocks_derived_file(const RecoveryPlan& plan, const std::string& entry) const;
  void report_losses(const RecoveryPlan& plan);
  void report_recorded(const RecordedLoss& loss);
  void count_affected(Offset first, Offset last);
  bool is_metadata_log() const {
    return is_broker_directory(directory_.substr(directory_.rfind('/') + 1));
  }
  Status check_metadata_snapshots(const RecoveryPlan& plan);
  void add(VerifyFinding finding) { recorder_.add(std::move(finding)); }
  /// Whether a clean shutdown or the recovery point covers the derived files up to `end`, so that a
  /// crash cannot explain an error in them. Retention removes a segment's files in any order.
  bool is_checkpointed(Offset end, bool sealed) const {
    if (sealed && end <= checkpointed_.log_start.value_or(0)) return false;
    return checkpointed_.clean || (sealed && end <= checkpointed_.recovery_point.value_or(0));
  }

  FileSystem& files_;
  const std::string& directory_;
  const CheckpointedState& checkpointed_;
  const VerifyOptions& options_;
  const ContentCheck& check_content_;
  VerifyReport out_;
  VerifyRecorder recorder_{out_, options_};
  TableMarks table_marks_;
  std::vector<Offset> snapshots_;
  std::size_t next_snapshot_ = 0;
  SnapshotCheck snapshot_check_;
  const RecoveryPlan* plan_ = nullptr;
  std::string last_log_;  // file of the last batch
  std::int64_t last_position_ = 0;
  LeaderEpoch leader_epoch_ = kNoLeaderEpoch;
};

Status Verifier::list_files() {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(directory_));
  table_marks_ = TableMarks::among(entries);
  for (const DirEntry& entry : entries) {
    const std::optional<RecordedLoss> loss = parse_loss_file_name(entry.name);
    if (loss && entry.type == FileType::kRegular) report_recorded(*loss);
    const auto name = parse_file_name(entry.name);
    if (entry.type != FileType::kRegular || !name) continue;
    if (name->kind == FileKind::kSnapshot && name->stage == FileStage::kLive) {
      snapshots_.push_back(name->base_offset);
    }
  }
  for (const FileRename& fix : plan_name_fixes(entries)) {
    add({fix.from, -1, kNoOffset, Severity::kError,
         "this file name prevents Kafka from starting; run `oncelog repair`"});
  }
  std::sort(snapshots_.begin(), snapshots_.end());
  // A log opens without its topic id, but a file that cannot be read was not checked.
  const auto metadata =
      files_.open(directory_ + '/' + std::string(kPartitionMetadataFile), OpenMode::kRead);
  const bool refused = !metadata.ok() && metadata.error().code == ErrorCode::kIo;
  return refused ? metadata.status() : Status{};
}

/// Checks a batch's epoch against the leader epoch checkpoint, which may lag behind batches that
/// are not known to be durable.
void Verifier::check_epoch(const SegmentPlan& segment, const ScannedBatch& batch) {
  const BatchHeader& header = batch.header;
  if (header.magic < 2 || plan_->is_deleted(header)) return;
  const auto report = [&](Severity severity, std::string what) {
    add({segment.files.log, batch.position, header.base_offset, severity, std::move(what)});
  };
  const LeaderEpoch before = std::exchange(leader_epoch_, header.leader_epoch);
  if (header.leader_epoch < kNoLeaderEpoch) {
    report(Severity::kError, "invalid leader epoch " + std::to_string(header.leader_epoch));
    return;
  }
  if (header.leader_epoch < before) {
    report(Severity::kError, "leader epoch decreases from " + std::to_string(before) + " (" +
                                 last_log_ + " at byte " + std::to_string(last_position_) +
                                 ") to " + std::to_string(header.leader_epoch));
    return;
  }
  if (!plan_->epochs_on_disk) return;
  const LeaderEpochCache& epochs = *plan_->epochs_on_disk;
  const bool durable =
      checkpointed_.clean || header.base_offset < checkpointed_.recovery_point.value_or(0);
  if (epochs.entries().empty()) {
    if (header.leader_epoch == before) return;  // no epoch, or already reported
    report(durable ? Severity::kError : Severity::kNote,
           "leader epoch is " + std::to_string(header.leader_epoch) + ", but " +
               std::string(kLeaderEpochFile) + " has no entries");
    return;
  }
  std::optional<LeaderEpoch> in_force = epochs.epoch_at(header.base_offset);
  // The first entry moves with the log start, which may be inside a batch.
  if (in_force && header.last_offset_delta > 0 &&
      epochs.epoch_at(header.last_offset()) != in_force) {
    add({std::string(kLeaderEpochFile), -1, header.base_offset, Severity::kError,
         "an epoch begins inside the batch of offsets " + std::to_string(header.base_offset) +
             " to " + std::to_string(header.last_offset()) + " (" + segment.files.log + ")"});
  }
  // Record deletion moves the first entry up. A batch below it cannot have a higher epoch.
  const EpochEntry& first = epochs.entries().front();
  if (!in_force && header.leader_epoch > first.epoch) in_force = first.epoch;
  if (!in_force || *in_force == header.leader_epoch) return;
  const bool may_lag = !durable && header.leader_epoch > epochs.entries().back().epoch;
  if (!may_lag) leader_epoch_ = before;
  report(may_lag ? Severity::kNote : Severity::kError,
         "leader epoch is " + std::to_string(header.leader_epoch) + ", but " +
             std::string(kLeaderEpochFile) + " has " + std::to_string(*in_force));
}

Status Verifier::on_batch(const SegmentPlan& segment, const ScannedBatch& batch) {
  ONCELOG_TRY(check_snapshots_up_to(batch.header.base_offset));
  check_epoch(segment, batch);
  recorder_.check_batch(segment.files.log, batch);
  if (check_content_) {
    recorder_.check_contents(segment.files.log, batch, checkpointed_.log_start.value_or(0),
                             check_content_);
  }
  if (next_snapshot_ < snapshots_.size()) snapshot_check_.add(batch);
  last_log_ = segment.files.log;
  last_position_ = batch.position;
  return {};
}

void Verifier::report_index(const SegmentPlan& segment, FileKind kind, const std::string& name,
                            const std::optional<IndexFault>& fault, bool checkpoint_covers) {
  const bool missing = name.empty();
  if (!fault && !missing) return;
  VerifyFinding finding;
  finding.file = missing ? file_name(kind, segment.open.base_offset) : name;
  finding.severity = checkpoint_covers ? Severity::kError : Severity::kNote;
  finding.position = missing ? -1 : fault->position;
  finding.what = missing ? "missing" : fault->what + " (" + segment.files.log + ")";
  add(std::move(finding));
}

void Verifier::on_segment(const SegmentPlan& segment, const SegmentPass& pass, bool sealed) {
  ++out_.segments;
  if (segment.has_hole || !plan_->report.damage.empty()) return;  // already reported
  if (!segment.split_from.empty()) return;  // gets its indexes when recovery splits the file
  const bool empty = segment.summary.last_batch_position < 0;
  const bool checkpoint_covers = is_checkpointed(segment.next_offset, sealed);
  if (pass.offset_check) {
    out_.index_entries += static_cast<std::int64_t>(pass.offset_check->entries().size());
    report_index(segment, FileKind::kOffsetIndex, segment.files.offset_index,
                 pass.offset_check->fault(), checkpoint_covers);
  } else if (!empty && (sealed || checkpointed_.clean)) {
    report_index(segment, FileKind::kOffsetIndex, {}, std::nullopt, checkpoint_covers);
  }
  if (pass.time_check) {
    out_.index_entries += static_cast<std::int64_t>(pass.time_check->entries().size());
    report_index(segment, FileKind::kTimeIndex, segment.files.time_index, pass.time_check->fault(),
                 checkpoint_covers);
  } else if (!empty && (sealed || checkpointed_.clean)) {
    report_index(segment, FileKind::kTimeIndex, {}, std::nullopt, checkpoint_covers);
  }
  out_.index_entries += static_cast<std::int64_t>(segment.txn_index->size());
  if (!segment.write_txn_index) return;
  const bool missing = segment.files.txn_index.empty();
  const std::string what = missing ? "missing, but transactions were aborted in this segment"
                                   : "does not match " + segment.files.log + ": " + pass.txn_fault;
  add({missing ? file_name(FileKind::kTxnIndex, segment.open.base_offset) : segment.files.txn_index,
       pass.txn_fault_position, kNoOffset, checkpoint_covers ? Severity::kError : Severity::kNote,
       what});
}

Status Verifier::check_snapshots_up_to(Offset offset) {
  while (next_snapshot_ < snapshots_.size() && snapshots_[next_snapshot_] <= offset) {
    ONCELOG_TRY(check_snapshot(snapshots_[next_snapshot_++]));
  }
  return {};
}

/// The file name of the segment that should hold an offset.
std::string Verifier::segment_name_for(Offset offset) const {
  const auto& segments = plan_->segments;
  const auto after = std::partition_point(
      segments.begin(), segments.end(),
      [offset](const SegmentPlan& segment) { return segment.open.base_offset <= offset; });
  return after == segments.begin() ? last_log_ : (after - 1)->files.log;
}

Status Verifier::check_snapshot(Offset offset) {
  const std::string name = file_name(FileKind::kSnapshot, offset);
  const Severity severity =
      offset <= checkpointed_.recovery_point.value_or(0) || checkpointed_.clean ? Severity::kError
                                                                                : Severity::kNote;
  ++out_.snapshots;
  // A stray snapshot does not describe this log, and recovery deletes it.
  if (!plan_->is_state_snapshot(offset)) return {};
  const Result<ProducerList> list = load_producer_snapshot(files_, directory_ + '/' + name, offset);
  if (!list.ok() && list.error().code != ErrorCode::kDamaged) return list.status();
  if (!list.ok()) {
    add({name, list.error().position, kNoOffset, severity, list.error().message});
    return {};
  }
  // After corruption or a missing segment, the replayed state is incomplete.
  if (!plan_->report.damage.empty() || !plan_->report.gaps.empty()) return {};
  const auto covered = [this](Offset at) { return plan_->is_covered_by_a_batch(at); };
  ONCELOG_TRY_ASSIGN(const auto found, snapshot_check_.contradictions(*list, covered));
  for (const SnapshotFault& fault : found)
    add({name, -1, offset, severity, fault.what + " (" + segment_name_for(fault.offset) + ")"});
  return {};
}

/// Whether a directory has the name of a derived file that opening or closing the log will write.
bool Verifier::blocks_derived_file(const RecoveryPlan& plan, const std::string& entry) const {
  const auto name = parse_file_name(entry);
  if (!name || name->stage != FileStage::kLive || name->kind == FileKind::kLog) return false;
  const auto stat = files_.stat(directory_ + '/' + entry);
  if (!stat.ok() || stat->type != FileType::kDirectory) return false;
  const auto& segments = plan.segments;
  return name->base_offset == plan.log_end ||
         std::any_of(segments.begin(), segments.end(), [&](const SegmentPlan& segment) {
           return segment.open.base_offset == name->base_offset;
         });
}

void Verifier::finish_names(const RecoveryPlan& plan) {
  for (const std::string& name : plan.names.foreign) {
    if (is_metadata_log() && (name == "quorum-state" || name.ends_with(".checkpoint"))) continue;
    if (blocks_derived_file(plan, name)) {
      add({name, -1, kNoOffset, Severity::kError,
           "a directory occupies the name of a required file"});
    } else {
      add({name, -1, kNoOffset, Severity::kNote, "unrecognized file, ignored"});
    }
  }
  for (const std::string& name : plan.names.removals)
    add({name, -1, kNoOffset, Severity::kNote, "leftover file; recovery deletes it"});
  for (const FileRename& rename : plan.names.renames) {
    add({rename.from, -1, kNoOffset, Severity::kNote,
         "unfinished segment replacement; recovery renames it to " + rename.to});
  }
  for (const Offset offset : plan.snapshot_removals) {
    add({file_name(FileKind::kSnapshot, offset), -1, offset, Severity::kNote,
         "recovery deletes this snapshot: " + snapshot_removal_reason(plan, offset)});
  }
}

void Verifier::count_affected(Offset first, Offset last) {
  const std::int64_t room = std::numeric_limits<std::int64_t>::max() - out_.affected_records;
  out_.affected_records += std::min(last - first + 1, room);
}

void Verifier::report_recorded(const RecordedLoss& loss) {
  if (loss.first_offset >= 0) count_affected(loss.first_offset, loss.last_offset);
  add({loss.file, -1, loss.first_offset, Severity::kError,
       to_string(loss) + "; `oncelog repair --dry-run` shows the next step"});
}

void Verifier::report_losses(const RecoveryPlan& plan) {
  const ReadableLog log = readable_log_of(plan);
  std::vector<DamageFinding> losses = plan.report.damage;
  for (DamageFinding& loss :
       find_committed_losses(files_, log, plan.report, checkpointed_.high_watermark)) {
    if (plan.truncation && !loss.file.empty()) loss.what += ": " + plan.truncation->why;
    losses.push_back(std::move(loss));
  }
  Offset counted_from = kNoOffset;  // several findings can share one range
  for (DamageFinding& loss : losses) {
    if (loss.last_offset >= loss.first_offset && loss.first_offset != counted_from) {
      counted_from = loss.first_offset;
      count_affected(loss.first_offset, loss.last_offset);
      loss.what += "; " + affected_records_text(loss.first_offset, loss.last_offset);
    }
    add({loss.file, loss.position, loss.first_offset, Severity::kError, loss.what});
  }
  // In a copied partition or the metadata log, nothing shows that the later batches are expendable.
  const bool has_checkpoint =
      checkpointed_.high_watermark || checkpointed_.recovery_point || plan.sidecar.sidecar;
  if (plan.truncation && plan.report.verdict == Verdict::kHoledTail && !has_checkpoint) {
    add({log.last_file, log.end_position, plan.log_end, Severity::kError,
         plan.truncation->why + "; valid batches follow, and recovery would truncate " +
             count_text(plan.report.truncated_bytes, "byte")});
  }
  for (const GapFinding& gap : plan.report.gaps) {
    add({"", -1, gap.first_offset, Severity::kNote,
         "no segment holds " + offset_range_text(gap.first_offset, gap.last_offset)});
  }
}

void Verifier::finish(const RecoveryPlan& plan) {
  for (const RecordedLoss& loss : table_marks_.losses(plan.log_start))
    report_recorded(loss);
  report_losses(plan);
  finish_names(plan);
  for (const SmallFileFault& fault : plan.small_file_faults)
    add({fault.file, -1, kNoOffset, Severity::kError, fault.what});
  for (std::size_t note = 0; note < plan.report.notes.size(); ++note) {
    if (std::ranges::count(plan.small_file_faults, note, &SmallFileFault::note) == 0)
      add({"", -1, kNoOffset, Severity::kNote, plan.report.notes[note]});
  }
  const auto latest = plan.epochs_on_disk ? plan.epochs_on_disk->latest() : std::nullopt;
  if (latest && latest->start_offset > plan.log_end && plan.report.damage.empty()) {
    add({std::string(kLeaderEpochFile), -1, latest->start_offset, Severity::kNote,
         "epoch " + std::to_string(latest->epoch) + " begins above the log end " +
             std::to_string(plan.log_end)});
  }
  // After a truncation inside a batch, records can be deleted up to an offset past the last batch.
  const Offset closed_start = plan.sidecar.sidecar ? plan.sidecar.sidecar->log_start : 0;
  const bool closed_elsewhere =
      checkpointed_.clean && checkpointed_.recovery_point && plan.report.damage.empty() &&
      std::max(*checkpointed_.recovery_point, closed_start) != plan.log_end;
  if (closed_elsewhere) {
    add({last_log_, last_position_, plan.log_end, Severity::kError,
         "the log ends at offset " + std::to_string(plan.log_end) +
             ", but the clean shutdown recorded offset " +
             std::to_string(*checkpointed_.recovery_point)});
  }
}

Status Verifier::check_metadata_snapshots(const RecoveryPlan& plan) {
  for (const std::string& name : plan.names.foreign) {
    if (!name.ends_with(".checkpoint")) continue;
    ONCELOG_TRY_ASSIGN(VerifyReport snapshot,
                       verify_single_file(files_, {plan.path_of(name)}, options_));
    ++out_.snapshots;
    out_.errors_dropped += snapshot.errors_dropped;
    out_.batches_over_limit += snapshot.batches_over_limit;
    for (VerifyFinding& finding : snapshot.findings)
      add(std::move(finding));
  }
  return {};
}

Result<VerifyReport> Verifier::run() {
  ONCELOG_TRY(list_files());
  RecoverOptions options;
  options.index_interval_bytes = options_.index_interval_bytes;
  options.segment_index_bytes = options_.segment_index_bytes;
  AnalysisHooks hooks;
  hooks.on_batch = [this](const SegmentPlan& segment, const ScannedBatch& batch) {
    return on_batch(segment, batch);
  };
  hooks.on_segment = [this](const SegmentPlan& segment, const SegmentPass& pass, bool sealed) {
    on_segment(segment, pass, sealed);
  };
  Analysis analysis(files_, directory_, checkpointed_, options, AnalysisMode::kInspect);
  analysis.set_hooks(&hooks);
  plan_ = &analysis.plan();
  Result<RecoveryPlanPtr> plan = analysis.run();
  if (!plan.ok()) {
    if (plan.error().code != ErrorCode::kDamaged) return std::move(plan).error();
    ONCELOG_TRY_ASSIGN(VerifyReport survey,
                       survey_segments(files_, directory_, plan.error(), options_));
    survey.log_start =
        std::clamp(checkpointed_.log_start.value_or(0), survey.log_start, survey.log_end);
    return survey;
  }
  plan_ = plan->get();
  ONCELOG_TRY(check_snapshots_up_to((*plan)->log_end));
  if (is_metadata_log()) ONCELOG_TRY(check_metadata_snapshots(**plan));
  finish(**plan);
  out_.log_start = (*plan)->log_start;
  out_.log_end = (*plan)->log_end;
  out_.recovery = (*plan)->report;
  return std::move(out_);
}

}  // namespace

std::string_view to_string(Severity severity) noexcept {
  return severity == Severity::kError ? "error" : "note";
}

std::string to_string(const VerifyFinding& finding) {
  std::string out = finding.file;
  if (finding.position >= 0) out += " at byte " + std::to_string(finding.position);
  if (finding.offset >= 0) {
    out += out.empty() ? "offset " : ", offset ";
    out += std::to_string(finding.offset);
  }
  if (!out.empty()) out += ": ";
  return out + finding.what;
}

bool VerifyReport::has_errors() const {
  return recovery.verdict == Verdict::kDamage || errors_dropped > 0 ||
         std::any_of(findings.begin(), findings.end(), [](const VerifyFinding& finding) {
           return finding.severity == Severity::kError;
         });
}

Result<VerifyReport> verify_partition(FileSystem& files, const std::string& directory,
                                      const CheckpointedState& checkpointed,
                                      const VerifyOptions& options,
                                      const ContentCheck& check_content) {
  return Verifier(files, directory, checkpointed, options, check_content).run();
}

}  // namespace oncelog
