// Finds the segment at which a log with damage in its uploaded part can start.
#include "txn/log/remote/uploaded_part.h"

#include <algorithm>
#include <map>
#include <utility>

#include "index/producer_snapshot.h"
#include "recovery/analysis/analyse_names.h"
#include "recovery/journal/journal_target.h"
#include "recovery/plan/plan.h"
#include "storage/base/message_text.h"
#include "txn/log/settings/settings_file.h"
#include "txn/log/state/damage_monitor.h"

namespace oncelog {
namespace {

/// Descriptions, by an offset above which the next segment starts.
using SegmentFaults = std::map<Offset, std::string>;

SegmentFaults segment_faults_of(const Result<RecoveryPlanPtr>& analysed) {
  if (!analysed.ok()) {
    const std::optional<Offset> base = segment_of(analysed.error());
    if (!base || analysed.error().code != ErrorCode::kDamaged) return {};
    return {{*base, to_string(analysed.error())}};
  }
  const RecoveryPlan& plan = **analysed;
  SegmentFaults faults;
  if (plan.segments.empty()) return faults;
  for (const DamageFinding& damage : plan.report.damage) {
    if (const std::optional<PartitionFileName> name = parse_file_name(damage.file)) {
      faults.emplace(name->base_offset, to_string(damage));
    } else if (damage.first_offset < plan.segments.front().open.base_offset) {
      faults.emplace(damage.first_offset, damage.what);
    }
  }
  // Without a sidecar or checkpoints, damage can pass for a legal gap or a torn write.
  for (const GapFinding& gap : plan.report.gaps) {
    if (plan.sidecar.covers || gap.last_offset < plan.log_start) continue;
    faults.emplace(gap.first_offset,
                   "no segment holds " + offset_range_text(gap.first_offset, gap.last_offset));
  }
  if (plan.truncation && plan.truncation->segment + 1 < plan.segments.size()) {
    const SegmentFiles& segment = plan.segments[plan.truncation->segment].files;
    faults.emplace(segment.base_offset, segment.log + ": " + plan.truncation->why);
  }
  return faults;
}

/// The first base offset after as many faults as possible, or 0. It needs a snapshot, which has the
/// producers and open transactions of the earlier segments.
Result<Offset> find_start_after(FileSystem& files, const std::string& directory,
                                const SegmentFaults& faults, Offset uploaded_end) {
  ONCELOG_TRY_ASSIGN(const DirectoryPlan names, classify_directory(files, directory));
  Offset start = 0;
  if (!names.renames.empty()) return start;
  for (const SegmentFiles& segment : names.segments) {
    const Offset base = segment.base_offset;
    const auto fault = faults.lower_bound(start);
    if (fault == faults.end() || base > uploaded_end) break;
    if (base <= fault->first || !std::ranges::binary_search(names.snapshots, base)) continue;
    const Result<ProducerList> snapshot =
        load_producer_snapshot(files, directory + '/' + file_name(FileKind::kSnapshot, base), base);
    if (!snapshot.ok() && snapshot.error().code != ErrorCode::kDamaged) return snapshot.error();
    if (snapshot.ok()) start = base;
  }
  return start;
}

}  // namespace

Result<std::optional<RemoteManifest>> read_uploaded_part(FileSystem& files,
                                                         const std::string& directory,
                                                         const TopicPartition& name) {
  const std::optional<RemoteManifest> untiered;
  const std::optional<RemoteManifest> unknown = RemoteManifest{};
  const Result<std::optional<LogOptions>> settings = load_settings(files, directory);
  if (!settings.ok() && settings.error().code != ErrorCode::kDamaged) return settings.error();
  const std::optional<LogOptions> stored = settings.ok() ? *settings : std::nullopt;
  if (stored && !stored->remote_storage_enable) return untiered;
  Result<std::optional<RemoteManifest>> file = read_manifest_copy(files, directory);
  if (!file.ok() && file.error().code == ErrorCode::kDamaged) return unknown;
  ONCELOG_TRY_ASSIGN(const std::optional<RemoteManifest> copy, std::move(file));
  if (!stored && (!copy || copy->segments.empty())) return untiered;
  ONCELOG_TRY_ASSIGN(const std::optional<Uuid> id, read_topic_id(files, directory));
  return copy && id && copy->log == RemoteLogId{name, to_string(*id)} ? copy : unknown;
}

Result<RecoveryPlanPtr> skip_uploaded_damage(
    FileSystem& files, const std::string& directory, const TopicPartition& name,
    CheckpointedState& checkpointed, const std::function<Result<RecoveryPlanPtr>()>& analyse_log) {
  Result<RecoveryPlanPtr> plan = analyse_log();
  SegmentFaults faults = segment_faults_of(plan);
  const bool opens_read_only =
      plan.ok() && (*plan)->read_only && (*plan)->options.on_damage == OnDamage::kReadOnly;
  if (faults.empty() || opens_read_only) return plan;
  const std::string first_fault = faults.begin()->second;
  ONCELOG_TRY_ASSIGN(const auto uploaded, read_uploaded_part(files, directory, name));
  for (; uploaded && !faults.empty(); faults = segment_faults_of(plan)) {
    ONCELOG_TRY_ASSIGN(const Offset start,
                       find_start_after(files, directory, faults, uploaded->end));
    if (start <= checkpointed.set_aside_below) break;
    checkpointed.set_aside_below = start;
    checkpointed.log_start = std::max(checkpointed.log_start.value_or(0), start);
    checkpointed.log_start_max = std::max(checkpointed.log_start_max, start);
    plan = analyse_log();
  }
  if (plan.ok() && checkpointed.set_aside_below > 0) {
    (*plan)->report.notes.push_back(
        first_fault + "; the offsets below " + std::to_string(checkpointed.set_aside_below) +
        " are now read from the bucket. Their segments are kept as oncelog-damaged-*; remove those "
        "once `oncelog remote verify` passes");
  }
  return plan;
}

}  // namespace oncelog
