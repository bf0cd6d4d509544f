// Verifies a log and plans its recovery. Errors that the plan does not fix are reported as
// remaining.
#include "recovery/inspect/repair.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include "recovery/analysis/analysis.h"
#include "recovery/inspect/recorded_loss.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// The derived files in which verification found errors.
DistrustedFiles distrusted_files(const VerifyReport& report) {
  DistrustedFiles out;
  for (const VerifyFinding& finding : report.findings) {
    if (finding.severity != Severity::kError) continue;
    if (finding.file == kLeaderEpochFile) out.epochs = true;
    const auto name = parse_file_name(finding.file);
    if (name && name->kind == FileKind::kSnapshot) out.snapshots.push_back(name->base_offset);
  }
  return out;
}

/// After a clean shutdown, Kafka assumes that a log without a snapshot has no producers.
bool lacks_snapshot(const RecoveryPlan& plan) {
  const bool has_one = std::any_of(plan.snapshots.begin(), plan.snapshots.end(),
                                   [&](Offset offset) { return offset > plan.log_start; });
  return !has_one && !plan.producers.producers().empty();
}

/// Recovery leaves the active segment's indexes to the log's close, and a repair opens no log.
void complete_active_indexes(RecoveryPlan& plan) {
  if (plan.segments_kept == 0) return;
  SegmentPlan& active = plan.segments[plan.segments_kept - 1];
  if (active.summary.last_batch_position < 0 || !active.offset_index || !active.time_index) return;
  active.write_offset_index |= active.files.offset_index.empty();
  active.write_time_index |= active.files.time_index.empty();
  if (!active.write_time_index) return;
  // After a clean shutdown, Kafka takes the largest timestamp from the last entry.
  active.time_index->maybe_append(active.summary.largest_timestamp,
                                  active.summary.largest_timestamp_offset, true);
}

/// The files that the plan replaces or removes, and the bytes that it truncates.
class PlannedChanges {
 public:
  explicit PlannedChanges(const RecoveryPlan& plan) : plan_(plan) {
    names_.insert(plan.names.removals.begin(), plan.names.removals.end());
    for (const Offset offset : plan.snapshot_removals)
      names_.insert(file_name(FileKind::kSnapshot, offset));
    if (plan.write_epochs) names_.emplace(kLeaderEpochFile);
    if (plan.write_topic_id) names_.emplace(kPartitionMetadataFile);
    for (std::size_t i = 0; i < plan.segments.size(); ++i)
      add_segment(plan.segments[i], i >= plan.segments_kept);
  }

  bool contains(const VerifyFinding& finding) const {
    if (names_.contains(finding.file)) return true;
    if (!plan_.truncation || plan_.truncation->segment >= plan_.segments.size()) return false;
    return finding.file == plan_.segments[plan_.truncation->segment].files.log &&
           finding.position >= plan_.truncation->position;
  }

 private:
  void add_segment(const SegmentPlan& segment, bool removed) {
    const Offset base = segment.open.base_offset;
    if (removed) names_.insert(segment.files.log);
    if (removed || segment.write_offset_index)
      names_.insert(file_name(FileKind::kOffsetIndex, base));
    if (removed || segment.write_time_index) names_.insert(file_name(FileKind::kTimeIndex, base));
    if (removed || segment.write_txn_index) names_.insert(file_name(FileKind::kTxnIndex, base));
  }

  const RecoveryPlan& plan_;
  std::set<std::string> names_;
};

/// Whether the finding is corruption that the plan truncates, or a loss that it accepts.
bool is_resolved_corruption(const VerifyFinding& finding, const RecoveryPlan& plan) {
  const std::vector<DamageFinding>& damage = plan.report.damage;
  return std::any_of(damage.begin(), damage.end(), [&](const DamageFinding& one) {
    return one.file == finding.file && one.position == finding.position;
  });
}

/// Whether the finding is resolved by checkpointing the new log end.
bool is_resolved_log_end(const VerifyFinding& finding, const RecoveryPlan& plan) {
  if (is_loss_record(finding.file)) return false;
  if (plan.lowers_floor && finding.offset >= plan.log_end) return true;
  return finding.position >= 0 && finding.offset == plan.log_end && plan.checkpointed.clean;
}

Result<Repair> plan_recovery(FileSystem& files, const std::string& directory,
                             const CheckpointedState& checkpointed,
                             const LogRepairOptions& options) {
  Repair repair;
  ONCELOG_TRY_ASSIGN(repair.found, verify_partition(files, directory, checkpointed));
  RecoverOptions recover;
  recover.on_damage = options.truncate ? OnDamage::kCut : OnDamage::kFail;
  recover.on_holed_tail = options.truncate ? OnHoledTail::kCut : OnHoledTail::kFail;
  recover.is_compacted = options.is_compacted;
  CheckpointedState protective = checkpointed;
  protective.protects_high_watermark = true;
  Analysis analysis(files, directory, protective, recover, AnalysisMode::kRecover);
  analysis.read_everything();
  analysis.distrust(distrusted_files(repair.found));
  Result<RecoveryPlanPtr> plan = analysis.run();
  if (!plan.ok() && plan.error().code != ErrorCode::kDamaged) return std::move(plan).error();
  const auto is_error = [](const VerifyFinding& finding) {
    return finding.severity == Severity::kError;
  };
  const auto& findings = repair.found.findings;
  if (!plan.ok() || (*plan)->refusal) {
    std::copy_if(findings.begin(), findings.end(), std::back_inserter(repair.remaining), is_error);
    repair.needs_truncation = plan.ok();
    if (!plan.ok() || !repair.remaining.empty()) return repair;
    for (const DamageFinding& damage : (*plan)->report.damage) {
      repair.remaining.push_back(
          {damage.file, damage.position, damage.first_offset, Severity::kError, damage.what});
    }
    return repair;
  }
  repair.plan = std::move(plan).value();
  complete_active_indexes(*repair.plan);
  if (RecoveryPlan& planned = *repair.plan; lacks_snapshot(planned))
    planned.new_snapshots[planned.log_end] = encode_producer_snapshot(planned.producers);
  repair.plan->requires_snapshots = true;
  if (options.topic_id && repair.plan->topic_id != options.topic_id) {
    repair.plan->topic_id = options.topic_id;
    repair.plan->write_topic_id = true;
  }
  repair.actions = actions_of(*repair.plan);
  const PlannedChanges changed(*repair.plan);
  std::copy_if(findings.begin(), findings.end(), std::back_inserter(repair.remaining),
               [&](const VerifyFinding& finding) {
                 return is_error(finding) && !changed.contains(finding) &&
                        !is_resolved_corruption(finding, *repair.plan) &&
                        !is_resolved_log_end(finding, *repair.plan);
               });
  return repair;
}

}  // namespace

Result<Repair> plan_log_repair(FileSystem& files, const std::string& directory,
                               const CheckpointedState& checkpointed,
                               const LogRepairOptions& options) {
  ONCELOG_TRY_ASSIGN(Repair repair, plan_recovery(files, directory, checkpointed, options));
  if (repair.actions.empty()) repair.plan.reset();
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  std::vector<std::string> renames;
  for (const FileRename& fix : plan_name_fixes(entries)) {
    // Recovery deletes temporary files, if it runs.
    if (repair.plan != nullptr && fix.from.starts_with(kTempPrefix)) continue;
    std::erase_if(repair.remaining,
                  [&](const VerifyFinding& finding) { return finding.file == fix.from; });
    renames.push_back("rename " + fix.from + " to " + fix.to);
    repair.name_fixes.push_back(fix);
  }
  repair.actions.insert(repair.actions.begin(), renames.begin(), renames.end());
  return repair;
}

}  // namespace oncelog
